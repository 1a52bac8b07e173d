// Types for the used part of bloom-filters 3. The types of the package itself reference those of Node, which this pure package
// must not see. `imports` in package.json gives this file to the compiler and one file of the package to the runtime:
// its other filters would load 150 more.

interface Hashing {
  /** Returns the positions of the bits of `element`. */
  getIndexes(element: string, bitCount: number, hashCount: number, seed?: number): number[]
}

declare class BloomFilter {
  constructor(bitCount: number, hashCount: number)
  /** Returns the optimal size and number of hashes for `wordCount` words at `rate` false positives. */
  static create(wordCount: number, rate: number): BloomFilter
  _size: number
  _nbHashes: number
  _hashing: Hashing
  /** Eight bits per byte, lowest first. */
  _filter: { array: Uint8Array }
  add(element: string): void
  has(element: string): boolean
}

declare const library: { default: typeof BloomFilter }
// CommonJS whose exports Node's lexer cannot name: only the default import works from a module.
export default library
export type { BloomFilter, Hashing }
