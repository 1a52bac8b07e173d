import type { FilterBits } from '@rollcall/protocol'
import library from '#bloom-filters'
import { hashing } from './hashing.ts'

const LibraryFilter = library.default

/** Capacity relative to the expected terms. Leaves room for terms added before the next rebuild. */
const HEAD_ROOM = 1.25
const CAPACITY_MIN = 1024

/** Set of terms with false positives but no false negatives (F2; Bloom 1970). Terms cannot be removed, so filters are rebuilt. */
export class BloomFilter {
  readonly #filter: InstanceType<typeof LibraryFilter>
  /** Maximum terms for the false positive rate. */
  readonly capacity: number
  #size = 0

  /** `falsePositiveRate`: above 0 and below 1. */
  constructor(expectedTerms: number, falsePositiveRate: number) {
    if (!(falsePositiveRate > 0 && falsePositiveRate < 1)) {
      throw new RangeError(`the false positive rate must lie between 0 and 1, but is ${falsePositiveRate}`)
    }
    this.capacity = Math.max(CAPACITY_MIN, Math.ceil(expectedTerms * HEAD_ROOM))
    this.#filter = LibraryFilter.create(this.capacity, falsePositiveRate)
    this.#filter._hashing = hashing
  }

  /** Number of distinct terms, without those that were false positives when added. */
  get size(): number {
    return this.#size
  }

  add(term: string): void {
    // `has` and `add` of the library would each hash the term, which takes most of a rebuild.
    const { bitCount, hashCount, bytes } = this.bits
    // Without a branch in the loop, the processor fetches all bytes at once.
    let unset = 0
    for (const position of hashing.getIndexes(term, bitCount, hashCount)) {
      const before = bytes[position >>> 3] as number
      const bit = 1 << (position & 7)
      unset |= bit & ~before
      bytes[position >>> 3] = before | bit
    }
    if (unset !== 0) this.#size += 1
  }

  /** Returns false if the term was not added. True may be a false positive. */
  mayContain(term: string): boolean {
    return this.#filter.has(term)
  }

  /** The bits, not a copy. They change with the next `add`. */
  get bits(): FilterBits {
    const { _size: bitCount, _nbHashes: hashCount, _filter } = this.#filter
    return { bitCount, hashCount, bytes: _filter.array }
  }

  /** Expected share of set bits, about 0.5 at capacity. */
  get fillRatio(): number {
    const { _size: bits, _nbHashes: hashes } = this.#filter
    return 1 - Math.exp((-hashes * this.#size) / bits)
  }
}

/** Returns `mayContain` of the filter with these bits. It sees later changes of the bytes. */
export const readerOf = ({ bitCount, hashCount, bytes }: FilterBits): ((term: string) => boolean) => {
  const filter = new LibraryFilter(1, hashCount)
  filter._size = bitCount
  filter._filter.array = bytes
  filter._hashing = hashing
  return (term) => filter.has(term)
}
