import { WideMap } from '@rollcall/utils'

const PARTS = 512
const CAPACITY_MIN = 1024

/** Puts words of equal first letter and length into one part, which is all that a search for similar words reads. */
const partOf = (first: number, length: number): number => (first * 41 + length) % PARTS

/** The set of a word's letters, as bits. Letters that differ by 32 share a bit. */
export const lettersOf = (word: string): number => {
  let letters = 0
  for (let i = 0; i < word.length; i += 1) letters |= 1 << (word.charCodeAt(i) & 31)
  return letters
}

/** The words of all shards, each with the number of documents that hold it. */
export class Vocabulary {
  readonly #numbers = new WideMap<string, number>((word) => partOf(word.charCodeAt(0), word.length), PARTS)
  readonly #free: number[] = []
  /** Documents by number of the word. */
  #counts = new Uint32Array(CAPACITY_MIN)
  /** Sets of letters by number of the word. */
  #letters = new Int32Array(CAPACITY_MIN)
  #end = 0

  /** Returns the number of the word, by which `add` counts documents. */
  enter(word: string): number {
    const known = this.#numbers.get(word)
    if (known !== undefined) return known
    const number = this.#free.pop() ?? this.#end
    if (number === this.#end) this.#end += 1
    this.#numbers.set(word, number)
    if (number >= this.#counts.length) this.#grow()
    this.#letters[number] = lettersOf(word)
    return number
  }

  add(number: number, documents: number): void {
    this.#counts[number] = (this.#counts[number] as number) + documents
  }

  /** Removes one document from the word, and the word with its last document. */
  leave(word: string): void {
    const number = this.#numbers.get(word)
    if (number === undefined) return
    const left = (this.#counts[number] as number) - 1
    this.#counts[number] = left
    if (left > 0) return
    this.#numbers.delete(word)
    this.#free.push(number)
  }

  /** Returns the number of documents that hold the word. */
  count(word: string): number {
    const number = this.#numbers.get(word)
    return number === undefined ? 0 : (this.#counts[number] as number)
  }

  /** Returns an upper bound for the number of words that `eachWord` visits. */
  countSimilar(like: string, length: number): number {
    return this.#numbers.part(partOf(like.charCodeAt(0), length)).size
  }

  /**
   * Calls `take` with each word of this length that begins as `like` does, and with its number of documents. Omits words for whose set
   * of letters `mayMatch` returns false. This spares most words a look at their text, which is seldom in the cache of the processor.
   */
  eachWord(
    like: string,
    length: number,
    mayMatch: (letters: number) => boolean,
    take: (word: string, count: number) => void,
  ): void {
    const first = like.charCodeAt(0)
    this.#numbers.part(partOf(first, length)).forEach((number, word) => {
      if (!mayMatch(this.#letters[number] as number)) return
      if (word.length === length && word.charCodeAt(0) === first) take(word, this.#counts[number] as number)
    })
  }

  #grow(): void {
    const [counts, letters] = [new Uint32Array(2 * this.#counts.length), new Int32Array(2 * this.#letters.length)]
    counts.set(this.#counts)
    letters.set(this.#letters)
    this.#counts = counts
    this.#letters = letters
  }
}
