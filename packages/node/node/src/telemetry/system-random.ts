import { randomBytes, randomFillSync } from 'node:crypto'
import type { Random } from '@rollcall/core'

const POOL_BYTES = 4096
/** Larger requests would use up the pool. */
const POOLED_MAX = 64

/** Implements the random port. `next` is only for jitter and choices, so it uses the fast generator. */
export class SystemRandom implements Random {
  /** Random bytes in stock: each request needs some, and a call of the generator costs as much for 4 KB as for 20 bytes. */
  readonly #pool = Buffer.alloc(POOL_BYTES)
  #end = POOL_BYTES

  next(): number {
    return Math.random()
  }

  bytes(length: number): Uint8Array {
    if (length > POOLED_MAX) return new Uint8Array(randomBytes(length))
    if (this.#end + length > POOL_BYTES) {
      randomFillSync(this.#pool)
      this.#end = 0
    }
    this.#end += length
    return new Uint8Array(this.#pool.subarray(this.#end - length, this.#end))
  }
}
