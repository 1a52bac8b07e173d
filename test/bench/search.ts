/**
 * Measures searches over HTTP on a node with 100 000 agents. With ROLLCALL_JUDGED, a folder of judged queries, their agents are
 * among them, and the quality of the answers is measured too.
 */
import { Agent, get } from 'node:http'
import { putClock, putEntry, type StoreOp } from '@rollcall/core'
import { entryDelta, type JsonObject } from '@rollcall/protocol'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { gainOf, hasGoodHit, type Judged, type JudgedAgent, readJudged } from './judged.ts'
import { AgentTexts, typedQueries } from './seed/agent-texts.ts'
import { registered } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'

/** Recent, because registrations without a heartbeat expire. */
const REGISTERED_MS = Date.now()
const QUERIES = 500
const ROUNDS = 3

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[a-z]+/g) ?? []

/** Letters that words of one stem share. */
const STEM_CHARS = 5

/** Returns texts for agents that have nothing to do with the judged queries. */
const otherTexts = ({ agents, queries }: Judged): AgentTexts => {
  const judged = new Set(queries.flatMap(({ grades }) => Object.keys(grades)))
  const texts = agents.filter(({ id }) => judged.has(id)).flatMap(({ name, tags, summary }) => [name, summary, ...tags])
  const stemOf = (word: string): string => word.slice(0, STEM_CHARS)
  const taken = new Set([...texts, ...queries.map(({ text }) => text)].flatMap(wordsOf).map(stemOf))
  return new AgentTexts((word) => taken.has(stemOf(word)))
}

const judgedFields = (agent: JudgedAgent, number: number): JsonObject => ({
  name: agent.name,
  category: agent.category,
  tags: [...agent.tags],
  summary: agent.summary,
  entity_url: `https://judged-${number}.example/`,
  ...(agent.capability_summary === null ? {} : { capability_summary: agent.capability_summary }),
})

/** Returns the rows of `count` agents. Adds the entity ids of the judged ones to `judgedIds`. */
function* rows(judged: Judged, count: number, judgedIds: Map<string, string>): Generator<StoreOp> {
  const texts = otherTexts(judged)
  const every = Math.floor(count / Math.max(1, judged.agents.length))
  for (let number = 0; number < count; number++) {
    const agent = number % every === 0 ? judged.agents[number / every] : undefined
    const record = registered(number, REGISTERED_MS, agent ? judgedFields(agent, number) : texts.fields(number))
    if (agent !== undefined) judgedIds.set(record.id, agent.id)
    yield putEntry(entryDelta(record))
  }
  yield putClock(REGISTERED_MS)
}

const searchUrl = (node: BenchNode, text: string, limit: number): string =>
  `${node.url}/v1/search?${new URLSearchParams({ q: text, status: 'any', limit: String(limit) })}`

const find = async (node: BenchNode, text: string, limit: number): Promise<string[]> => {
  const response = await fetch(searchUrl(node, text, limit))
  if (!response.ok) throw new Error(`search for ${JSON.stringify(text)} returned ${response.status}`)
  const { results } = (await response.json()) as { readonly results: readonly { readonly entity_id: string }[] }
  return results.map(({ entity_id }) => entity_id)
}

const quality = async (node: BenchNode, { queries }: Judged, ids: ReadonlyMap<string, string>): Promise<Figure[]> => {
  if (queries.length === 0) return []
  let [gain, without] = [0, 0]
  for (const query of queries) {
    const found = (await find(node, query.text, 10)).map((id) => ids.get(id) ?? id)
    gain += gainOf(query, found)
    if (!hasGoodHit(query, found)) without++
  }
  return [
    { what: 'nDCG@10', value: gain / queries.length, unit: '', goal: { is: 'at least', value: 0.72 } },
    { what: 'queries without a good agent', value: without, unit: '', goal: { is: 'at most', value: 5 } },
  ]
}

/** Returns the time until the whole response arrived. `fetch` would add its own garbage collections to the slowest ones. */
const timeOf = (url: string, agent: Agent): Promise<number> =>
  new Promise((done, fail) => {
    const startedMs = performance.now()
    get(url, { agent }, (response) => {
      if (response.statusCode !== 200) fail(new Error(`${url} returned ${response.statusCode}`))
      response
        .resume()
        .once('end', () => done(performance.now() - startedMs))
        .once('error', fail)
    }).once('error', fail)
  })

/** Sends the texts one at a time, in rounds until `isDone` returns true. */
export const searchTimes = async (
  node: BenchNode,
  texts: readonly string[],
  isDone = (rounds: number): boolean => rounds === ROUNDS,
): Promise<readonly Figure[]> => {
  const agent = new Agent({ keepAlive: true })
  const search = (text: string): Promise<number> => timeOf(searchUrl(node, text, 20), agent)
  for (const text of texts) await search(text)
  const [cpuMs, blocksMs, tookMs]: [number[], number[], number[]] = [[], [], []]
  await node.look()
  for (let rounds = 0; rounds === 0 || !isDone(rounds); rounds++) {
    for (const text of texts) {
      tookMs.push(await search(text))
      const look = await node.look()
      cpuMs.push(look.cpuMs)
      blocksMs.push(look.longestOwnMs)
    }
  }
  agent.destroy()
  const at = (values: number[], share: number): number =>
    values.sort((a, b) => a - b)[Math.floor(values.length * share)] ?? 0
  return [
    { what: 'CPU time of the node per search, p50', value: at(cpuMs, 0.5), unit: 'ms' },
    { what: 'CPU time, p99', value: at(cpuMs, 0.99), unit: 'ms', goal: { is: 'at most', value: 10 } },
    { what: 'time until answered, p50', value: at(tookMs, 0.5), unit: 'ms' },
    { what: 'time until answered, p99', value: at(tookMs, 0.99), unit: 'ms', goal: { is: 'at most', value: 10 } },
    { what: 'longest event loop block', value: Math.max(...blocksMs), unit: 'ms', goal: { is: 'at most', value: 20 } },
    { what: 'searches', value: tookMs.length, unit: '' },
    { what: 'searches blocked for more than 20 ms', value: blocksMs.filter((ms) => ms > 20).length, unit: '' },
  ]
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const count = quick ? 20_000 : 100_000
  const judged = readJudged(process.env.ROLLCALL_JUDGED)
  const all = await BenchNodes.of(1, ['limits.reads_per_address_per_minute=0'])
  try {
    const [node] = all.nodes
    if (node === undefined) throw new Error('no node')
    say(`signing ${count} registrations`)
    const ids = new Map<string, string>()
    await writeStore(node.dataDir, rows(judged, count, ids))
    say('starting the node')
    await node.start({ join: [] })
    const figures = await quality(node, judged, ids)
    const texts = [
      ...typedQueries(otherTexts(judged), { count: QUERIES, words: 5 }),
      ...judged.queries.map(({ text }) => text),
    ]
    return [...figures, ...(await searchTimes(node, texts))]
  } finally {
    await all.stop()
  }
}

export const search: Bench = {
  name: 'search',
  what: 'searches over HTTP on a node with 100 000 agents',
  run,
}
