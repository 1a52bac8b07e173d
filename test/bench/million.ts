/**
 * Measures one node with a million active entities, most of them at other nodes: its start, its memory, and searches while 20 000
 * agents send it heartbeats.
 */
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { putBeat, putClock, putEntry, type StoreOp } from '@rollcall/core'
import { entryDelta, nodeIdOf } from '@rollcall/protocol'
import { agentsNamed } from '../e2e/support/many-agents.ts'
import { nativeProfile } from '../e2e/support/native-agent.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { type Side, withBothTrees } from './bundles.ts'
import type { BeatsInput, BeatsOutput } from './load/beats.ts'
import { inOtherProcess } from './load/other-process.ts'
import { besideRelease } from './ratios.ts'
import { searchTimes } from './search-times.ts'
import { AgentTexts, typedQueries } from './seed/agent-texts.ts'
import { registered, registeredBy } from './seed/entity.ts'
import { copyEntries, storedIds, writeStore } from './seed/stores.ts'

const SESSIONS = 100
/** Each agent sends a heartbeat every 30 seconds. */
const INTERVAL_SECONDS = 30
/** Two minutes include the full garbage collection that V8 runs about 100 seconds after a start. */
const BEATS_PER_AGENT = 4
/** The heap that Node.js chooses on a machine with 4 GB, and the young generation that docs/operating.md recommends. */
const NODE_OPTIONS = '--max-old-space-size=2048 --max-semi-space-size=64'
const HEARTBEAT_TIME = 'heartbeat until acknowledged, p99'
const PREFIX = 'beating'
const ACCEPTED = 'rollcall_heartbeats_total{outcome="accepted"}'
const SETTINGS = [
  'limits.entities=2000000',
  'limits.reads_per_address_per_minute=0',
  'limits.frames_per_second_per_socket=100000',
]

/** Returns a folder with the store of `count` entities. It is kept for a day, because registrations without heartbeats expire. */
const largeStore = async (count: number, say: (text: string) => void): Promise<string> => {
  const day = new Date().toISOString().slice(0, 10)
  const folder = join(tmpdir(), `rollcall-bench-million-${count}-${day}`)
  if (existsSync(folder)) return folder
  say(`signing ${count} registrations, once a day`)
  const texts = new AgentTexts()
  const nowMs = Date.now()
  function* rows(): Generator<StoreOp> {
    for (let number = 0; number < count; number++) {
      const record = registered(number, nowMs - (count - number), texts.fields(number))
      yield putEntry(entryDelta(record))
    }
    yield putClock(nowMs)
  }
  const draft = `${folder}.${process.pid}`
  await writeStore(draft, rows())
  await rename(draft, folder)
  return folder
}

const beatingRows = (count: number): StoreOp[] =>
  agentsNamed(PREFIX, count).map((agent) => {
    const record = registeredBy(agent.signer, nativeProfile(agent), Date.now())
    return putEntry(entryDelta(record))
  })

/** Stores a heartbeat of each entity, as if another node had gossiped it. */
const activateAll = async (node: BenchNode): Promise<void> => {
  const home = nodeIdOf(new Uint8Array(32).fill(1))
  const ids = await storedIds(node.dataDir, node.root)
  const nowMs = Date.now()
  // Nodes verify signatures when they receive a heartbeat, not when they read their store.
  const beat = {
    form: 'native',
    text: '0'.repeat(32),
    status: 'active',
    node: home,
    signature: new Uint8Array(64),
  } as const
  function* rows(): Generator<StoreOp> {
    for (const [number, id] of ids.entries()) {
      const timeMs = nowMs - (number % INTERVAL_SECONDS) * 1_000
      yield putBeat(id, { gossiped: { ...beat, timeMs }, home, silenceMs: -1 })
    }
  }
  await writeStore(node.dataDir, rows(), node.root)
}

/** Starts the node and returns the seconds until it accepts heartbeats and until it answers searches. */
const startTimes = async (node: BenchNode): Promise<{ readonly heartbeats: number; readonly searches: number }> => {
  const startedMs = performance.now()
  const seconds = (): number => (performance.now() - startedMs) / 1_000
  const started = node.start({ join: [] })
  await Promise.race([node.answers(), started])
  const heartbeats = seconds()
  await started
  return { heartbeats, searches: seconds() }
}

/** Searches without a pause from the first heartbeat to the last. */
const searchWithHeartbeats = async (node: BenchNode, queries: readonly string[], agents: number): Promise<Figure[]> => {
  let isDone = false
  const beats = inOtherProcess<BeatsOutput>(new URL('./load/beats.ts', import.meta.url), {
    url: node.url,
    prefix: PREFIX,
    sessions: SESSIONS,
    agentsPerSession: agents / SESSIONS,
    beatsPerAgent: BEATS_PER_AGENT,
    window: 16,
    beatsPerSecond: agents / INTERVAL_SECONDS,
  } satisfies BeatsInput).finally(() => {
    isDone = true
  })
  const search = async (): Promise<readonly Figure[]> => {
    // The agents need many seconds to create their keys and connect.
    await until(120_000, 'the first heartbeat', async () => ((await node.metrics()).get(ACCEPTED) ?? 0) > 0)
    return searchTimes(node, queries, () => isDone)
  }
  const [{ acknowledged, sent, p99Ms, longestMs }, times] = await Promise.all([beats, search()])
  return [
    ...times.map((figure) => ({ ...figure, what: `${figure.what}, with heartbeats` })),
    { what: 'heartbeats not acknowledged', value: sent - acknowledged, unit: '', goal: { is: 'at most', value: 0 } },
    { what: HEARTBEAT_TIME, value: p99Ms, unit: 'ms' },
    { what: '… longest', value: longestMs, unit: 'ms' },
  ]
}

/** Fills the store of a node, starts it twice, and returns a function that measures one round. */
const prepare = async (node: BenchNode, { quick, say }: BenchOptions): Promise<() => Promise<Figure[]>> => {
  const [count, beating] = quick ? [100_000, 2_000] : [1_000_000, 20_000]
  await copyEntries(await largeStore(count, say), node.dataDir, node.root)
  await writeStore(node.dataDir, beatingRows(beating), node.root)
  say('starting the node')
  await startTimes(node)
  say('starting it again, with a saved search index')
  await node.stopGracefully()
  const registered = await startTimes(node)
  await node.stopGracefully()
  const queries = typedQueries(new AgentTexts(), { count: 300, words: 4 })
  return async () => {
    say('starting it with a heartbeat of each entity, and searching')
    await activateAll(node)
    const active = await startTimes(node)
    const alone = await searchTimes(node, queries)
    const withHeartbeats = await searchWithHeartbeats(node, queries, beating)
    const { residentBytes } = await node.look()
    await node.stopGracefully()
    return [
      { what: 'entities', value: count + beating, unit: '' },
      {
        what: 'start until heartbeats are accepted',
        value: active.heartbeats,
        unit: 's',
        goal: { is: 'at most', value: 20 },
      },
      { what: '… with entities that never sent one', value: registered.heartbeats, unit: 's' },
      { what: 'start until searches are answered', value: active.searches, unit: 's' },
      { what: '… with entities that never sent a heartbeat', value: registered.searches, unit: 's' },
      { what: 'resident memory', value: residentBytes / 2 ** 30, unit: 'GiB', goal: { is: 'at most', value: 4 } },
      ...alone,
      ...withHeartbeats,
    ]
  }
}

const compare = async (sides: readonly Side[], options: BenchOptions): Promise<readonly Figure[]> => {
  const { NODE_OPTIONS: before = '' } = process.env
  process.env.NODE_OPTIONS = `${before} ${NODE_OPTIONS}`
  const clusters = await Promise.all(sides.map(({ root }) => BenchNodes.of(1, SETTINGS, root)))
  try {
    const measures = []
    for (const node of clusters.flatMap(({ nodes }) => nodes)) measures.push(await prepare(node, options))
    const rounds = sides.map((): Figure[][] => [])
    for (let round = 0; round < (options.quick ? 1 : 3); round++)
      for (const [at, measure] of measures.entries()) rounds[at]?.push(await measure())
    return besideRelease(rounds, options.argument ?? '', { [HEARTBEAT_TIME]: 0.15 })
  } finally {
    process.env.NODE_OPTIONS = before
    for (const cluster of clusters) await cluster.stop()
  }
}

export const million: Bench = {
  name: 'million',
  argument: 'VERSION',
  what: 'one node with a million entities, beside a release: start, memory, searches while 20 000 agents send heartbeats',
  run: (options) => withBothTrees(options.argument ?? '', (sides) => compare(sides, options)),
}
