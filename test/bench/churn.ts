/** Many more agents than fit come and go on three nodes. Then a fourth node returns, which still holds the first of them. */
import { setTimeout as pause } from 'node:timers/promises'
import { areEqual } from '../e2e/support/cluster-view.ts'
import { listed } from '../e2e/support/many-agents.ts'
import { metricsText } from '../e2e/support/metrics.ts'
import { Cluster, type NodeProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { call } from '../e2e/support/zynd-agent.ts'
import type { Bench, BenchOptions, Figure, Goal } from './bench.ts'
import { ChurnLoad } from './churn-load.ts'

const CAPACITY = 10_000
const RETENTION_SECONDS = 5
/** Live agents when the fourth node leaves, and afterwards. */
const HELD_BY_ABSENT = 3_000
const RESIDENTS = 500
/** A tombstone is purged at most 9/8 of the retention after its deregistration, and a few seconds. */
const TOMBSTONE_SECONDS = (RETENTION_SECONDS * 9) / 8 + 6
/** Live agents and tombstones then fill at most nine tenths of the capacity. */
const PER_SECOND = (0.9 * CAPACITY - RESIDENTS) / TOMBSTONE_SECONDS
const SAMPLES = 10
const WATCH_MS = 20_000
const CATCH_UP_MS = 180_000
const NONE: Goal = { is: 'at most', value: 0 }

const SETTINGS = [
  `limits.entities=${CAPACITY}`,
  `tombstone.retention_seconds=${RETENTION_SECONDS}`,
  'heartbeat.max_clock_skew_seconds=2',
  'limits.registrations_per_address_per_minute=0',
  'limits.registrations_per_address_per_day=0',
]
const COLLECTOR = new URL('./load/collect-garbage.mjs', import.meta.url)

/** Greatest values among the nodes. */
interface Sample {
  readonly gone: number
  readonly residentMiB: number
  readonly heapMiB: number
  readonly tombstones: number
  readonly dormant: number
}

const metricIn = (metrics: string, name: string): number =>
  Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(metrics)?.[1])

const sampleOf = async (nodes: readonly NodeProcess[], gone: number): Promise<Sample> => {
  for (const node of nodes) process.kill(node.pid, 'SIGUSR2')
  // The signal is handled by the time of the second answer.
  await Promise.all(nodes.map(({ url }) => call(`${url}/health`)))
  const all = await Promise.all(nodes.map(({ url }) => metricsText(url)))
  const most = (name: string): number => Math.max(...all.map((metrics) => metricIn(metrics, name)))
  return {
    gone,
    residentMiB: most('process_resident_memory_bytes') / 2 ** 20,
    heapMiB: most('nodejs_heap_size_used_bytes') / 2 ** 20,
    tombstones: most('rollcall_tombstones'),
    dormant: most('rollcall_dormant_tombstones'),
  }
}

const sampleText = ({ gone, residentMiB, heapMiB, tombstones, dormant }: Sample): string =>
  `${gone} gone: ${residentMiB.toFixed(0)} MiB resident, ${heapMiB.toFixed(0)} MiB heap, ${tombstones} tombstones, ${dormant} dormant`

/** Growth compares the last three samples with the three before the middle, when caches have filled. */
const memoryFigures = (samples: readonly Sample[], what: string, part: 'residentMiB' | 'heapMiB'): Figure[] => {
  const sum = (some: readonly Sample[]): number => some.reduce((total, sample) => total + sample[part], 0)
  const growth = sum(samples.slice(-3)) / sum(samples.slice(SAMPLES / 2 - 3, SAMPLES / 2))
  return [
    ...samples.map((sample) => ({ what: `${what} after ${sample.gone} agents`, value: sample[part], unit: 'MiB' })),
    { what: `${what}, end / before the middle`, value: growth, unit: '', goal: { is: 'at most', value: 1.15 } },
  ]
}

const dormantFigures = (nodes: readonly NodeProcess[]): Promise<Figure[]> =>
  Promise.all(
    nodes.map(async ({ name, url }) => ({
      what: `dormant tombstones of ${name} at the end`,
      value: metricIn(await metricsText(url), 'rollcall_dormant_tombstones'),
      unit: '',
    })),
  )

/** Starts the absent node. All agents have left by now, so every entity that a node lists or registers has come back. */
const returnFigures = async (stayed: readonly NodeProcess[], absent: NodeProcess): Promise<Figure[]> => {
  const nodes = [...stayed, absent]
  const since = new Date().toISOString()
  await absent.start()
  const startMs = performance.now()
  await until(CATCH_UP_MS, 'the returned node ready', async () => (await fetch(`${absent.url}/ready`)).ok)
  const readyMs = performance.now() - startMs
  const servedWhenReady = (await listed(absent.url)).size
  const back = new Set<string>()
  let equalMs: number | undefined
  for (
    let ms = readyMs;
    ms < (equalMs === undefined ? CATCH_UP_MS : equalMs + WATCH_MS);
    ms = performance.now() - startMs
  ) {
    for (const { url } of equalMs === undefined ? stayed : nodes)
      for (const id of (await listed(url)).keys()) back.add(id)
    if (equalMs === undefined && (await areEqual(nodes.map(({ url }) => url)))) equalMs = ms
    await pause(250)
  }
  // The history also has those that came back between two polls.
  for (const { url } of nodes) {
    const { body } = await call(`${url}/v1/history?type=registered&since=${since}&limit=1000`)
    if (!Array.isArray(body.transitions)) throw new Error(`no history: ${JSON.stringify(body)}`)
    for (const { entity_id } of body.transitions) back.add(entity_id)
  }
  const left = (await listed(absent.url)).size
  return [
    { what: 'returned node ready after', value: readyMs / 1_000, unit: 's' },
    { what: 'equal digests after', value: (equalMs ?? Number.POSITIVE_INFINITY) / 1_000, unit: 's' },
    { what: 'old agents that the returned node lists when ready', value: servedWhenReady, unit: '', goal: NONE },
    { what: 'old agents that the returned node lists at the end', value: left, unit: '', goal: NONE },
    { what: 'agents that came back on any node', value: back.size, unit: '', goal: NONE },
  ]
}

const measure = async (cluster: Cluster, load: ChurnLoad, { quick, say }: BenchOptions): Promise<Figure[]> => {
  const total = quick ? 60_000 : 300_000
  const [stayed, absent] = [cluster.nodes.slice(0, 3), cluster.node(3)]
  const residents = await load.arrive(HELD_BY_ABSENT)
  await until(120_000, 'equal digests', () => areEqual(cluster.nodes.map(({ url }) => url)))
  const held = (await listed(absent.url)).size
  await absent.kill('SIGTERM')
  say(`${absent.name} left with ${held} live agents`)

  const startMs = performance.now()
  await load.leave(residents, RESIDENTS)
  const samples: Sample[] = []
  while (samples.length < SAMPLES) {
    await load.replace(residents, (total - HELD_BY_ABSENT) / SAMPLES)
    const sample = await sampleOf(stayed, load.gone)
    samples.push(sample)
    say(`${sampleText(sample)}, ${load.errors.get('registry_full') ?? 0} registry_full`)
  }
  await load.leave(residents, 0)
  const perSecond = load.gone / ((performance.now() - startMs) / 1_000)

  say('waiting for the last purge')
  await pause(TOMBSTONE_SECONDS * 1_000)
  const before = await sampleOf(stayed, load.gone)
  const stillListed = new Set(
    (await Promise.all(stayed.map(({ url }) => listed(url)))).flatMap((one) => [...one.keys()]),
  )
  say(`${absent.name} returns`)
  return [
    { what: 'agents that came and went', value: load.gone, unit: '', goal: { is: 'at least', value: total } },
    { what: 'agents that came and went, rate', value: perSecond, unit: '/s' },
    { what: 'answers registry_full', value: load.errors.get('registry_full') ?? 0, unit: '', goal: NONE },
    ...[...load.errors]
      .filter(([code]) => code !== 'registry_full')
      .map(([code, value]) => ({ what: `answers ${code}`, value, unit: '' })),
    ...memoryFigures(samples, 'resident memory', 'residentMiB'),
    ...memoryFigures(samples, 'heap', 'heapMiB'),
    { what: 'most tombstones in memory', value: Math.max(...samples.map(({ tombstones }) => tombstones)), unit: '' },
    { what: 'tombstones in memory before the return', value: before.tombstones, unit: '', goal: NONE },
    { what: 'agents listed before the return', value: stillListed.size, unit: '', goal: NONE },
    { what: 'live agents on the absent node', value: held, unit: '' },
    ...(await returnFigures(stayed, absent)),
    ...(await dormantFigures(cluster.nodes)),
  ]
}

const run = async (options: BenchOptions): Promise<readonly Figure[]> => {
  const cluster = await Cluster.start(4, SETTINGS, { NODE_OPTIONS: `--import=${COLLECTOR}` })
  const urls = cluster.nodes.slice(0, 3).map(({ url }) => url)
  const load = new ChurnLoad(urls, PER_SECOND)
  try {
    await cluster.connected()
    return await measure(cluster, load, options)
  } finally {
    load.close()
    await cluster.stop()
  }
}

export const churn: Bench = {
  name: 'churn',
  what: '300,000 agents come and go on three nodes with room for 10,000; then an absent node returns',
  run,
}
