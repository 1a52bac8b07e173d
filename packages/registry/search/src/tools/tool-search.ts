/** Searches single tools instead of their documents. */
import type { EntityId } from '@rollcall/protocol'
import type { WordVectors } from '../meaning/word-vectors.ts'
import { planOf } from '../query/planner.ts'
import { queryTerms, weightsAmong } from '../query/query-terms.ts'
import { readQueryText } from '../query/query-text.ts'
import { fitsWell } from '../ranking/fit.ts'
import type { Collection } from '../storage/collection.ts'
import { offersIn } from './offers.ts'
import { type EncodedSimilarities, type ToolMatch, ToolRanking } from './tool-ranking.ts'

export interface ToolQuery {
  /** If it is empty, all tools match equally. */
  readonly text: string
  /** Default: all documents. */
  readonly among?: ReadonlySet<EntityId> | undefined
  readonly encoded?: EncodedSimilarities | undefined
}

export interface ToolResult {
  /** Best first. Those that are not read are not sorted. */
  readonly matches: Iterable<ToolMatch>
  readonly isWeak: boolean
  /** Number of the tools that were ranked without an encoder. */
  readonly unencoded: number
}

export const searchTools = (collection: Collection, vectors: WordVectors | undefined, asked: ToolQuery): ToolResult => {
  const { tools, vocabulary } = collection
  const { columns } = tools
  const query = { text: asked.text, status: 'active', limit: 0, offset: 0, nowMs: 0 } as const
  const text = readQueryText(query.text)
  const knows = (word: string): boolean => vectors?.knows(word) === true
  const terms = queryTerms(vocabulary, query, { text, cursor: undefined, knows })
  const offers = offersIn(collection, new Set(terms.variants.flat().map(({ term }) => term)), asked.among)
  const inNames = new Map<string, number>()
  for (const { named } of offers) for (const term of named) inNames.set(term, (inNames.get(term) ?? 0) + 1)
  // The vocabulary counts a list once, so among a few servers it finds all words equally common.
  const weights = weightsAmong(columns.size, (term) => columns.count(term) + (inNames.get(term) ?? 0), terms)
  const plan = planOf(query, text, { terms, weights, day: 0, vectors })
  tools.scoreTools(plan)
  const matches = new ToolRanking(
    offers,
    columns,
    plan,
    text.kind === 'words' && text.words.length > 0 ? asked.encoded : undefined,
  )
  const unencoded = matches.size - matches.encodedCount
  if (text.kind !== 'words') return { matches, unencoded: 0, isWeak: text.kind === 'id' }
  const first = matches.first()
  if (first === undefined) return { matches, unencoded, isWeak: true }
  const rule = matches.encodedCount > 0 ? 'encodedTools' : 'tools'
  const count = text.words.length
  const hasAllWords = terms.variants
    .slice(0, count)
    .every((variants) =>
      variants.some(({ term }) => columns.has(term, first.number) || first.offer.named.includes(term)),
    )
  return {
    matches,
    unencoded,
    isWeak: !(fitsWell(matches.best, weights.slice(0, count), columns.size, rule) || hasAllWords),
  }
}
