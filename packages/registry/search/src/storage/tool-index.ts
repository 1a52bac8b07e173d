/**
 * Index of the tools of all documents. Equal lists are read, stored and scored once. Lists are read and removed in steps, which the
 * caller runs.
 */
import { compareText, type ToolList, toolsByName } from '@rollcall/protocol'
import { EQUAL, type WordVectors } from '../meaning/word-vectors.ts'
import { relevance } from '../ranking/relevance.ts'
import { listImpact, listSimilarity, listWords } from '../ranking/tools.ts'
import { isWord, type OnTerm } from '../storage/term-table.ts'
import { ALL_FIELDS } from '../text/fields.ts'
import type { Vocabulary } from '../text/vocabulary.ts'
import type { Plan, WeightedTerm } from './plan.ts'
import { ToolColumns } from './tool-columns.ts'
import {
  IMPACT_BITS,
  IMPACT_MASK,
  type ListTerms,
  type MatchedTool,
  readTerms,
  STEP_TERMS,
  shownOf,
  vectorOf,
} from './tool-reading.ts'

/** Tools that one hit names. */
const MATCHED_MAX = 3
/** Part of the score of the best tool that further ones need. */
const SIMILAR_SCORE = 0.7
/** Steps after which the next list has its turn, so that short lists do not wait for long ones. */
const TURN_STEPS = 256

/** One list of tools, shared by all documents that have it. */
export class IndexedList {
  readonly hash: string
  /** Numbers in the columns: of the list as one text, and of each tool in the order of `toolsByName`. */
  readonly whole: number
  readonly numbers: number[] = []
  readonly shown: MatchedTool[] = []
  /** Number of documents. */
  users = 0
  /** True from the end of its reading until its last document leaves. */
  isSearched = false
  inverted: ListTerms | undefined
  /** Number of terms that have their postings. */
  posted = 0

  /** What the list adds to its documents in the current search. */
  words = 0
  skills = 0
  similarity = 0

  constructor(hash: string, whole: number) {
    this.hash = hash
    this.whole = whole
  }
}

export class ToolIndex {
  readonly #vocabulary: Vocabulary
  readonly #wordVectors: WordVectors | undefined
  readonly #lists = new Map<string, IndexedList>()
  readonly columns: ToolColumns
  /** The plan whose scores the columns have. */
  #scored: Plan | undefined
  readonly #work = new Map<IndexedList, Iterator<void>>()
  readonly #unread = new Set<IndexedList>()
  #steps = 0

  /** `vocabulary`: counts each list as one document. */
  constructor(vocabulary: Vocabulary, wordVectors: WordVectors | undefined, onTerm: OnTerm) {
    this.columns = new ToolColumns(onTerm)
    this.#vocabulary = vocabulary
    this.#wordVectors = wordVectors
  }

  /** Number of different lists. */
  get size(): number {
    return this.#lists.size
  }

  /** True while the tools of some document are not searched yet. */
  get hasUnread(): boolean {
    return this.#unread.size > 0
  }

  /** Adds a document to the users of a list. */
  take(tools: ToolList): IndexedList {
    let list = this.#lists.get(tools.hash)
    if (list === undefined) {
      list = new IndexedList(tools.hash, this.columns.add())
      this.#lists.set(list.hash, list)
      this.#unread.add(list)
      this.#work.set(list, this.#read(list, tools))
    }
    list.users += 1
    return list
  }

  release(list: IndexedList): void {
    list.users -= 1
    if (list.users > 0) return
    list.isSearched = false
    this.#lists.delete(list.hash)
    this.#unread.delete(list)
    this.#work.set(list, this.#remove(list))
  }

  holds(list: IndexedList, term: string): boolean {
    return list.isSearched && this.columns.has(term, list.whole)
  }

  /** Runs one step. Returns false if there was none. */
  step(): boolean {
    const [first] = this.#work
    if (first === undefined) return false
    const [list, steps] = first
    this.#scored = undefined
    this.#steps = (this.#steps + 1) % TURN_STEPS
    const { done } = steps.next()
    if (done || this.#steps === 0) this.#work.delete(list)
    if (!done) this.#work.set(list, steps)
    return true
  }

  /** Sets what each list adds to its documents. */
  score(plan: Plan): void {
    if (this.size === 0) return
    const hasSkills = plan.skills.length > 0
    if (hasSkills) {
      this.columns.score(plan.skills)
      for (const list of this.#lists.values()) list.skills = this.#wordsOf(list)
    }
    this.scoreTools(plan)
    for (const list of this.#lists.values()) {
      if (!hasSkills) list.skills = 0
      list.words = this.#wordsOf(list)
      list.similarity = plan.meaning === undefined ? 0 : this.#similarityOf(list)
    }
  }

  /** Returns the tools that fit the text best, best first. Independent of their order in the list, as the hash is. */
  matched(list: IndexedList, plan: Plan): readonly MatchedTool[] {
    if (!list.isSearched || plan.words === undefined) return []
    if (this.#scored !== plan) this.scoreTools(plan)
    const by = { words: this.#bestSum(list), distance: 0, unlike: 0, alike: EQUAL }
    const scores = list.numbers.map((number) => {
      const sum = this.columns.sums[number] as number
      const similarity = plan.meaning === undefined ? 0 : (this.columns.similarities[number] as number)
      return sum > 0 || similarity >= plan.similarEnough ? relevance(sum, similarity, by) : 0
    })
    const least = Math.max(1, SIMILAR_SCORE * Math.max(...scores))
    const best: { readonly tool: MatchedTool; readonly score: number }[] = []
    scores.forEach((score, i) => {
      if (score < (best[MATCHED_MAX - 1]?.score ?? least)) return
      best.push({ tool: list.shown[i] as MatchedTool, score })
      best.sort((a, b) => b.score - a.score || compareTools(a.tool, b.tool)).splice(MATCHED_MAX)
    })
    return best.map(({ tool }) => tool)
  }

  /** Returns what a term adds to the score of the list for each unit of its weight. Valid until the next search. */
  impactsIn(list: IndexedList): (term: string) => number {
    const { columns } = this
    const sum = this.#bestSum(list)
    const best = list.numbers.find((number) => columns.sums[number] === sum)
    if (!list.isSearched || best === undefined) return () => 0
    return (term) => listImpact(columns.impact(term, list.whole), columns.impact(term, best), list.numbers.length)
  }

  /** Sets the scores in the columns. */
  scoreTools(plan: Plan): void {
    this.columns.score(termsOf(plan), plan.meaning)
    this.#scored = plan
  }

  #wordsOf(list: IndexedList): number {
    const whole = list.isSearched ? (this.columns.sums[list.whole] as number) : 0
    return whole === 0 ? 0 : listWords(whole, this.#bestSum(list), list.numbers.length)
  }

  #bestSum({ numbers }: IndexedList): number {
    const { sums } = this.columns
    let best = 0
    for (let i = 0; i < numbers.length; i += 1) best = Math.max(best, sums[numbers[i] as number] as number)
    return best
  }

  #similarityOf({ isSearched, numbers }: IndexedList): number {
    if (!isSearched) return 0
    const { similarities } = this.columns
    let nearest = 0
    for (let i = 0; i < numbers.length; i += 1)
      nearest = Math.max(nearest, similarities[numbers[i] as number] as number)
    return listSimilarity(nearest, numbers.length)
  }

  *#read(list: IndexedList, source: ToolList): Generator<void> {
    const tools = toolsByName(source)
    for (const tool of tools) {
      yield
      list.shown.push(shownOf(tool))
      list.numbers.push(this.columns.add(this.#wordVectors && vectorOf(tool, this.#wordVectors)))
    }
    const inverted = yield* readTerms(tools)
    list.inverted = inverted
    let work = 0
    for (const term of inverted.terms) {
      work += eachPosting(list, list.posted++, (number, impact) => this.columns.set(term, number, impact))
      if (isWord(term)) this.#vocabulary.add(this.#vocabulary.enter(term), 1)
      if (work < STEP_TERMS) continue
      work = 0
      yield
    }
    list.isSearched = true
    this.#unread.delete(list)
  }

  /** Also removes a list that was read in part. */
  *#remove(list: IndexedList): Generator<void> {
    let work = 0
    while (list.posted > 0) {
      const term = list.inverted?.terms[--list.posted] as string
      work += eachPosting(list, list.posted, (number) => this.columns.delete(term, number))
      if (isWord(term)) this.#vocabulary.leave(term)
      if (work < STEP_TERMS) continue
      work = 0
      yield
    }
    // Backwards, so that the next list gets ascending numbers, which postings take fastest.
    for (const number of [list.whole, ...list.numbers].reverse()) this.columns.remove(number)
  }
}

/** Calls `take` with the postings of the term at this position of a list. Returns their number. */
const eachPosting = (list: IndexedList, position: number, take: (number: number, impact: number) => void): number => {
  const { starts, entries } = list.inverted as ListTerms
  const [start, end] = [starts[position] as number, starts[position + 1] as number]
  take(list.whole, entries[start] as number)
  for (let at = start + 1; at < end; at += 1) {
    const entry = entries[at] as number
    take(list.numbers[entry >>> IMPACT_BITS] as number, entry & IMPACT_MASK)
  }
  return end - start
}

/** A text of stop words matches only a tool of exactly this name. */
const termsOf = ({ words, fields, name }: Plan): readonly WeightedTerm[] => {
  if (words === undefined) return []
  return fields === ALL_FIELDS ? [...words, name] : [name]
}

const compareTools = (a: MatchedTool, b: MatchedTool): number =>
  compareText(a.name, b.name) || compareText(a.description ?? '', b.description ?? '')
