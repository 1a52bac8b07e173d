/**
 * Measures searches of 20 linked registries beside one registry that holds everything. ROLLCALL_JUDGED names a folder with
 * `documents.jsonl` ({id, name, description, category?, tools?}) and `queries.jsonl` ({kind, text, relevant}).
 *
 * All nodes are complete, have their own cluster keys and talk HTTP, but they share this process. The time of a search is
 * therefore the work of all 21 nodes on one thread.
 */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import type { SearchPage, SearchQuery } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { type RunningNode, startNode } from '@rollcall/node'
import {
  entityIdOf,
  formatKey,
  LIMITS,
  nativeOperationBytes,
  nativePayload,
  splitContents,
  type Tool,
} from '@rollcall/protocol'
import { clientOf, startRelay } from '../../packages/node/links/test/nodes/support.ts'
import { configIn, newFolder, removeFolders } from '../../packages/node/node/test/node-kit.ts'
import { until } from '../e2e/support/wait.ts'
import { call } from '../e2e/support/zynd-agent.ts'
import type { Bench, Figure } from './bench.ts'
import { gainOf, linesOf } from './judged.ts'
import { largeFilterFigures } from './large-filter.ts'

const REGISTRIES = 20
const DEADLINE_MS = 1_000
const EXACT_SEARCHES = 100
const WRITERS = 16

interface Document {
  readonly id: string
  readonly name: string
  readonly description: string
  readonly category?: string
  readonly tools?: readonly Tool[]
}

interface Query {
  readonly kind: string
  readonly text: string
  readonly relevant: readonly string[]
}

const hashOf = (text: string): Buffer => createHash('sha256').update(text).digest()
/** Returns a sample that does not depend on the order of the file. */
const shuffled = (documents: readonly Document[]): Document[] =>
  documents
    .map((document) => ({ document, key: hashOf(document.id).readUInt32BE(4) }))
    .sort((a, b) => a.key - b.key)
    .map(({ document }) => document)
const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0

const start = async (nodes: RunningNode[], ...settings: string[]): Promise<RunningNode> => {
  const folder = newFolder()
  const unlimited = ['reads_per_address_per_minute', 'registrations_per_address_per_minute'].map(
    (key) => `limits.${key}=0`,
  )
  const node = await startNode(configIn(folder, `mesh.cluster_key_file=${folder}.key`, ...unlimited, ...settings))
  nodes.push(node)
  await until(60_000, 'a node', async () => (await call(`${node.url}/v1/search`)).status === 200)
  return node
}

/** Registers without HTTP, which would take most of the run. Returns the entity id. */
const register = async (nodes: readonly RunningNode[], document: Document): Promise<string> => {
  const { id, name, description, category, tools } = document
  const signer = nativeSigner(hashOf(id))
  const split = splitContents({
    name,
    summary: description,
    // Each host counts as one provider.
    entity_url: `https://${hashOf(id).toString('hex', 0, 10)}.invalid`,
    public_key: formatKey(signer.publicKey),
    ...(category ? { category, tags: [category] } : {}),
    ...(tools?.length ? { tools } : {}),
  })
  if (!split.ok) throw new Error(split.message)
  const { body, contents } = split.value
  const text = nativePayload({ body, issuedAtMs: Date.now(), nonce: 'bench' })
  const signature = signer.sign(nativeOperationBytes('register', text))
  const operation = { kind: 'register', form: 'native', by: 'entity', text, signature, contents } as const
  for (const { registry } of nodes) {
    // On a busy machine, answers time out.
    await until(60_000, id, async () => {
      const answer = await registry.entities.register(operation, { requestId: 'bench', address: '127.0.0.1' })
      if (answer.ok || answer.code === 'already_registered') return true
      throw new Error(answer.message)
    })
  }
  return entityIdOf('agent', signer.publicKey)
}

type Search = (query: SearchQuery) => Promise<SearchPage & { readonly tookMs: number }>

const searchAt = (url: string, federated: boolean): Search => {
  const client = clientOf(url)
  return async (query) => {
    const startedMs = performance.now()
    const page = await client.search({ status: 'any', limit: 10, federated, ...query })
    return { ...page, tookMs: performance.now() - startedMs }
  }
}

interface Pair {
  readonly one: Search
  readonly linked: Search
  /** Entity ids by the id of the document. */
  readonly ids: ReadonlyMap<string, string>
}

const exactFigures = async (
  { one, linked, ids }: Pair,
  documents: readonly Document[],
  count: number,
): Promise<Figure[]> => {
  const sample = shuffled(documents)
  const kinds: Record<string, SearchQuery[]> = {
    id: sample.map(({ id }) => ({ query: ids.get(id) ?? '' })),
    name: sample.map(({ name }) => ({ name })),
    'tool name': sample
      .flatMap(({ id, tools = [] }) => tools[hashOf(id).readUInt16BE(8) % tools.length] ?? [])
      .map(({ name }) => ({ tool: name })),
    // The catalog has no tags. Its few categories stand in for them, and nearly every registry has each.
    tag: [...new Set(sample.flatMap(({ category }) => category || []))].map((tag) => ({ tags: [tag] })),
  }
  const figures: Figure[] = []
  const [askedAll, needless]: [number[], number[]] = [[], []]
  let missed = 0
  for (const [kind, queries] of Object.entries(kinds)) {
    const asked: number[] = []
    for (const query of queries.slice(0, count)) {
      // Longer lists are compared by their totals.
      const expected = await one({ ...query, limit: 100 })
      const found = await linked({ ...query, limit: expected.total_found > 100 ? 1 : 100 })
      const shown = new Set(found.results.map(({ entity_id }) => entity_id))
      const absent = expected.results.filter(({ entity_id }) => !shown.has(entity_id)).length
      missed += expected.total_found > 100 ? expected.total_found - found.total_found : absent
      asked.push(found.links?.asked.length ?? REGISTRIES)
      const holders = new Set(found.results.map(({ registry }) => registry?.name))
      if (found.total_found <= 100) needless.push((asked.at(-1) ?? 0) - holders.size)
    }
    if (kind !== 'tag') askedAll.push(...asked)
    figures.push({ what: `links asked by ${kind} (${asked.length} searches)`, value: mean(asked), unit: 'links' })
  }
  return [
    ...figures,
    {
      what: 'links asked for these, without tags',
      value: mean(askedAll),
      unit: 'links',
      goal: { is: 'at most', value: 2 },
    },
    { what: 'links asked in vain, tags included', value: mean(needless), unit: 'links' },
    { what: 'results missed', value: missed, unit: 'entities', goal: { is: 'at most', value: 0 } },
  ]
}

const textFigures = async ({ one, linked, ids }: Pair, queries: readonly Query[]): Promise<Figure[]> => {
  const runs = []
  for (const { kind, text, relevant } of queries) {
    const grades = Object.fromEntries(relevant.map((id) => [ids.get(id), 1]))
    const gain = ({ results }: SearchPage): number =>
      gainOf(
        { text, grades },
        results.map(({ entity_id }) => entity_id),
      )
    const [alone, merged] = [await one({ query: text }), await linked({ query: text })]
    runs.push({ kind, alone, merged, aloneGain: gain(alone), mergedGain: gain(merged) })
  }
  const figures: Figure[] = []
  for (const kind of new Set(queries.map((query) => query.kind))) {
    const own = runs.filter((run) => run.kind === kind)
    const [alone, merged] = [mean(own.map((run) => run.aloneGain)), mean(own.map((run) => run.mergedGain))]
    figures.push(
      { what: `nDCG@10 of one registry, ${own.length} × ${kind}`, value: alone, unit: '' },
      {
        what: '  that of the links',
        value: (100 * merged) / alone,
        unit: '% of it',
        goal: { is: 'at least', value: 95 },
      },
    )
  }
  return [
    ...figures,
    { what: 'incomplete answers', value: runs.filter(({ merged }) => !merged.complete).length, unit: 'searches' },
    { what: 'median text search, one registry', value: median(runs.map(({ alone }) => alone.tookMs)), unit: 'ms' },
    { what: '  20 links on the same thread', value: median(runs.map(({ merged }) => merged.tookMs)), unit: 'ms' },
  ]
}

type Relay = Awaited<ReturnType<typeof startRelay>>

/** `relay` leads to `node`. */
const faultFigures = async (linked: Search, relay: Relay, node: RunningNode): Promise<Figure[]> => {
  const wholeBytes = (await (await fetch(`${node.url}/v1/links/filter`)).text()).length
  relay.filterAnswers.length = 0
  await register([node], { id: 'newcomer', name: 'Zyxwv Newcomer', description: 'Arrives late.' })
  const { tookMs } = await until(
    30_000,
    'a new entity',
    async () => (await linked({ name: 'Zyxwv Newcomer' })).total_found > 0,
  )
  const changeBytes = Math.max(...relay.filterAnswers.map(({ bytes }) => bytes))
  relay.onSearch = () => false
  const slow = await linked({ query: 'weather' })
  relay.stop()
  const down = await linked({ query: 'weather' })
  return [
    { what: 'filter of one registry', value: wholeBytes, unit: 'bytes' },
    { what: '  its change for a new entity', value: changeBytes, unit: 'bytes' },
    {
      what: 'until an exact search finds that entity',
      value: tookMs,
      unit: 'ms',
      goal: { is: 'at most', value: 10_000 },
    },
    { what: `search with a silent link, deadline ${DEADLINE_MS} ms`, value: slow.tookMs, unit: 'ms' },
    { what: 'search with a link that is down', value: down.tookMs, unit: 'ms' },
    {
      what: '  answers marked incomplete',
      value: [slow, down].filter(({ complete }) => !complete).length,
      unit: 'of 2',
      goal: { is: 'at least', value: 2 },
    },
  ]
}

export const links: Bench = {
  name: 'links',
  what: '20 linked registries with the judged catalog in ROLLCALL_JUDGED, beside one that holds everything',
  async run({ quick, say }) {
    const folder = process.env.ROLLCALL_JUDGED
    if (folder === undefined) throw new Error('set ROLLCALL_JUDGED to a folder with documents.jsonl and queries.jsonl')
    const queries = linesOf<Query>(join(folder, 'queries.jsonl')).filter(
      ({ text, relevant }, at) =>
        relevant.length > 0 && text.length <= LIMITS.queryCharsMax && (!quick || at % 5 === 0),
    )
    const judged = new Set(queries.flatMap(({ relevant }) => relevant))
    const documents = linesOf<Document>(join(folder, 'documents.jsonl')).filter(
      ({ id }, at) => !quick || at % 5 === 0 || judged.has(id),
    )
    const nodes: RunningNode[] = []
    let relay: Relay | undefined
    try {
      const whole = await start(nodes)
      const parts: RunningNode[] = []
      while (parts.length < REGISTRIES) parts.push(await start(nodes))
      say(`registering ${documents.length} entities twice`)
      const ids = new Map<string, string>()
      const waiting = documents.values()
      const write = async (): Promise<void> => {
        for (const document of waiting) {
          const part = parts[hashOf(document.id).readUInt32BE(0) % REGISTRIES] ?? whole
          ids.set(document.id, await register([whole, part], document))
        }
      }
      await Promise.all(Array.from({ length: WRITERS }, write))
      const [first = whole, ...others] = parts
      relay = await startRelay(first)
      const registries = JSON.stringify([relay, ...others].map(({ url }) => ({ url })))
      const linked = async (timeoutMs: number): Promise<Search> => {
        const { url: home } = await start(nodes, `links.registries=${registries}`, `links.timeout_ms=${timeoutMs}`)
        await until(
          60_000,
          'the filters',
          async () => !JSON.stringify(await call(`${home}/v1/links`)).includes('"none"'),
        )
        return searchAt(home, true)
      }
      // On a busy machine, late answers would otherwise count as bad ranking.
      const pair = { one: searchAt(whole.url, false), linked: await linked(10 * DEADLINE_MS), ids }
      say('searching')
      return [
        ...(await exactFigures(pair, documents, quick ? EXACT_SEARCHES / 5 : EXACT_SEARCHES)),
        ...(await textFigures(pair, queries)),
        ...(await faultFigures(await linked(DEADLINE_MS), relay, first)),
        ...(await largeFilterFigures(quick)),
      ]
    } finally {
      relay?.stop()
      for (const node of nodes.reverse()) await node.stop()
      removeFolders()
    }
  },
}
