/**
 * Kills 200 agents of three nodes with default settings, ten at a time, and counts what a webhook and an Alertmanager get.
 * A second cluster does the same while its nodes are killed. Both also have a receiver that hangs and one that fails.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { startAlertmanager, startWebhook } from '../../packages/node/alerts/test/nodes/receivers.ts'
import { NativeSession, registerNatively } from '../e2e/support/native-agent.ts'
import { Cluster, killWithThisProcess, type NodeProcess } from '../e2e/support/node-process.ts'
import { within } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'

const KILL_EVERY_MS = 1_500
/** An agent that dies while its node restarts is suspect only after 45 s, and each further restart renews that wait. */
const PATIENCE_MS = 340_000
/** Time in which a node that does not know of a delivery would repeat it. */
const REPEATS_MS = 10_000
const NONE = { is: 'at most', value: 0 } as const

/** Forty processes that each compile the client would take longer than the measurement. */
const bundleAgents = (): string =>
  buildSync({
    entryPoints: [fileURLToPath(new URL('alert-agents.ts', import.meta.url))],
    bundle: true,
    write: false,
    platform: 'node',
    conditions: ['@rollcall/source'],
  }).outputFiles[0]?.text ?? ''

const startAgents = async ({ nodes }: Cluster, number: number, script: string) => {
  const urls = nodes.map((_, at) => nodes[(at + number) % nodes.length]?.url ?? '')
  const child = spawn(process.execPath, ['-', ...urls], { stdio: ['pipe', 'pipe', 'inherit'] })
  child.stdin.end(script)
  killWithThisProcess(child)
  const [ids] = await within(60_000, 'start of agents', once(child.stdout, 'data'))
  return { child, ids: JSON.parse(String(ids)) as string[] }
}

const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[values.length >> 1] ?? Number.NaN

/** Kills and restarts nodes, at most two at a time. */
class Faults {
  kills = 0
  killsOfSender = 0
  readonly #restarting = new Map<NodeProcess, Promise<void>>()

  async kill(node: NodeProcess | undefined, isSender = false): Promise<void> {
    if (node === undefined || this.#restarting.has(node) || this.#restarting.size === 2) return
    this.kills++
    this.killsOfSender += Number(isSender)
    const killed = node.kill()
    const restart = async (): Promise<void> => {
      await killed
      await pause(2_000)
      await (await node.start()).ready()
      this.#restarting.delete(node)
    }
    this.#restarting.set(node, restart())
    await killed
  }

  /** Kills the node that waits for the answer of the webhook, which is the worst moment. Spares it every second time. */
  async killSender({ nodes }: Cluster, message: number): Promise<void> {
    if (message % 2 === 0) return
    await pause(250)
    const up = nodes.find((node) => !this.#restarting.has(node))
    const answer = await fetch(`${up?.url}/v1/alerts`).then((response) => response.json(), String)
    const { deliveries = [] } = answer as { deliveries?: Record<string, string>[] }
    const sender = deliveries.find(({ receiver, state }) => receiver === 'default' && state === 'sending')?.node
    await this.kill(
      nodes.find(({ name }) => name === sender),
      true,
    )
  }

  async settled(): Promise<void> {
    await Promise.all(this.#restarting.values())
  }
}

/** Sends five heartbeats a second until `isOver`. Returns the times of their acknowledgments, apart by `isLater`. */
const probe = async (url: string, isLater: () => boolean, isOver: () => boolean): Promise<readonly number[][]> => {
  const agent = new ZyndAgent('probe')
  await registerNatively(url, agent)
  const session = await NativeSession.open(url, [agent])
  const times: number[][] = [[], []]
  while (!isOver()) {
    const startMs = performance.now()
    await session.beat(agent)
    times[Number(isLater())]?.push(performance.now() - startMs)
    await pause(200)
  }
  session.socket.close()
  return times
}

const run = async (title: string, { quick, say }: BenchOptions, faults?: Faults): Promise<readonly Figure[]> => {
  const hook = await startWebhook(async (message) => faults?.killSender(cluster, message))
  const manager = await startAlertmanager()
  const receivers = [
    { url: `${hook.url}/hangs` },
    { url: `${hook.url}/fails` },
    { url: `${manager.url}/api/v2/alerts` },
  ]
  const cluster: Cluster = await Cluster.start(3, [], {
    ROLLCALL_ALERTS_WEBHOOK_URL: `${hook.url}/hook`,
    ROLLCALL_ALERTS_WEBHOOK_SECRET: hook.secret,
    ROLLCALL_ALERTS_RECEIVERS: JSON.stringify(receivers),
  })
  const processes: Awaited<ReturnType<typeof startAgents>>[] = []
  try {
    await cluster.connected()
    const script = bundleAgents()
    while (processes.length < (quick ? 4 : 20)) processes.push(await startAgents(cluster, processes.length, script))
    say(`${title}: killing ${10 * processes.length} agents`)
    const killedMs = new Map<string, number>()
    const downs = () => hook.seen.events.filter(({ type, subject }) => type === 'entity.down' && killedMs.has(subject))
    const missed = (): number => killedMs.size - new Set(downs().map(({ subject }) => subject)).size
    let isOver = false
    const beats =
      faults === undefined
        ? probe(
            cluster.node(0).url,
            () => hook.seen.hanging > 0,
            () => isOver,
          )
        : []
    for (const [number, { child, ids }] of processes.entries()) {
      child.kill('SIGKILL')
      for (const id of ids) killedMs.set(id, performance.now())
      if (number % 6 === 2) await faults?.kill(cluster.node(Math.floor(number / 6)))
      await pause(KILL_EVERY_MS)
    }
    for (const endMs = performance.now() + PATIENCE_MS; missed() > 0 && performance.now() < endMs;) await pause(250)
    await pause(REPEATS_MS)
    await faults?.settled()
    isOver = true
    const [before = [], during = []] = await beats
    const fired = (await manager.firing()).filter(({ labels }) => killedMs.has(labels.subject ?? '')).length
    const seconds = [...killedMs].flatMap(([id, atMs]) => {
      const first = downs().find(({ subject }) => subject === id)
      return first === undefined ? [] : [(first.atMs - atMs) / 1_000]
    })
    const calm = faults === undefined
    const figures: Figure[] = [
      { what: `missed by the webhook, of ${killedMs.size}`, value: missed(), unit: 'deaths', goal: NONE },
      { what: 'missed by Alertmanager', value: killedMs.size - fired, unit: 'deaths', goal: NONE },
      { what: 'repeated', value: downs().length - seconds.length, unit: 'deaths', ...(calm && { goal: NONE }) },
      {
        what: 'repeated with another id',
        value: new Set(downs().map(({ id }) => id)).size - seconds.length,
        unit: 'deaths',
      },
      { what: 'other events', value: hook.seen.events.length - downs().length, unit: 'events' },
      { what: 'invalid signatures', value: hook.seen.invalid, unit: 'messages', goal: NONE },
      { what: 'messages', value: hook.seen.messages, unit: 'messages' },
      { what: 'kill -9 to message, median', value: median(seconds), unit: 's' },
      {
        what: 'kill -9 to message, worst',
        value: Math.max(...seconds),
        unit: 's',
        ...(calm && { goal: { is: 'at most', value: 40 } }),
      },
      calm
        ? {
            what: 'median heartbeat while a receiver hangs / before',
            value: median(during) / median(before),
            unit: '×',
          }
        : { what: `nodes killed, ${faults.killsOfSender} while they sent`, value: faults.kills, unit: 'times' },
    ]
    return figures.map((figure) => ({ ...figure, what: `${title}: ${figure.what}` }))
  } finally {
    for (const { child } of processes) child.kill('SIGKILL')
    hook.stop()
    await faults?.settled()
    await Promise.all([cluster.stop(), manager.stop()])
  }
}

export const alerts: Bench = {
  name: 'alerts',
  what: '200 deaths on three nodes, without and with killed nodes: missed, repeated, and the time to the message',
  run: async (options) => (await Promise.all([run('no faults', options), run('faults', options, new Faults())])).flat(),
}
