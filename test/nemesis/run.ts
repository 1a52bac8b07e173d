/** One run: five nodes, a workload, rounds of all faults, and the last readings. */
import assert from 'node:assert/strict'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { HeartbeatSession } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'
import { SeededRandom } from '@rollcall/testkit'
import { startWebhook } from '../../packages/node/alerts/test/nodes/receivers.ts'
import { stageProgram } from '../../scripts/pack/program.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { agentsNamed } from '../e2e/support/many-agents.ts'
import { stretched, until } from '../e2e/support/wait.ts'
import { startCatalog } from './catalog.ts'
import { differences } from './checkers.ts'
import { pick, shuffled } from './choices.ts'
import { FAULTS } from './faults.ts'
import { nowMs, type Recorder } from './history.ts'
import { createHosts, dropNothing, type Host, OWN_IP } from './network.ts'
import { Node } from './node.ts'
import { Observer } from './observer.ts'
import { Workload } from './workload.ts'

export interface RunOptions {
  readonly seed: string
  /** Time after which no fault begins. Undefined: one round with a twentieth of the durations. */
  readonly minutes: number | undefined
  /** Names of the faults of a round. */
  readonly faults: readonly string[]
  readonly folder: string
  readonly recorder: Recorder
  readonly say: (text: string) => void
}

const NODES = 5
const WARM_UP_MS = 3_000
/** Time for the nodes to become equal after the last fault. A node dials a lost peer again within 60 s (G5). */
const SETTLE_MS = 90_000

/** Packs the command as users install it. The bundle starts faster than the checkout, and a later build cannot change it. */
const packProgram = async (target: string): Promise<string> => {
  mkdirSync(target)
  await stageProgram(target)
  symlinkSync(join(repoRoot, 'node_modules'), join(target, 'node_modules'))
  return join(target, 'bin/rollcall.js')
}

/** Starts the founder, and the others with its invitations. */
const startNodes = async (
  hosts: readonly Host[],
  nodeAt: (host: Host) => Node,
): Promise<readonly [Node, ...Node[]]> => {
  const [founder, ...others] = hosts.map(nodeAt)
  assert.ok(founder)
  founder.start()
  await founder.answers('/ready')
  await Promise.all(
    others.map(async (node) => {
      node.start(await founder.invite())
      await node.answers('/ready')
    }),
  )
  return [founder, ...others]
}

/** Keeps two agents active at each node. They move to other nodes when theirs fails. */
const startHeartbeats = (nodes: readonly Node[]): Promise<HeartbeatSession[]> =>
  Promise.all(
    nodes.map(async ({ name, url }) => {
      const entities = agentsNamed(`beating-${name}`, 2)
      for (const agent of entities) assert.equal((await agent.register(url)).status, 201)
      const registries = [...new Set([url, ...nodes.map((node) => node.url)])]
      const session = new HeartbeatSession({ registries, entities, WebSocket: nodeWebSocket })
      session.start()
      return session
    }),
  )

const injectFaults = async (nodes: readonly [Node, ...Node[]], observer: Observer, options: RunOptions) => {
  const { seed, minutes, recorder, say } = options
  const random = new SeededRandom(seed).split('faults')
  const endMs = minutes === undefined ? Number.POSITIVE_INFINITY : nowMs() + minutes * 60_000
  const hold = (...seconds: number[]): Promise<void> =>
    pause(pick(random, seconds) * (minutes === undefined ? 50 : 1_000))
  do {
    await Promise.all(
      nodes.map((node) => until(90_000, `a backup of ${node.name}`, () => node.backUp().then(() => true))),
    )
    for (const name of shuffled(random, options.faults)) {
      if (nowMs() >= endMs) return
      const order = shuffled(random, nodes)
      const [victim = nodes[0]] = order
      const names = order.map((node) => node.name)
      recorder.add({ type: 'fault', name, order: names, atMs: nowMs() })
      say(`${name} ${names.join(' ')}`)
      await FAULTS[name]?.({ order, victim, founder: nodes[0], random, recorder, observer, hold })
      await Promise.all(nodes.map(dropNothing))
      recorder.add({ type: 'healed', atMs: nowMs() })
      // A node is most likely to be wrong about itself right after a fault.
      await observer.readAll()
      await hold(5, 15, 25)
      for (const node of nodes) {
        if (node.isRunning) continue
        node.start()
        await node.answers('/health')
      }
    }
  } while (minutes !== undefined && nowMs() < endMs)
}

/** Reads the nodes until they are equal and healthy, or until the time is over. The checkers judge the last readings. */
const settle = async (nodes: readonly Node[], observer: Observer, recorder: Recorder): Promise<void> => {
  const names = nodes.map(({ name }) => name)
  const endMs = nowMs() + stretched(SETTLE_MS)
  let readings = await observer.readAll()
  const isSettled = (): boolean => differences(names, readings).length === 0 && readings.every(({ healthy }) => healthy)
  while (!isSettled() && nowMs() < endMs) {
    await pause(500)
    readings = await observer.readAll()
  }
  recorder.add({ type: 'end', nodes: names, readings })
  for (const node of nodes.filter(({ isRunning }) => isRunning)) {
    recorder.add({ type: 'purged', node: node.name, tombstones: await node.purgedTombstones() })
  }
}

export const run = async (options: RunOptions): Promise<void> => {
  const { seed, folder, recorder, say } = options
  const program = await packProgram(join(folder, 'program'))
  const hosts = createHosts(NODES)
  const hook = await startWebhook(undefined, OWN_IP)
  const environment = { ROLLCALL_ALERTS_WEBHOOK_URL: `${hook.url}/hook`, ROLLCALL_ALERTS_WEBHOOK_SECRET: hook.secret }
  const nodes = await startNodes(hosts, (host) => new Node(host, program, folder, recorder, environment))
  const sessions = await startHeartbeats(nodes)
  const random = new SeededRandom(seed).split('catalog')
  const stopCatalog = await startCatalog({ nodes, program, folder, recorder, random })
  const observer = new Observer(nodes, recorder)
  const workload = new Workload(nodes, recorder, new SeededRandom(seed))
  try {
    await pause(WARM_UP_MS)
    await injectFaults(nodes, observer, options)
    await Promise.all([workload.stop(), stopCatalog()])
    say('waiting for equal, healthy nodes')
    await settle(nodes, observer, recorder)
    recorder.add({ type: 'alerts', types: hook.seen.events.map(({ type }) => type) })
  } finally {
    await Promise.all([
      workload.stop(),
      stopCatalog(),
      observer.stop(),
      ...sessions.map((one) => one.stop({ goodbye: false })),
    ])
    await Promise.all(nodes.map((node) => node.kill()))
  }
}
