import { WideMap } from '@rollcall/utils'
import type { Vocabulary } from '../text/vocabulary.ts'
import { PostingLists, slotOf } from './posting-lists.ts'
import { PART_TERMS, type SavedTerms } from './saved.ts'

const PARTS = 1024
const COLON = 58

/** Distributes terms by their last characters. */
const partOfTerm = (term: string): number =>
  (term.charCodeAt(term.length - 2) * 37) ^ (term.charCodeAt(term.length - 1) + 7 * term.length)

export const isWord = (term: string): boolean => term.charCodeAt(1) !== COLON

/** Receives each id and term when it enters the index. May receive it again. */
export type OnTerm = (term: string) => void

/** Terms of one shard, each with a number and its postings. Numbers of terms without documents are reused. */
export class TermTable {
  readonly #numbers = new WideMap<string, number>(partOfTerm, PARTS)
  readonly #free: number[] = []
  readonly #lists = new PostingLists()
  readonly #vocabulary: Vocabulary | undefined
  readonly #onTerm: OnTerm | undefined
  /** Numbers in the vocabulary, by number here; -1 for terms that are not words. */
  readonly #words: number[] = []
  #end = 0

  /** `vocabulary`: receives the words of this shard. */
  constructor(vocabulary?: Vocabulary, onTerm?: OnTerm) {
    this.#onTerm = onTerm
    this.#vocabulary = vocabulary
  }

  /** Returns the number of the term. A new term gets one and must then be set for a slot. */
  numberOf(term: string): number {
    const known = this.#numbers.get(term)
    if (known !== undefined) return known
    const number = this.#free.pop() ?? this.#end
    if (number === this.#end) this.#end += 1
    this.#numbers.set(term, number)
    this.#onTerm?.(term)
    this.#words[number] = this.#vocabulary !== undefined && isWord(term) ? this.#vocabulary.enter(term) : -1
    return number
  }

  /** By the term's number. */
  set(number: number, slot: number, payload: number): void {
    const before = this.#lists.length(number)
    this.#lists.set(number, slot, payload)
    this.#countWord(number, this.#lists.length(number) - before)
  }

  delete(term: string, slot: number): void {
    const number = this.#numbers.get(term)
    if (number === undefined) return
    const before = this.#lists.length(number)
    this.#lists.delete(number, slot)
    const left = this.#lists.length(number)
    if (left < before && isWord(term)) this.#vocabulary?.leave(term)
    if (left > 0) return
    this.#numbers.delete(term)
    this.#free.push(number)
  }

  get size(): number {
    return this.#numbers.size
  }

  keys(): Iterable<string> {
    return this.#numbers.keys()
  }

  /** Yields the terms with their postings, which are valid until the next change. */
  *entries(): Generator<readonly [string, Uint32Array]> {
    for (const [term, number] of this.#numbers) yield [term, this.#lists.postings(number)]
  }

  *save(shard: number): Generator<SavedTerms> {
    let terms: string[] = []
    let lists: Uint32Array[] = []
    const part = (): SavedTerms => {
      const lengths = Uint32Array.from(lists, ({ length }) => length)
      const postings = new Uint32Array(lengths.reduce((sum, length) => sum + length, 0))
      let end = 0
      for (const list of lists) {
        postings.set(list, end)
        end += list.length
      }
      return { kind: 'terms', shard, terms, lengths, postings }
    }
    for (const [term, postings] of this.entries()) {
      terms.push(term)
      lists.push(postings)
      if (terms.length < PART_TERMS) continue
      yield part()
      terms = []
      lists = []
    }
    if (terms.length > 0) yield part()
  }

  /** Adds saved terms. Omits postings of empty slots, whose `flags` are 0. */
  restore({ terms, lengths, postings }: SavedTerms, flags: Uint8Array): void {
    let start = 0
    for (const [i, term] of terms.entries()) {
      const end = start + (lengths[i] as number)
      const saved = postings.subarray(start, end)
      start = end
      const used = ofUsedSlots(saved, flags)
      if (used.length === 0) continue
      const number = this.numberOf(term)
      this.#lists.fill(number, used)
      this.#countWord(number, used.length)
    }
  }

  /** Returns the postings in the order of their slots. Valid until the next change. */
  postings(term: string): Uint32Array | undefined {
    const number = this.#numbers.get(term)
    return number === undefined ? undefined : this.#lists.postings(number)
  }

  /** Returns true if the document in the slot contains the term. */
  has(term: string, slot: number): boolean {
    const number = this.#numbers.get(term)
    return number !== undefined && this.#lists.has(number, slot)
  }

  /** Returns the payload of the term in the slot, or 0. */
  payload(term: string, slot: number): number {
    const number = this.#numbers.get(term)
    return number === undefined ? 0 : (this.#lists.payload(number, slot) ?? 0)
  }

  #countWord(number: number, documents: number): void {
    const word = this.#words[number] as number
    if (word >= 0) this.#vocabulary?.add(word, documents)
  }
}

/** Most lists are unchanged and need no copy. A plain loop, because a start checks tens of millions of postings. */
const ofUsedSlots = (postings: Uint32Array, flags: Uint8Array): Uint32Array => {
  for (let i = 0; i < postings.length; i += 1) {
    if (flags[slotOf(postings[i] as number)] === 0) return postings.filter((posting) => flags[slotOf(posting)] !== 0)
  }
  return postings
}
