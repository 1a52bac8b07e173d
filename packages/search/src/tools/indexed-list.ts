import { IMPACT_BITS, IMPACT_MASK, type ListTerms, type MatchedTool } from './reading.ts'

/** A posting has the lower 16 bits of the position of its term in the list. */
export const POSITIONS = 65_536

const NO_TERMS: ListTerms = { terms: [], starts: new Uint32Array(), entries: new Uint32Array() }

/** One list of tools, shared by all documents that have it. */
export class IndexedList {
  readonly hash: string
  readonly number: number
  /** Number of documents. */
  users = 0
  /** True from the end of its reading until its last document leaves. */
  isSearched = false
  inverted: ListTerms = NO_TERMS
  /** Number of terms that have their posting. */
  posted = 0
  readonly shown: MatchedTool[] = []
  /** Numbers in `ToolVectors`, by tool. */
  readonly vectors: number[] = []

  /** Sums of the matched words by tool, and of the whole list; 0 between searches. */
  sums: Uint32Array = NO_TERMS.entries
  wholeSum = 0

  /** What the list adds to its documents in the current search. */
  words = 0
  skills = 0
  similarity = 0

  constructor(hash: string, number: number) {
    this.hash = hash
    this.number = number
  }

  /** Adds a term to the sums. `payload`: that of its posting. */
  addTerm(term: string, payload: number, weight: number): void {
    const { terms, starts, entries } = this.inverted
    let position = payload
    while (position + POSITIONS < terms.length && terms[position] !== term) position += POSITIONS
    const start = starts[position] as number
    const end = starts[position + 1] as number
    const { sums } = this
    this.wholeSum += weight * (entries[start] as number)
    for (let at = start + 1; at < end; at += 1) {
      const entry = entries[at] as number
      sums[entry >>> IMPACT_BITS] = (sums[entry >>> IMPACT_BITS] as number) + weight * (entry & IMPACT_MASK)
    }
  }

  bestSum(): number {
    let best = 0
    for (let tool = 0; tool < this.sums.length; tool += 1) best = Math.max(best, this.sums[tool] as number)
    return best
  }

  clearSums(): void {
    this.sums.fill(0)
    this.wholeSum = 0
  }
}
