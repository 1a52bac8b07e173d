/**
 * Measures one node with a million active entities, most of them at other nodes: its start, its memory, and searches while 20 000
 * agents send it heartbeats.
 */
import { existsSync } from 'node:fs'
import { cp, mkdir, rename } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { putBeat, putClock, putEntry, type StoreOp } from '@rollcall/core'
import { entryDelta, nodeIdOf } from '@rollcall/protocol'
import { agentsNamed } from '../e2e/support/many-agents.ts'
import { nativeProfile } from '../e2e/support/native-agent.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import type { BeatsInput, BeatsOutput } from './load/beats.ts'
import { inOtherProcess } from './load/other-process.ts'
import { searchTimes } from './search.ts'
import { AgentTexts, typedQueries } from './seed/agent-texts.ts'
import { registered, registeredBy } from './seed/entity.ts'
import { storedIds, writeStore } from './seed/stores.ts'

const SESSIONS = 100
/** Each agent sends a heartbeat every 30 seconds. */
const INTERVAL_SECONDS = 30
/** Two minutes include the full garbage collection that V8 runs about 100 seconds after a start. */
const BEATS_PER_AGENT = 4
/** The heap that Node.js chooses on a machine with 4 GB, and the young generation that docs/operating.md recommends. */
const NODE_OPTIONS = '--max-old-space-size=2048 --max-semi-space-size=64'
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
  const ids = await storedIds(node.dataDir)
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
  await writeStore(node.dataDir, rows())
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
    { what: 'heartbeat until acknowledged, p99', value: p99Ms, unit: 'ms' },
    { what: '… longest', value: longestMs, unit: 'ms' },
  ]
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const [count, beating] = quick ? [100_000, 2_000] : [1_000_000, 20_000]
  const folder = await largeStore(count, say)
  const { NODE_OPTIONS: options = '' } = process.env
  process.env.NODE_OPTIONS = `${options} ${NODE_OPTIONS}`
  const all = await BenchNodes.of(1, SETTINGS)
  try {
    const [node] = all.nodes
    if (node === undefined) throw new Error('no node')
    await mkdir(node.dataDir, { recursive: true, mode: 0o700 })
    await cp(folder, node.dataDir, { recursive: true })
    await writeStore(node.dataDir, beatingRows(beating))
    say('starting the node')
    const first = await startTimes(node)
    say('starting it again, with a saved search index')
    await node.stopGracefully()
    const registered = await startTimes(node)
    say('starting it again, with a heartbeat of each entity')
    await node.stopGracefully()
    await activateAll(node)
    const active = await startTimes(node)
    const queries = typedQueries(new AgentTexts(), { count: 300, words: 4 })
    say('searching')
    const alone = await searchTimes(node, queries)
    say('searching while agents send heartbeats')
    const withHeartbeats = await searchWithHeartbeats(node, queries, beating)
    const { residentBytes } = await node.look()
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
      { what: '… without a saved search index either', value: first.searches, unit: 's' },
      { what: 'resident memory', value: residentBytes / 2 ** 30, unit: 'GiB', goal: { is: 'at most', value: 4 } },
      ...alone,
      ...withHeartbeats,
    ]
  } finally {
    process.env.NODE_OPTIONS = options
    await all.stop()
  }
}

export const million: Bench = {
  name: 'million',
  what: 'one node with a million entities: start, memory, searches while 20 000 agents send heartbeats',
  run,
}
