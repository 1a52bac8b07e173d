import { type Kernel, newKernel } from '../kernel.ts'
import { DIMENSIONS } from '../meaning/word-vectors.ts'
import { SHARD_SLOTS } from '../storage/posting-lists.ts'
import { type OnTerm, TermTable } from '../storage/term-table.ts'
import { impactOfPayload, packPayload, toolTerm } from '../text/terms.ts'
import type { WeightedTerm } from './plan.ts'

/** The kernel asks for a set of fields. Impacts of tools already include theirs. */
const ANY_FIELD = 1

interface Part {
  readonly kernel: Kernel
  readonly terms: TermTable
  /** Slots below this one may be in use. */
  end: number
}

/** Postings and vectors of all tools by number, and their scores in the latest search. Numbers are reused. */
export class ToolColumns {
  readonly #parts: Part[] = []
  readonly #free: number[] = []
  #end = 0
  /** Scores by number. */
  sums = new Uint32Array()
  similarities = new Int32Array()

  readonly #onTerm: OnTerm

  constructor(onTerm: OnTerm) {
    this.#onTerm = (term) => onTerm(toolTerm(term))
  }

  *terms(): Generator<string> {
    for (const { terms } of this.#parts) for (const term of terms.keys()) yield toolTerm(term)
  }

  get termCount(): number {
    return this.#parts.reduce((count, { terms }) => count + terms.size, 0)
  }

  /** Count of the numbers in use. */
  get size(): number {
    return this.#end - this.#free.length
  }

  /** Returns how many of them have the term. */
  count(term: string): number {
    return this.#parts.reduce((count, { terms }) => count + (terms.postings(term)?.length ?? 0), 0)
  }

  /** Returns an unused number. */
  add(vector?: Int8Array): number {
    const number = this.#free.pop() ?? this.#end++
    if (number === this.#parts.length * SHARD_SLOTS)
      this.#parts.push({
        kernel: newKernel(SHARD_SLOTS, DIMENSIONS),
        terms: new TermTable(undefined, this.#onTerm),
        end: 0,
      })
    const part = this.#partOf(number)
    const slot = number % SHARD_SLOTS
    part.end = Math.max(part.end, slot + 1)
    if (vector !== undefined) part.kernel.vectors.set(vector, slot * DIMENSIONS)
    return number
  }

  /** Its terms must have been deleted. */
  remove(number: number): void {
    this.#free.push(number)
  }

  set(term: string, number: number, impact: number): void {
    const { terms } = this.#partOf(number)
    terms.set(terms.numberOf(term), number % SHARD_SLOTS, packPayload(impact, ANY_FIELD))
  }

  has(term: string, number: number): boolean {
    return this.#partOf(number).terms.has(term, number % SHARD_SLOTS)
  }

  impact(term: string, number: number): number {
    return impactOfPayload(this.#partOf(number).terms.payload(term, number % SHARD_SLOTS))
  }

  delete(term: string, number: number): void {
    this.#partOf(number).terms.delete(term, number % SHARD_SLOTS)
  }

  /** Computes `sums`, and `similarities` if there is a vector. */
  score(words: readonly WeightedTerm[], meaning?: Int8Array): void {
    if (this.sums.length < this.#end) {
      this.sums = new Uint32Array(2 * this.#end)
      this.similarities = new Int32Array(2 * this.#end)
    }
    for (const [i, { kernel, terms, end }] of this.#parts.entries()) {
      kernel.run.clearSums(end)
      for (const { term, weight } of words) {
        const postings = terms.postings(term)
        if (postings === undefined) continue
        kernel.postings.set(postings)
        kernel.run.addWord(postings.length, weight, ANY_FIELD)
      }
      this.sums.set(kernel.sums.subarray(0, end), i * SHARD_SLOTS)
      if (meaning === undefined) continue
      kernel.queryVector.set(meaning)
      // No distance is measured here, so all are 0, and the similarities are in the order of the slots.
      kernel.run.compareWithin(end, 0)
      this.similarities.set(kernel.similarities.subarray(0, end), i * SHARD_SLOTS)
    }
  }

  #partOf(number: number): Part {
    return this.#parts[Math.floor(number / SHARD_SLOTS)] as Part
  }
}
