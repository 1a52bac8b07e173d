/** Memory that entries share. Clients can remove all but one of them, so it must not exceed the memory reserved for an entry. */
const SLAB_BYTES = 8 * 1024

/**
 * Copies byte arrays for long storage. A buffer of its own costs about 300 bytes beside its content. A slab stays in memory as long
 * as one of its arrays, so arrays of different lifetimes belong in different slabs, and short-lived ones in none.
 */
export class Slabs {
  readonly #size: number
  readonly #Memory: new (
    size: number,
  ) => ArrayBufferLike
  #slab: Uint8Array = new Uint8Array()
  #end = 0

  /** `size`: bytes of a slab. */
  constructor(size: number, Memory: new (size: number) => ArrayBufferLike = ArrayBuffer) {
    this.#size = size
    this.#Memory = Memory
  }

  copy(bytes: Uint8Array): Uint8Array {
    if (bytes.length > this.#size / 4) return new Uint8Array(bytes)
    if (this.#end + bytes.length > this.#slab.length) {
      this.#slab = new Uint8Array(new this.#Memory(this.#size))
      this.#end = 0
    }
    const start = this.#end
    this.#end += bytes.length
    this.#slab.set(bytes, start)
    return this.#slab.subarray(start, this.#end)
  }
}

/** For hashes and for entries that are kept for long, such as tombstones. */
const longLived = new Slabs(SLAB_BYTES)

export const copyToSlab = (bytes: Uint8Array): Uint8Array => longLived.copy(bytes)

/** An object that keeps bytes for long. It stores their position, because a view takes 100 bytes more. */
export class StoredBytes {
  readonly #buffer: ArrayBufferLike
  readonly #start: number
  readonly #length: number

  constructor({ buffer, byteOffset, length }: Uint8Array) {
    this.#buffer = buffer
    this.#start = byteOffset
    this.#length = length
  }

  get bytes(): Uint8Array {
    return new Uint8Array(this.#buffer, this.#start, this.#length)
  }
}
