/**
 * Hashes words for bloom-filters with xxhash-wasm. The JavaScript hash of bloom-filters takes seconds for half a million words.
 *
 * `Hashing` is the documented extension point for another hash. The positions are those of the library (X1): two hashes with
 * seeds that follow its default one, and enhanced double hashing (Dillinger, Manolios 2004).
 */
import xxhash from 'xxhash-wasm'
import type { Hashing } from '#bloom-filters'

const { h32 } = await xxhash()

const [FIRST_SEED, SECOND_SEED] = [0x34567891, 0x34567892]

export const hashing: Hashing = {
  /** Adds up the steps between the positions, because the library's remainders of numbers above 32 bits are slow. */
  getIndexes(word: string, bitCount: number, hashCount: number): number[] {
    let position = (h32(word, FIRST_SEED) >>> 0) % (bitCount >>> 0)
    let step = (h32(word, SECOND_SEED) >>> 0) % (bitCount >>> 0)
    const positions = new Array<number>(hashCount)
    for (let i = 0; i < hashCount; i += 1) {
      positions[i] = position
      step += i
      if (step >= bitCount) step %= bitCount
      position += step
      if (position >= bitCount) position -= bitCount
    }
    return positions
  },
}
