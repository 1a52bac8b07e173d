/**
 * Search over the entities of a node: tokenizer, inverted index, ranking. Pure: no clock, no randomness, no input or output, so
 * the same documents give the same results on every node (F1).
 *
 * A query finds the documents that contain any of its words. Requiring all words would return nothing for one misspelled word.
 *
 * A word that the index lacks is completed, split or corrected. With a table of word vectors, documents of similar meaning are
 * found too.
 *
 * @example
 * ```ts
 * const index = new SearchIndex()
 * index.put({ id, type: 'agent', name: 'Weather Bot', category: 'data', tags: ['weather'], summary: 'Forecasts.',
 *   capabilityWords: ['forecast'], status: 'active', registeredAtMs: 1_700_000_000_000,
 *   lastActiveMs: 1_700_000_000_000 })
 * index.search({ text: 'weather', status: 'active', nowMs: Date.now(), limit: 20, offset: 0 }).hits[0]?.id // id
 * ```
 */
export { BloomFilter, readerOf } from './bloom/bloom-filter.ts'
export type { SearchDocument, SearchStatus } from './document.ts'
export { PAGE_DEPTH_MAX, QUERY_WORDS_MAX } from './limits.ts'
export { type Merged, mergeRankings, type Ranked } from './linked/merge.ts'
export { SCALE_HITS } from './linked/shared-scale.ts'
export { type WantedTerms, wantedTerms } from './linked/wanted-terms.ts'
export { EQUAL as SIMILARITY_UNIT } from './meaning/word-vectors.ts'
export type { SearchHit, SearchProblem, SearchQuery, SearchResult } from './query/query.ts'
export { SearchIndex } from './search-index.ts'
export type { SavedDocuments, SavedPart, SavedTerms } from './storage/saved.ts'
export type { MatchedTool } from './storage/tool-reading.ts'
export { documentTerms } from './text/terms.ts'
export { fold } from './text/tokenizer.ts'
