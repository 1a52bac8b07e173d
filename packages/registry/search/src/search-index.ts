import type { EntityId, ServiceId } from '@rollcall/protocol'
import type { SearchDocument, SearchStatus } from './document.ts'
import { PAGE_DEPTH_MAX } from './limits.ts'
import { Comparison } from './linked/comparison.ts'
import { DIMENSIONS, EQUAL, WordVectors } from './meaning/word-vectors.ts'
import { type Cursor, decodeCursor, encodeCursor, markOf } from './query/cursor.ts'
import { Evaluator } from './query/evaluator.ts'
import { filterOf, planOf } from './query/planner.ts'
import type { SearchHit, SearchProblem, SearchQuery, SearchResult } from './query/query.ts'
import { marksOf, type QueryTerms, queryTerms, weightsOf, wordsOf } from './query/query-terms.ts'
import { type QueryText, readQueryText } from './query/query-text.ts'
import type { Candidate, NameDocument } from './ranking/candidate.ts'
import { type Best, fitsWell } from './ranking/fit.ts'
import { FRONT_MAX, Front } from './ranking/front.ts'
import { Ranking } from './ranking/ranking.ts'
import { distanceOf, NO_YARDSTICK, similarityScale, type Yardstick } from './ranking/relevance.ts'
import { EXACT_SCORE, freshness, shownScore } from './ranking/score.ts'
import { ServiceGroups } from './ranking/services.ts'
import { dayOf } from './ranking/standing.ts'
import { Collection } from './storage/collection.ts'
import { passes } from './storage/flags.ts'
import type { Filter, Plan } from './storage/plan.ts'
import { SHARD_SLOTS, slotOf } from './storage/posting-lists.ts'
import { EXAMPLES } from './storage/sample.ts'
import type { SavedDocuments, SavedPart, SavedTerms } from './storage/saved.ts'
import type { Shard } from './storage/shard.ts'
import type { OnTerm } from './storage/term-table.ts'
import type { IndexedList } from './storage/tool-index.ts'
import type { MatchedTool } from './storage/tool-reading.ts'
import { Highlighter } from './text/highlight.ts'
import { fqanTerm } from './text/terms.ts'
import { type ListInUse, listsIn } from './tools/offers.ts'
import { searchTools, type ToolQuery, type ToolResult } from './tools/tool-search.ts'

/** Maximum number of documents that are compared by meaning because of the distance in a cursor. Takes about a millisecond. */
const COMPARED_MAX = 10_000
/** Signs by which the distance in a cursor may exceed the current one if more documents lie within it. */
const DRIFT = 8

interface Found {
  readonly ranking: Ranking
  readonly front: Front | undefined
  /** Start of the page. */
  readonly cursor: Cursor
  readonly plan: Plan
  readonly groups: ServiceGroups | undefined
  /** Returns the id that has the place of a document: that of its service if services are grouped. */
  readonly idOf: NameDocument
  readonly comparison: Comparison | undefined
}

/** Data of a page from which its hits are rendered. */
interface Shown {
  readonly groups: ServiceGroups | undefined
  readonly newestMs: number
  readonly plan: Plan
  /** Instances share their matched tools. */
  readonly tools: Map<IndexedList, readonly MatchedTool[]>
  readonly highlighter: Highlighter
  readonly comparison: Comparison | undefined
}

/**
 * Index of the entities of a node (F1). The next search sees every change (F4), that of tools after `readTools`. Results depend
 * on the documents alone, not on the order in which they were put, nor on removed documents.
 */
export class SearchIndex {
  readonly #wordVectors: WordVectors | undefined
  readonly #onTerm: OnTerm | undefined
  #collection: Collection
  /** One for each shard. */
  #evaluators: Evaluator[] = []

  /** `wordVectors`: table for the search by meaning. All nodes of a cluster need the same one. */
  constructor(wordVectors?: Uint8Array, onTerm?: OnTerm) {
    this.#onTerm = onTerm
    this.#wordVectors = wordVectors && new WordVectors(wordVectors)
    this.#collection = new Collection(this.#wordVectors, onTerm)
  }

  /** Number of documents, active or not. */
  get size(): number {
    return this.#collection.size
  }

  /**
   * Adds the document, or replaces the one with its id. Takes tens of microseconds. Throws RangeError where
   * `lastActiveMs` or `registeredAtMs` is not a whole number, 0 or more.
   */
  put(document: SearchDocument): void {
    this.#collection.put(document)
  }

  /** Indexes a part of the tools that were put or removed, in a few milliseconds at most. Returns false if nothing was left. */
  readTools(): boolean {
    return this.#collection.tools.step()
  }

  /** True while `readTools` has yet to index the tools of some document. */
  get hasUnreadTools(): boolean {
    return this.#collection.tools.hasUnread
  }

  /** Returns the document as it was put. Its status may have changed since (`setStatus`). */
  document(id: EntityId): SearchDocument | undefined {
    const number = this.#collection.numberOf(id)
    return number === undefined ? undefined : this.#collection.document(number)
  }

  /** Removes the document, if there is one. */
  remove(id: EntityId): void {
    this.#collection.remove(id)
  }

  /** Removes all documents at once. */
  clear(): void {
    this.#collection = new Collection(this.#wordVectors, this.#onTerm)
    this.#evaluators = []
  }

  /** Changes status, time and suspicion of the document, if there is one. Reads none of its texts. */
  setStatus(id: EntityId, status: SearchStatus, lastActiveMs: number, isSuspect = false): void {
    this.#collection.setStatus(id, status, lastActiveMs, isSuspect)
  }

  /** Number of the items that `terms` yields. */
  get termCount(): number {
    return this.#collection.termCount
  }

  /**
   * Yields the ids and terms of all documents and their tools, each at least once. The caller may pause between them. Those that
   * enter meanwhile may be missed, but `onTerm` receives them.
   */
  terms(): Iterable<string> {
    return this.#collection.terms()
  }

  /** Yields the index in parts. It must not change before the last one was read. */
  save(): Iterable<SavedPart> {
    return this.#collection.save()
  }

  /** Returns the parts of a small index of examples. Parts of another index are valid here only if its sample is equal. */
  sample(): readonly SavedPart[] {
    const collection = new Collection(this.#wordVectors)
    for (const document of EXAMPLES) collection.put(document)
    return [...collection.save()]
  }

  /**
   * Adds saved documents to a new index. Parts must be added in the order of `save`. `documents`: by position in the part;
   * undefined for those that no longer exist or have changed.
   */
  restoreDocuments(saved: SavedDocuments, documents: readonly (SearchDocument | undefined)[]): void {
    this.#collection.restoreDocuments(saved, documents)
  }

  restoreTerms(saved: SavedTerms): void {
    this.#collection.restoreTerms(saved)
  }

  /**
   * Returns one page of hits, best first, and the number of all matches.
   *
   * With words: documents that contain any of them or have a similar meaning, by relevance and standing, then age, then id. The best
   * hits of the best `FRONT_MAX` providers come first, one each, if their scores are similar. Without words: all documents that
   * pass the filters, by matched skills, then latest registration, then id. Suspects come last.
   *
   * Throws RangeError if limit or offset is not a whole number, 0 or more.
   */
  search(query: SearchQuery): SearchResult {
    assertCount('limit', query.limit)
    assertCount('offset', query.offset)
    if (query.offset + query.limit > PAGE_DEPTH_MAX) return failed('page_too_deep')
    const text = readQueryText(query.text)
    const read = query.cursor === undefined ? undefined : decodeCursor(query.cursor, wordsOf(query, text))
    if (query.cursor !== undefined && read === undefined) return failed('cursor_invalid')
    const knows = (word: string): boolean => this.#wordVectors?.knows(word) === true
    const terms = queryTerms(this.#collection.vocabulary, query, { text, cursor: read, knows })

    const exact = this.#exact(text)
    const entityOf = (number: number): EntityId => this.#collection.document(number).id
    const groups = query.group === 'service' ? new ServiceGroups(entityOf) : undefined
    const idOf = (number: number): EntityId =>
      (groups && this.#collection.document(number).serviceId) ?? entityOf(number)
    const hasFront = text.kind === 'words' && exact === undefined && read?.after === undefined
    const front = hasFront ? new Front(idOf) : undefined
    const ranking = new Ranking({
      // One more hit than needed shows that there is a next page. Hits of the front are removed later.
      capacity: query.offset + query.limit + 1 + (text.kind === 'words' ? FRONT_MAX : 0),
      after: read?.after,
      idOf,
      front,
    })
    const weights = read?.weights ?? weightsOf(this.#collection, terms)
    const plan = planOf(query, text, {
      terms,
      weights,
      vectors: this.#wordVectors,
      day: read?.day ?? dayOf(query.nowMs),
    })
    if (exact !== undefined) this.#rankExact(exact, filterOf(query, true), ranking)
    const { yardstick, best } =
      exact === undefined
        ? this.#rank(plan, read?.yardstick, ranking, groups)
        : { yardstick: NO_YARDSTICK, best: undefined }
    groups?.rank(ranking, plan.words === undefined ? undefined : plan.day, query.serviceCreatedMs)
    const isWeak =
      read?.isWeak ??
      (text.kind === 'words' &&
        best !== undefined &&
        !this.#fits(best, ranking, terms.variants.slice(0, text.words.length), weights))
    const cursor = {
      after: undefined,
      shown: [],
      day: plan.day,
      weights,
      terms: marksOf(terms, weights),
      isWeak,
      ...read,
      yardstick,
    }
    const comparison = query.isComparable ? new Comparison(this.#collection, { plan, terms, weights }) : undefined
    const found = this.#page(query, { ranking, front, cursor, plan, groups, idOf, comparison }, (next) =>
      encodeCursor(next, terms.words),
    )
    const page = comparison === undefined ? found : { statistics: comparison.statistics(best?.similarity), ...found }
    return isWeak ? { weak: true, ...page } : page
  }

  /** Returns the single tools of active documents that match the text. */
  searchTools(query: ToolQuery): ToolResult {
    return searchTools(this.#collection, this.#wordVectors, query)
  }

  toolLists(): Iterable<ListInUse> {
    return listsIn(this.#collection)
  }

  /** A first hit with all words fits, also if they have little weight in its long texts. */
  #fits(best: Best, ranking: Ranking, words: QueryTerms['variants'], weights: readonly number[]): boolean {
    const collection = this.#collection
    if (ranking.found === 0) return false
    if (fitsWell(best, weights.slice(0, words.length), collection.textCount)) return true
    const [first] = ranking.best()
    return (
      first !== undefined &&
      words.every((variants) => variants.some(({ term }) => collection.holds(first.document, term)))
    )
  }

  /** Offers all matches to the ranking. Returns the yardstick of the cursor, or else that of the documents. */
  #rank(
    plan: Plan,
    asked: Yardstick | undefined,
    ranking: Ranking,
    groups: ServiceGroups | undefined,
  ): { readonly yardstick: Yardstick; readonly best: Best } {
    // Clients can forge cursors: the scale may be empty, and a large distance would compare every document.
    const given = asked !== undefined && asked.alike > asked.unlike ? asked : undefined
    const { shards } = this.#collection
    while (this.#evaluators.length < shards.length) {
      this.#evaluators.push(new Evaluator(shards[this.#evaluators.length] as Shard))
    }
    const evaluators = this.#evaluators
    if (plan.words !== undefined || plan.skills.length > 0) this.#collection.tools.score(plan)
    const words = evaluators.reduce((best, evaluator) => Math.max(best, evaluator.gather(plan)), 0)
    const isCompared = plan.meaning !== undefined
    const nearest = isCompared ? nearestDistance(evaluators) : 0
    const distance = isCompared && given ? boundedDistance(evaluators, given.distance, nearest) : nearest
    const similarities = isCompared ? evaluators.map((evaluator) => evaluator.compareWithin(distance, plan)) : []
    const yardstick = given ?? { words, distance, ...similarityScale(similarities) }
    const similarity = isCompared ? Math.max(0, ...evaluators.map((it) => it.nearest)) : undefined
    this.#evaluators.forEach((evaluator, i) => {
      evaluator.rank(i * SHARD_SLOTS, plan, { ...yardstick, distance }, ranking, groups)
    })
    return { yardstick, best: { words, similarity } }
  }

  /** Returns the numbers of the documents with this id or FQAN; undefined if the text consists of words. */
  #exact(text: QueryText): number[] | undefined {
    if (text.kind === 'id') {
      const number = this.#collection.numberOf(text.id)
      return number === undefined ? [] : [number]
    }
    if (text.kind === 'browse' || text.fqan === undefined) return undefined
    const term = fqanTerm(text.fqan)
    const numbers = this.#collection.shards.flatMap((shard, i) =>
      Array.from(shard.terms.postings(term) ?? [], (posting) => i * SHARD_SLOTS + slotOf(posting)),
    )
    return numbers.length === 0 ? undefined : numbers
  }

  #rankExact(numbers: readonly number[], { flags, clauses, tool }: Filter, ranking: Ranking): void {
    for (const number of numbers) {
      const { shard, slot } = this.#collection.location(number)
      if (
        passes(shard.flags[slot] ?? 0, flags) &&
        clauses.every((clause) => clause.some((term) => shard.terms.has(term, slot))) &&
        (tool === undefined || tool.some((term) => shard.toolsHold(slot, term)))
      ) {
        ranking.found += 1
        ranking.offer(EXACT_SCORE, 0, shard.idOrder[slot] ?? 0, number, 0)
      }
    }
  }

  #page({ offset, limit }: SearchQuery, found: Found, encode: (next: Cursor) => string): SearchResult {
    const { ranking, cursor, plan, groups, comparison } = found
    const idOf = ({ document }: Candidate): EntityId => found.idOf(document)
    const shown = new Set(cursor.shown)
    const isShown = (candidate: Candidate): boolean => shown.size > 0 && shown.has(markOf(idOf(candidate)))
    const unshown = (found.front?.sorted() ?? []).filter((candidate) => !isShown(candidate))
    const front = unshown.slice(0, FRONT_MAX - shown.size)
    const others = ranking.best().filter((candidate) => !front.includes(candidate) && !isShown(candidate))
    const all = [...front, ...others]

    const end = offset + limit
    const newestMs = this.#collection.newestMs()
    const highlighter = new Highlighter(new Set(plan.words?.map(({ term }) => term)))
    // Read now: documents may change before a caller asks for a cursor.
    const places = all.slice(0, end).map((one) => ({ id: idOf(one), score: one.score, second: one.second }))
    const cursorAfter = (count: number): string =>
      encode({
        ...cursor,
        after: places.slice(front.length, count).at(-1) ?? cursor.after,
        shown: [...shown, ...places.slice(0, Math.min(count, front.length)).map(({ id }) => markOf(id))],
      })
    const page = { groups, newestMs, plan, tools: new Map(), highlighter, comparison }
    const hits = all.slice(offset, end).map((one, i) => this.#hit(one, page, () => cursorAfter(offset + i + 1)))
    if (all.length <= end || hits.length === 0) return { hits, totalFound: ranking.found }
    return { hits, totalFound: ranking.found, nextCursor: cursorAfter(end) }
  }

  #hit(
    { document: number, score }: Candidate,
    { groups, newestMs, plan, tools, highlighter, comparison }: Shown,
    cursor: SearchHit['cursor'],
  ): SearchHit {
    const { shard, slot } = this.#collection.location(number)
    const document = this.#collection.document(number)
    const shown = shownScore(score)
    const list = shard.lists.get(slot)
    const { meaning } = plan
    const similarity =
      meaning === undefined ? 0 : Math.max(0, shard.vectors.similarity(slot, meaning), list?.similarity ?? 0)
    return {
      cursor,
      id: document.id,
      instances: document.serviceId && groups?.instancesOf(document.serviceId),
      matched: () => highlighter.matchedWords(document),
      matchedTools: () => {
        if (list === undefined) return []
        const matched = tools.get(list) ?? this.#collection.tools.matched(list, plan)
        tools.set(list, matched)
        return matched
      },
      evidence: comparison && { impacts: comparison.impactsOf(number), similarity },
      score: shown,
      breakdown: {
        text_relevance: shown,
        semantic_similarity: similarity / EQUAL,
        freshness: freshness(shard.lastActiveMs[slot] ?? 0, newestMs),
        availability: shard.isActive(slot) ? 1 : 0,
      },
    }
  }
}

/**
 * Returns the distance within which the nearest documents lie. The first shard is a sample of all. A service counts once, because its
 * instances would otherwise be the only documents that are compared by meaning.
 */
const nearestDistance = (evaluators: readonly Evaluator[]): number => {
  const sample = distanceOf(
    (distance) => (evaluators[0]?.countWithin(distance) ?? 0) * evaluators.length,
    DIMENSIONS / 4,
  )
  const further = furtherInstances(evaluators)
  const countWithin = (distance: number): number =>
    evaluators.reduce((count, it) => count + it.countWithin(distance), 0) -
    further.reduce((count, instances, at) => count + (at <= distance ? instances : 0), 0)
  return distanceOf(countWithin, sample)
}

/** Returns the number of instances at each distance, without the nearest one of each service. */
const furtherInstances = (evaluators: readonly Evaluator[]): Uint32Array => {
  const counts = new Uint32Array(DIMENSIONS + 1)
  const nearest = new Map<ServiceId, number>()
  const take = (service: ServiceId, distance: number): void => {
    const known = nearest.get(service)
    if (known === undefined || distance < known) nearest.set(service, distance)
    if (known === undefined) return
    const further = Math.max(known, distance)
    counts[further] = (counts[further] ?? 0) + 1
  }
  for (const evaluator of evaluators) evaluator.eachInstance(take)
  return counts
}

/** Returns the distance of the cursor, or a smaller one if too many documents lie within it. */
const boundedDistance = (evaluators: readonly Evaluator[], given: number, nearest: number): number => {
  const distance = Math.min(given, DIMENSIONS)
  const count = evaluators.reduce((sum, it) => sum + it.countWithin(distance), 0)
  return count <= COMPARED_MAX ? distance : Math.min(distance, nearest + DRIFT)
}

const failed = (problem: SearchProblem): SearchResult => ({ hits: [], totalFound: 0, problem })

const assertCount = (name: string, value: number): void => {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`${name} must be a whole number, 0 or more, but is ${value}`)
  }
}
