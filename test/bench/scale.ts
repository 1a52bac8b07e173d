/** Measures clusters of several sizes: time until a change is found on all nodes, CPU time and traffic. */
import { setTimeout as pause } from 'node:timers/promises'
import { putEntry, type StoreOp } from '@rollcall/core'
import { entryDelta } from '@rollcall/protocol'
import { agentsNamed } from '../e2e/support/many-agents.ts'
import { NativeSession, nativeProfile } from '../e2e/support/native-agent.ts'
import { until } from '../e2e/support/wait.ts'
import type { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import type { BeatsInput, BeatsOutput } from './load/beats.ts'
import { inOtherProcess, quantiles } from './load/other-process.ts'
import { registeredBy } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'
import { usageDuring } from './usage.ts'

const SIZES = [3, 5, 10]
const BEATS_PER_SECOND = 50
/** Renewal period with these settings: half of the threshold minus one interval. */
const RENEWAL_SECONDS = 20
/** Time until the last renewals are gossiped: a tenth of the interval (L3d), and a margin. */
const RENEWAL_DELAY_MS = 3_500
const SETTINGS = [
  'heartbeat.interval_seconds=25',
  'heartbeat.max_clock_skew_seconds=10',
  'heartbeat.inactive_threshold_seconds=90',
  'limits.frames_per_second_per_socket=100000',
]
const SINGLE = 40
const RENEWED = BEATS_PER_SECOND * RENEWAL_SECONDS

/** Results for one size, per node and second. */
interface Results {
  readonly reachedMs: readonly number[]
  readonly restCpu: number
  readonly restBytes: number
  readonly renewalCpu: number
  readonly renewalBytes: number
}

const SHARES = [0.5, 0.99, 1]

const rowOf = (agent: ZyndAgent): StoreOp => {
  const record = registeredBy(agent.signer, nativeProfile(agent), Date.now())
  return putEntry(entryDelta(record))
}

/** Activates entities one at a time on the first node. Returns the delays until the others found them. */
const activate = async ([first, ...others]: readonly BenchNode[]) => {
  if (first === undefined) throw new Error('no nodes')
  await Promise.all([first, ...others].map((node) => node.noteActivations()))
  const agents = agentsNamed('single', SINGLE)
  const session = await NativeSession.open(first.url, agents)
  for (const agent of agents) {
    session.socket.send(session.frame(agent))
    await pause(200)
  }
  await pause(1_000)
  const start = await first.activations()
  const found = await Promise.all(others.map((node) => node.activations()))
  await session.socket.close()
  const delaysMs = Object.entries(start).flatMap(([id, startMs]) =>
    found.map((times) => (times[id] ?? Number.POSITIVE_INFINITY) - startMs),
  )
  return { reachedMs: quantiles(delaysMs, SHARES) }
}

const beatOnce = ({ url }: BenchNode) =>
  inOtherProcess<BeatsOutput>(new URL('./load/beats.ts', import.meta.url), {
    url,
    prefix: 'renewed',
    sessions: 20,
    agentsPerSession: RENEWED / 20,
    beatsPerAgent: 1,
    window: 16,
    beatsPerSecond: BEATS_PER_SECOND,
  } satisfies BeatsInput)

const measure = async (size: number, rows: readonly StoreOp[]): Promise<Results> => {
  const all = await BenchNodes.of(size, SETTINGS)
  const { nodes } = all
  const [first] = nodes
  if (first === undefined) throw new Error('no nodes')
  /** CPU time in ms is the mean of all nodes but the first, which also receives the heartbeats. */
  const use = async (during: () => Promise<unknown>) => {
    const { seconds, usages } = await usageDuring(nodes, during)
    const cpuMs = usages.slice(1).reduce((sum, one) => sum + one.cpuMs, 0) / (size - 1)
    // Each link was dialed by one of its two nodes, and carries as much in one direction as in the other.
    const bytes = usages.reduce((sum, one) => sum + one.bytes, 0) / size
    return { seconds, cpuMs, bytes }
  }
  try {
    for (const { dataDir } of nodes) await writeStore(dataDir, [...rows])
    for (const node of nodes) await node.start({ join: node === first ? [] : [first.mesh] })
    await until(60_000, 'a full mesh', async () =>
      (await Promise.all(nodes.map((node) => node.state()))).every(({ connected }) => connected === size - 1),
    )
    await pause(5_000)
    const rest = await use(() => pause(15_000))
    const [restCpu, restBytes] = [rest.cpuMs / 1_000 / rest.seconds, rest.bytes / rest.seconds]
    const single = await activate(nodes)
    await beatOnce(first)
    let sentSeconds = 1
    const renewed = await use(async () => {
      sentSeconds = (await beatOnce(first)).seconds
      await pause(RENEWAL_DELAY_MS)
    })
    const renewal = (total: number, atRest: number): number => (total - atRest * renewed.seconds) / sentSeconds
    return {
      ...single,
      restCpu,
      restBytes,
      renewalCpu: renewal(renewed.cpuMs / 1_000, restCpu),
      renewalBytes: renewal(renewed.bytes, restBytes),
    }
  } finally {
    await all.stop()
  }
}

const figuresOf = (prefix: string, results: Results): Figure[] => {
  const [p50 = 0, p99 = 0, all = 0] = results.reachedMs
  return [
    { what: `${prefix}: change found on half of the nodes`, value: p50, unit: 'ms' },
    { what: `${prefix}: … on 99 %`, value: p99, unit: 'ms' },
    { what: `${prefix}: … on all`, value: all, unit: 'ms' },
    { what: `${prefix}: CPU per node at rest`, value: 100 * results.restCpu, unit: '%' },
    { what: `${prefix}: traffic per node at rest`, value: results.restBytes / 1_000, unit: 'kB/s' },
    { what: `${prefix}: additional CPU for renewals`, value: 100 * results.renewalCpu, unit: '%' },
    { what: `${prefix}: additional traffic for renewals`, value: results.renewalBytes / 1_000, unit: 'kB/s' },
  ]
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const rows = [...agentsNamed('single', SINGLE), ...agentsNamed('renewed', RENEWED)].map(rowOf)
  const figures: Figure[] = []
  for (const size of quick ? SIZES.slice(0, 1) : SIZES) {
    say(`${size} nodes`)
    const measured = await measure(size, rows)
    say(JSON.stringify(measured))
    figures.push(...figuresOf(`${size} nodes`, measured))
  }
  return figures
}

export const scale: Bench = {
  name: 'scale',
  what: 'delays, CPU usage and traffic of 3, 5 and 10 nodes',
  run,
}
