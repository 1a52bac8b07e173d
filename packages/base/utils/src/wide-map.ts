const PARTS = 256

/** FNV-1a. Reads all characters, because names share prefixes and host names share suffixes. */
const hashOf = (key: string): number => {
  let hash = 0x811c9dc5 | 0
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193)
  // The upper bits are mixed best.
  return hash >>> 16
}

/**
 * Map of many strings, split into parts. A single Map blocks the event loop when it grows: 84 ms at 262,144 keys. Here only one
 * part grows at a time. Keys that an attacker chose for one part make it as slow as a single Map, but no slower.
 *
 * Unlike a Map, it does not iterate in the order of insertion, and an iteration may miss keys that are added meanwhile.
 */
export class WideMap<Key extends string | number, Value> {
  readonly #parts: readonly Map<Key, Value>[]
  readonly #partOf: (key: Key) => number
  #size = 0

  /** `parts` is a power of two. The lower bits of `partOf(key)` select the part of a key. */
  constructor(partOf: (key: Key) => number = (key) => hashOf(String(key)), parts: number = PARTS) {
    this.#parts = Array.from({ length: parts }, () => new Map<Key, Value>())
    this.#partOf = partOf
  }

  get size(): number {
    return this.#size
  }

  get(key: Key): Value | undefined {
    return this.part(this.#partOf(key)).get(key)
  }

  has(key: Key): boolean {
    return this.part(this.#partOf(key)).has(key)
  }

  set(key: Key, value: Value): void {
    const part = this.part(this.#partOf(key))
    this.#size -= part.size
    part.set(key, value)
    this.#size += part.size
  }

  /** Returns true if the key was present. */
  delete(key: Key): boolean {
    const wasPresent = this.part(this.#partOf(key)).delete(key)
    if (wasPresent) this.#size -= 1
    return wasPresent
  }

  // An iterator for each empty part would be most of the work in a small map.
  *[Symbol.iterator](): Generator<readonly [Key, Value]> {
    for (const part of this.#parts) if (part.size > 0) yield* part
  }

  *keys(): Generator<Key> {
    for (const part of this.#parts) if (part.size > 0) yield* part.keys()
  }

  *values(): Generator<Value> {
    for (const part of this.#parts) if (part.size > 0) yield* part.values()
  }

  /** Returns the part with all keys for which `partOf` returns this number. It may contain others. */
  part(number: number): Map<Key, Value> {
    return this.#parts[number & (this.#parts.length - 1)] as Map<Key, Value>
  }
}
