/**
 * Hashes words for bloom-filters with xxhash-wasm. The JavaScript hash of bloom-filters takes seconds for half a million words.
 *
 * `Hashing` is the documented extension point for another hash. bloom-filters calls `serialize` with two seeds for each word and
 * derives positions by enhanced double hashing (Dillinger, Manolios 2004). The default seed has more than 32 bits and is cut here.
 */
import xxhash from 'xxhash-wasm'
import library from '#bloom-filters'

const { h32 } = await xxhash()

class XxHashing extends library.Hashing {
  override serialize(word: string, seed = 0): number {
    return h32(word, seed >>> 0)
  }

  /** The formula of the library, without its slow `Math.pow`. */
  override doubleHashing(n: number, first: number, second: number, bitCount: number): number {
    return (first + n * second + (n * n * n - n) / 6) % bitCount
  }
}

export const hashing = new XxHashing()
