const CHUNK_MAX = 512

/** Set of items in the order of their keys, stored in chunks. An insert moves one chunk instead of half of all items. */
export class Ordered<T> {
  readonly #keyOf: (item: T) => string
  readonly #chunks: T[][] = []
  #size = 0

  constructor(keyOf: (item: T) => string = String) {
    this.#keyOf = keyOf
  }

  get size(): number {
    return this.#size
  }

  /** Adds an item, whose key must not be in the set yet. */
  add(item: T): void {
    const key = this.#keyOf(item)
    const at = Math.min(this.#chunkOf(key), this.#chunks.length - 1)
    const chunk = this.#chunks[at]
    this.#size++
    if (chunk === undefined) {
      this.#chunks.push([item])
      return
    }
    chunk.splice(this.#placeIn(chunk, key), 0, item)
    if (chunk.length > CHUNK_MAX) this.#chunks.splice(at + 1, 0, chunk.splice(CHUNK_MAX / 2))
  }

  has(key: string): boolean {
    const chunk = this.#chunks[this.#chunkOf(key)] ?? []
    return this.#keyAt(chunk, this.#placeIn(chunk, key)) === key
  }

  delete(key: string): void {
    const at = this.#chunkOf(key)
    const chunk = this.#chunks[at]
    if (chunk === undefined) return
    const place = this.#placeIn(chunk, key)
    if (this.#keyAt(chunk, place) !== key) return
    chunk.splice(place, 1)
    this.#size--
    if (chunk.length === 0) this.#chunks.splice(at, 1)
  }

  /** Returns the number of keys less than `text`. */
  countBefore(text: string): number {
    const at = this.#chunkOf(text)
    const before = this.#chunks.slice(0, at).reduce((sum, { length }) => sum + length, 0)
    return before + this.#placeIn(this.#chunks[at] ?? [], text)
  }

  /** Returns the items at positions `start` (inclusive) to `end` (exclusive). */
  slice(start: number, end: number): T[] {
    const found: T[] = []
    let first = 0
    for (const chunk of this.#chunks) {
      if (first >= end) break
      if (first + chunk.length > start) found.push(...chunk.slice(Math.max(0, start - first), end - first))
      first += chunk.length
    }
    return found
  }

  #keyAt(chunk: readonly T[] | undefined, place: number): string | undefined {
    const item = chunk?.at(place)
    return item === undefined ? undefined : this.#keyOf(item)
  }

  #placeIn(chunk: readonly T[], text: string): number {
    return lowerBound(text, chunk.length, (i) => this.#keyAt(chunk, i))
  }

  /** Returns the index of the first chunk whose last key is not less than `text`. */
  #chunkOf(text: string): number {
    return lowerBound(text, this.#chunks.length, (i) => this.#keyAt(this.#chunks[i], -1))
  }
}

/** Returns the index of the first of `length` ascending texts that is not less than `text`. */
const lowerBound = (text: string, length: number, at: (index: number) => string | undefined): number => {
  let [low, high] = [0, length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((at(middle) ?? '') < text) low = middle + 1
    else high = middle
  }
  return low
}
