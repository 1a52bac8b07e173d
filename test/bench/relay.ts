/** Calls through two nodes and `rollcall run --expose`, beside a direct call and two chained nginx proxies. */
import { dirname, join } from 'node:path'
import { pause, systemClock } from '@rollcall/client'
import { callWithCuts } from '../../packages/calls/calls/test/nodes/relay/support/cuts.ts'
import { RELAY } from '../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { removeFolders } from '../../packages/node/node/test/node-kit.ts'
import { Cluster, FAST } from '../e2e/support/node-process.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { callTokenAt, exposedRoot, UNLIMITED } from './relay/exposed.ts'
import { Caller, cpuMs, MIB, peaksDuring, quantile, residentMib, startBeating } from './relay/measure.ts'
import { hasNginx, Programs } from './relay/programs.ts'

const STREAMS = 1_000
const atMost = (value: number) => ({ goal: { is: 'at most', value } }) as const

interface Stage extends BenchOptions {
  readonly cluster: Cluster
  readonly programs: Programs
  readonly caller: Caller
  readonly token: string
  /** Roots of the agent by the name of the way. The first is direct, the last through two nodes. */
  readonly ways: readonly (readonly [name: string, root: string])[]
  readonly relayed: string
}

const latency = async ({ caller, ways, relayed, cluster, quick }: Stage): Promise<Figure[]> => {
  const roots = ways.map(([, root]) => root)
  await caller.latencies(roots, quick ? 200 : 2_000)
  const times = await caller.latencies(roots, quick ? 200 : 3_000)
  const used = (): number => cluster.nodes.reduce((sum, { pid }) => sum + cpuMs(pid), 0)
  const [beforeMs, calls] = [used(), quick ? 200 : 1_000]
  await caller.latencies([relayed], calls)
  const callCpuMs = (used() - beforeMs) / calls
  const medians = times.map((one) => quantile(one, 0.5))
  return [
    ...ways.flatMap(([name], at) => [
      { what: `call ${name}, median`, value: medians[at] ?? 0, unit: 'ms' },
      { what: `call ${name}, p99`, value: quantile(times[at] ?? [], 0.99), unit: 'ms' },
    ]),
    { what: 'CPU time of both nodes per call', value: callCpuMs, unit: 'ms' },
    { what: 'added by two nodes, median', value: (medians.at(-1) ?? 0) - (medians[0] ?? 0), unit: 'ms', ...atMost(3) },
  ]
}

const transfers = async ({ caller, ways, relayed, cluster, quick }: Stage): Promise<Figure[]> => {
  const figures: Figure[] = []
  const pids = cluster.nodes.map(({ pid }) => pid)
  const memory = (when: string, values: readonly number[]): void =>
    void figures.push(
      ...['node with the tunnel', 'entry node'].map((node, at) => ({
        what: `memory of the ${node} ${when}`,
        value: values[at] ?? 0,
        unit: 'MiB',
      })),
    )
  memory('before', pids.map(residentMib))
  const peaks = await peaksDuring(pids, async () => {
    for (const [name, root] of ways)
      for (const direction of ['down', 'up'] as const)
        figures.push({
          what: `100 MiB ${direction} ${name}`,
          value: await caller.transfer(root, direction, 100 * MIB),
          unit: 'MiB/s',
        })
  })
  memory('at most during 100 MiB', peaks)
  if (quick) return figures
  const longer = async () => [
    await caller.transfer(relayed, 'down', 500 * MIB),
    await caller.transfer(relayed, 'up', 500 * MIB),
  ]
  memory('at most during 500 MiB', await peaksDuring(pids, longer))
  return figures
}

const heartbeats = async ({ cluster, programs, relayed, token, quick }: Stage): Promise<Figure[]> => {
  const seconds = quick ? 5 : 20
  const { ackMs, stop } = await startBeating(
    cluster.nodes.map(({ url }) => url),
    100,
  )
  const p99During = async (ms: number): Promise<number> => {
    ackMs.length = 0
    await pause(systemClock, ms)
    return quantile(ackMs, 0.99)
  }
  try {
    const quiet = await p99During(3_000)
    const { child, lines } = await programs.helper('load', relayed, token, String(STREAMS))
    const loaded = await p99During(seconds * 1_000)
    const [first, last] = [lines[0], lines.at(-1)].map((line) => JSON.parse(line ?? ''))
    child.kill()
    return [
      { what: 'heartbeat acknowledged without calls, p99', value: quiet, unit: 'ms' },
      { what: 'heartbeat acknowledged beside streams and a transfer, p99', value: loaded, unit: 'ms', ...atMost(100) },
      { what: 'streams still open', value: last.streams, unit: 'streams', goal: { is: 'at least', value: STREAMS } },
      { what: 'transfer beside them', value: (last.bytes - first.bytes) / MIB / seconds, unit: 'MiB/s' },
    ]
  } finally {
    await stop()
  }
}

const onProcesses = async (options: BenchOptions): Promise<Figure[]> => {
  const cluster = await Cluster.start(2, [...FAST, RELAY, ...UNLIMITED])
  const [home, entry] = [cluster.node(0), cluster.node(1)]
  const folder = dirname(home.dataDir)
  const programs = new Programs(folder)
  let caller: Caller | undefined
  try {
    const token = await callTokenAt(home.url, join(folder, 'cluster.key'))
    caller = new Caller(token)
    const port = Number((await programs.helper('server')).lines[0])
    const agent = programs.expose(port, home.url)
    const relayed = await exposedRoot(entry.url, token)
    const ways: [string, string][] = [['direct', `http://127.0.0.1:${port}`]]
    if (hasNginx())
      ways.push(['through two nginx', `http://127.0.0.1:${await programs.nginx(await programs.nginx(port))}`])
    else options.say('nginx is not installed')
    ways.push(['through one node', await exposedRoot(home.url, token)], ['through two nodes', relayed])
    const figures: Figure[] = []
    for (const part of [latency, transfers, heartbeats]) {
      options.say(part.name)
      figures.push(...(await part({ ...options, cluster, programs, caller, token, ways, relayed })))
    }
    const errorMs = await caller.errorAfter(relayed, () => agent.kill('SIGKILL'))
    return [
      ...figures,
      { what: 'error after the agent is killed halfway', value: errorMs, unit: 'ms', ...atMost(2_000) },
    ]
  } finally {
    caller?.close()
    programs.stop()
    await cluster.stop()
  }
}

const withCuts = async ({ quick, say }: BenchOptions): Promise<Figure[]> => {
  say('cuts')
  const calls = quick ? 2_000 : 10_000
  const result = await callWithCuts({ calls, cutEvery: 100, meshCuts: quick ? 1 : 4 })
  const figure = (what: string, value: number) => ({
    what: `of ${calls} calls with ${result.cuts} cuts, ${what}`,
    value,
    unit: 'calls',
  })
  return [
    figure('answered', result.answered),
    figure('refused with agent_offline', result.refused),
    figure('ended with another error', result.failed),
    { ...figure('ran twice', result.ranTwice), ...atMost(0) },
    { ...figure('ran although refused', result.ranAfterRefusal), ...atMost(0) },
    { ...figure('lost in silence', result.lostInSilence), ...atMost(0) },
  ]
}

export const relay: Bench = {
  name: 'relay',
  what: 'latency, transfers, heartbeats under load and cut connections of calls through two nodes',
  async run(options) {
    try {
      return [...(await onProcesses(options)), ...(await withCuts(options))]
    } finally {
      removeFolders()
    }
  },
}
