/** Sends a node three times the requests that it can process, while agents send heartbeats (docs/runbooks.md). */
import { putClock, putEntry, type StoreOp } from '@rollcall/core'
import { entryDelta } from '@rollcall/protocol'
import { registerAll, signRegistrations } from '../e2e/support/many-agents.ts'
import { metricsOf } from '../e2e/support/metrics.ts'
import { call } from '../e2e/support/zynd-agent.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { type Side, withBothTrees } from './bundles.ts'
import type { BeatsOutput } from './load/beats.ts'
import { inOtherProcess } from './load/other-process.ts'
import type { OverloadInput, OverloadOutput } from './load/overload.ts'
import { besideRelease } from './ratios.ts'
import { AgentTexts } from './seed/agent-texts.ts'
import { registered } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'

const ENTITIES = 20_000
const SESSIONS = 40
const AGENTS_PER_SESSION = 25
const AGENTS = SESSIONS * AGENTS_PER_SESSION
/** An agent is inactive after six missing heartbeats. */
const INTERVAL_SECONDS = 2
const THRESHOLD_SECONDS = 12
const TIMES = 3
const CONNECTIONS = 2_000
const SEARCH_TIME = 'time of a served search, p99'

const SETTINGS = [
  `heartbeat.interval_seconds=${INTERVAL_SECONDS}`,
  `heartbeat.inactive_threshold_seconds=${THRESHOLD_SECONDS}`,
  'heartbeat.max_clock_skew_seconds=2',
  'limits.registrations_per_address_per_minute=0',
  'limits.registrations_per_address_per_day=0',
  'limits.reads_per_address_per_minute=0',
]

function* rows(texts: AgentTexts): Generator<StoreOp> {
  const nowMs = Date.now()
  for (let number = 0; number < ENTITIES; number++) {
    const record = registered(number, nowMs, texts.fields(number))
    yield putEntry(entryDelta(record))
  }
  yield putClock(nowMs)
}

const requests = (input: OverloadInput): Promise<OverloadOutput> =>
  inOtherProcess<OverloadOutput>(new URL('./load/overload.ts', import.meta.url), input)

/** Returns the seconds until the node serves ten searches and a registration in a row. */
const recovery = async (node: BenchNode): Promise<number> => {
  const startedMs = performance.now()
  const [registration] = signRegistrations(`after-${startedMs}`, 1)
  for (let served = 0; served < 11;) {
    const isLast = served === 10
    const { status } = isLast
      ? await call(`${node.url}/v1/entities`, { method: 'POST', body: registration?.body ?? '' })
      : await call(`${node.url}/v1/search?q=agent`)
    served = status < 300 ? served + 1 : 0
  }
  return (performance.now() - startedMs) / 1_000
}

const silencesOf = async (node: BenchNode): Promise<number> => {
  const samples = await metricsOf(node.url)
  return [...samples].reduce(
    (sum, [name, value]) => (/transitions_total\{from="active",to="inactive"/.test(name) ? sum + value : sum),
    0,
  )
}

const share = (part: number, all: number): number => (all === 0 ? 0 : (100 * part) / all)

const measure = async (
  node: BenchNode,
  { quick, say }: BenchOptions,
  texts: AgentTexts,
): Promise<readonly Figure[]> => {
  const seconds = quick ? 8 : 30
  const rejected = await registerAll(node.url, signRegistrations('beats', AGENTS))
  if (rejected.length > 0) throw new Error(`not registered: ${JSON.stringify(rejected[0])}`)
  const words = Array.from({ length: 500 }, (_, number) => String(texts.fields(number * 17).name))
  const input = { url: node.url, texts: words, seconds: quick ? 3 : 10 }
  say('measuring the capacity')
  await requests({ ...input, prefix: 'warm', connections: 32 })
  const calm = await requests({ ...input, prefix: 'calm', connections: 32 })
  const capacity = (calm.searches.served + calm.registrations.served) / input.seconds
  say(`${Math.round(capacity)} requests a second; sending ${TIMES} times as many for ${seconds} s`)
  const beating = inOtherProcess<BeatsOutput>(new URL('./load/beats.ts', import.meta.url), {
    url: node.url,
    prefix: 'beats',
    sessions: SESSIONS,
    agentsPerSession: AGENTS_PER_SESSION,
    beatsPerAgent: Math.ceil((seconds + 10) / INTERVAL_SECONDS),
    window: AGENTS_PER_SESSION,
    beatsPerSecond: AGENTS / INTERVAL_SECONDS,
  })
  const flood = await requests({
    ...input,
    seconds,
    prefix: 'flood',
    rate: TIMES * capacity,
    connections: CONNECTIONS,
  })
  const recoverySeconds = await recovery(node)
  const silences = await silencesOf(node)
  const beats = await beating
  const after = await requests({ ...input, prefix: 'after', connections: 32 })
  const { searches, registrations } = flood
  const capacityAfter = (after.searches.served + after.registrations.served) / input.seconds
  const total = ({ served, shed, failed }: typeof searches): number => served + shed + failed
  return [
    { what: 'capacity, four searches per registration', value: capacity, unit: 'requests/s' },
    {
      what: '… afterwards, with the entities that were registered meanwhile',
      value: capacityAfter,
      unit: 'requests/s',
    },
    { what: 'slowest search at the capacity', value: calm.searches.slowestMs, unit: 'ms' },
    { what: 'offered', value: (total(searches) + total(registrations) + flood.unsent) / seconds, unit: 'requests/s' },
    { what: 'served', value: (searches.served + registrations.served) / seconds, unit: 'requests/s' },
    {
      what: '… to the capacity',
      value: (searches.served + registrations.served) / seconds / capacity,
      unit: '×',
      goal: { is: 'at least', value: 0.8 },
    },
    {
      what: '… to the mean of the capacities before and afterwards',
      value: (searches.served + registrations.served) / seconds / ((capacity + capacityAfter) / 2),
      unit: '×',
    },
    { what: 'not sent, because all connections were busy', value: flood.unsent / seconds, unit: 'requests/s' },
    { what: 'searches rejected', value: share(searches.shed, total(searches)), unit: '%' },
    { what: 'registrations rejected', value: share(registrations.shed, total(registrations)), unit: '%' },
    { what: 'failed otherwise', value: searches.failed + registrations.failed, unit: 'requests' },
    { what: SEARCH_TIME, value: searches.p99Ms, unit: 'ms' },
    {
      what: 'heartbeats not acknowledged',
      value: beats.sent - beats.acknowledged,
      unit: '',
      goal: { is: 'at most', value: 0 },
    },
    { what: 'time of a heartbeat, p99', value: beats.p99Ms, unit: 'ms' },
    { what: 'agents that became inactive', value: silences, unit: '', goal: { is: 'at most', value: 0 } },
    {
      what: 'time until requests are served after the load',
      value: recoverySeconds,
      unit: 's',
      goal: { is: 'at most', value: 5 },
    },
  ]
}

const measureSide = async ({ name, root }: Side, options: BenchOptions): Promise<readonly Figure[]> => {
  const texts = new AgentTexts()
  const all = await BenchNodes.of(1, SETTINGS, root)
  try {
    const [node] = all.nodes
    if (node === undefined) throw new Error('no node')
    options.say(`${name}: signing ${ENTITIES} registrations`)
    await writeStore(node.dataDir, rows(texts), root)
    await node.start({ join: [] })
    return await measure(node, options, texts)
  } finally {
    await all.stop()
  }
}

const run = ({ argument: version = '', ...options }: BenchOptions): Promise<readonly Figure[]> =>
  withBothTrees(version, async (sides) => {
    const rounds = sides.map((): (readonly Figure[])[] => [])
    for (let round = 0; round < (options.quick ? 1 : 3); round++)
      for (const [at, side] of sides.entries()) rounds[at]?.push(await measureSide(side, options))
    return besideRelease(rounds, version, { [SEARCH_TIME]: 0.15 })
  })

export const overload: Bench = {
  name: 'overload',
  argument: 'VERSION',
  what: 'three times the requests that a node can process, while 1 000 agents send heartbeats, beside a release',
  run,
}
