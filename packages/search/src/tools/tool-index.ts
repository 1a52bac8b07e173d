/**
 * Index of the tools of all documents. Equal lists are read, stored and scored once. Lists are read and removed in steps, which the
 * caller runs.
 */
import { compareText, type ToolList, toolsIn } from '@rollcall/protocol'
import { EQUAL, type WordVectors } from '../meaning/word-vectors.ts'
import type { Plan, WeightedTerm } from '../query/plan.ts'
import { ALL_FIELDS } from '../ranking/fields.ts'
import { relevance } from '../ranking/relevance.ts'
import { listSimilarity, listWords } from '../ranking/tools.ts'
import { payloadOf, SHARD_SLOTS, slotOf } from '../storage/posting-lists.ts'
import { TermTable } from '../storage/term-table.ts'
import type { Vocabulary } from '../text/vocabulary.ts'
import { IndexedList, POSITIONS } from './indexed-list.ts'
import { type MatchedTool, meaningOf, readTerms, STEP_TERMS, shownOf } from './reading.ts'
import { ToolVectors } from './tool-vectors.ts'

/** Tools that one hit names. */
const MATCHED_MAX = 3
/** Part of the score of the best tool that further ones need. */
const SIMILAR_SCORE = 0.7
/** Steps after which the next list has its turn, so that short lists do not wait for long ones. */
const TURN_STEPS = 256

export class ToolIndex {
  readonly #vocabulary: Vocabulary
  readonly #wordVectors: WordVectors | undefined
  readonly #byHash = new Map<string, IndexedList>()
  readonly #byNumber: (IndexedList | undefined)[] = []
  readonly #free: number[] = []
  /** Lists by term; one table for each `SHARD_SLOTS` lists. */
  readonly #tables: TermTable[] = []
  readonly #vectors = new ToolVectors()
  readonly #work = new Map<IndexedList, Iterator<void>>()
  #steps = 0

  /** `vocabulary`: counts each list as one document. */
  constructor(vocabulary: Vocabulary, wordVectors: WordVectors | undefined) {
    this.#vocabulary = vocabulary
    this.#wordVectors = wordVectors
  }

  /** Number of different lists. */
  get size(): number {
    return this.#byHash.size
  }

  /** Adds a document to the users of a list. */
  take(tools: ToolList): IndexedList {
    let list = this.#byHash.get(tools.hash)
    if (list === undefined) {
      list = new IndexedList(tools.hash, this.#free.pop() ?? this.#byNumber.length)
      this.#byHash.set(list.hash, list)
      this.#byNumber[list.number] = list
      this.#work.set(list, this.#read(list, tools))
    }
    list.users += 1
    return list
  }

  release(list: IndexedList): void {
    list.users -= 1
    if (list.users > 0) return
    list.isSearched = false
    this.#byHash.delete(list.hash)
    this.#work.set(list, this.#remove(list))
  }

  holds(list: IndexedList, term: string): boolean {
    return list.isSearched && this.#tableOf(list).has(term, list.number % SHARD_SLOTS)
  }

  /** Runs one step. Returns false if there was none. */
  step(): boolean {
    const [first] = this.#work
    if (first === undefined) return false
    const [list, steps] = first
    this.#steps = (this.#steps + 1) % TURN_STEPS
    const { done } = steps.next()
    if (done || this.#steps === 0) this.#work.delete(list)
    if (!done) this.#work.set(list, steps)
    return true
  }

  /** Sets what each list adds to its documents. */
  score(plan: Plan): void {
    if (this.size === 0) return
    const { meaning, skills } = plan
    if (meaning !== undefined) this.#vectors.compareWith(meaning)
    this.#addTerms(termsOf(plan))
    for (const list of this.#byHash.values()) {
      list.words = drain(list)
      list.skills = 0
      list.similarity = 0
      if (meaning === undefined || !list.isSearched) continue
      let nearest = 0
      for (const number of list.vectors) nearest = Math.max(nearest, this.#vectors.similarity(number))
      list.similarity = listSimilarity(nearest, list.shown.length)
    }
    if (skills.length === 0) return
    this.#addTerms(skills)
    for (const list of this.#byHash.values()) list.skills = drain(list)
  }

  /** Returns the tools that fit the text best, best first. Independent of their order in the list, as the hash is. */
  matched(list: IndexedList, plan: Plan): readonly MatchedTool[] {
    if (!list.isSearched || plan.words === undefined) return []
    const table = this.#tableOf(list)
    for (const { term, weight } of termsOf(plan)) {
      const payload = table.payload(term, list.number % SHARD_SLOTS)
      if (payload !== undefined) list.addTerm(term, payload, weight)
    }
    const { meaning, similarEnough } = plan
    if (meaning !== undefined) this.#vectors.compareWith(meaning)
    const by = { words: list.bestSum(), distance: 0, unlike: 0, alike: EQUAL }
    const scores = list.shown.map((_, i) => {
      const sum = list.sums[i] as number
      const similarity = meaning === undefined ? 0 : this.#vectors.similarity(list.vectors[i] as number)
      return sum > 0 || similarity >= similarEnough ? relevance(sum, similarity, by) : 0
    })
    list.clearSums()
    const least = Math.max(1, SIMILAR_SCORE * Math.max(...scores))
    return list.shown
      .flatMap((tool, i) => ((scores[i] as number) < least ? [] : { tool, score: scores[i] as number }))
      .sort((a, b) => b.score - a.score || compareTools(a.tool, b.tool))
      .slice(0, MATCHED_MAX)
      .map(({ tool }) => tool)
  }

  #addTerms(terms: readonly WeightedTerm[]): void {
    for (const [i, table] of this.#tables.entries()) {
      for (const { term, weight } of terms) {
        const postings = table.postings(term)
        if (postings === undefined) continue
        for (let at = 0; at < postings.length; at += 1) {
          const posting = postings[at] as number
          const list = this.#byNumber[i * SHARD_SLOTS + slotOf(posting)]
          if (list?.isSearched) list.addTerm(term, payloadOf(posting), weight)
        }
      }
    }
  }

  #tableOf({ number }: IndexedList): TermTable {
    const at = Math.floor(number / SHARD_SLOTS)
    while (this.#tables.length <= at) this.#tables.push(new TermTable(this.#vocabulary))
    return this.#tables[at] as TermTable
  }

  *#read(list: IndexedList, source: ToolList): Generator<void> {
    const tools = toolsIn(source)
    for (const tool of tools) {
      yield
      list.shown.push(shownOf(tool))
      if (this.#wordVectors !== undefined)
        list.vectors.push(this.#vectors.add(this.#wordVectors.embed(meaningOf(tool))))
    }
    list.inverted = yield* readTerms(tools)
    const table = this.#tableOf(list)
    for (const term of list.inverted.terms) {
      table.set(table.numberOf(term), list.number % SHARD_SLOTS, list.posted % POSITIONS)
      if (++list.posted % STEP_TERMS === 0) yield
    }
    list.sums = new Uint32Array(tools.length)
    list.isSearched = true
  }

  /** Also removes a list that was read in part. */
  *#remove(list: IndexedList): Generator<void> {
    const table = this.#tableOf(list)
    for (const number of list.vectors) this.#vectors.remove(number)
    while (list.posted > 0) {
      table.delete(list.inverted.terms[--list.posted] as string, list.number % SHARD_SLOTS)
      if (list.posted % STEP_TERMS === 0) yield
    }
    this.#byNumber[list.number] = undefined
    this.#free.push(list.number)
  }
}

/** A text of stop words matches only a tool of exactly this name. */
const termsOf = ({ words, fields, name }: Plan): readonly WeightedTerm[] => {
  if (words === undefined) return []
  return fields === ALL_FIELDS ? [...words, name] : [name]
}

/** Returns the score of the words that were added to a list, and resets its sums. */
const drain = (list: IndexedList): number => {
  if (list.wholeSum === 0) return 0
  const words = listWords(list.wholeSum, list.bestSum(), list.shown.length)
  list.clearSums()
  return words
}

const compareTools = (a: MatchedTool, b: MatchedTool): number =>
  compareText(a.name, b.name) || compareText(a.description ?? '', b.description ?? '')
