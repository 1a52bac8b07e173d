/**
 * Vectors of texts, made from a table of word pieces: the scaled sum over the pieces, normalized. Texts that mean the same
 * have a large dot product though they share no word. Needs no model and gives the same numbers on every node.
 */
import { newPieceAdder, type PieceAdder } from '../kernel.ts'
import { stem } from '../text/stem.ts'
import { splitCamelCase } from '../text/tokenizer.ts'
import { readTable } from './table.ts'

export const DIMENSIONS = 128
/** Dot product of two equal vectors; their numbers are eight-bit integers. */
export const EQUAL = 65_536
const UNIT = 256
const INT8_MAX = 127

/** Pieces that are added at once. */
const PIECES_MAX = 1024
const WORD_CHARS_MAX = 40
const SPLIT_MAX = 32_768

const ASCII_WORD = /[a-z0-9]+/g
const MARKS = /\p{Mn}/gu
/** The table splits text as BERT does, by characters where Han is written. */
const WORD = /\p{Script=Han}|(?:(?!\p{Script=Han})[\p{L}\p{N}])+/gu

export class WordVectors {
  readonly #pieces: ReadonlyMap<string, number>
  readonly #adder: PieceAdder
  readonly #total = new Float64Array(DIMENSIONS)
  /** Characters of the longest piece. */
  readonly #longest: number
  /** Pieces of recent words: an index reads each word many times. */
  readonly #split = new Map<string, readonly number[]>()

  /** Throws RangeError if the bytes are not a table. */
  constructor(bytes: Uint8Array) {
    const { pieces, numbers } = readTable(bytes, DIMENSIONS)
    this.#pieces = new Map(pieces.map((piece, i) => [piece, i]))
    this.#adder = newPieceAdder(numbers, DIMENSIONS, PIECES_MAX)
    this.#longest = pieces.reduce((longest, piece) => Math.max(longest, piece.length), 0)
  }

  /**
   * Returns true if the table contains the word or its stem. The pieces of an inflected word such as `grilling` keep the meaning of
   * the stem.
   */
  knows(word: string): boolean {
    return this.#pieces.has(word) || this.#pieces.has(stem(word))
  }

  /** The vector of the texts together. Zero if they have no word. */
  embed(texts: Iterable<string>): Int8Array {
    const { pieces, add, sum } = this.#adder
    const total = this.#total.fill(0)
    let count = 0
    const flush = (): void => {
      add(count)
      for (let i = 0; i < DIMENSIONS; i += 1) total[i] = (total[i] as number) + (sum[i] as number)
      count = 0
    }
    for (const text of texts) {
      for (const word of wordsOf(text)) {
        const more = this.#piecesOf(word)
        if (count + more.length > PIECES_MAX) flush()
        for (const piece of more) {
          pieces[count] = piece
          count += 1
        }
      }
    }
    flush()
    return unitVector(total)
  }

  #piecesOf(whole: string): readonly number[] {
    const word = whole.slice(0, WORD_CHARS_MAX)
    const known = this.#split.get(word)
    if (known !== undefined) return known
    if (this.#split.size === SPLIT_MAX) this.#split.clear()
    // A copy has no room for more pieces, which would take most of the memory.
    const pieces = this.#cut(word).slice()
    this.#split.set(word, pieces)
    return pieces
  }

  /** The longest known pieces from the left on. */
  #cut(word: string): readonly number[] {
    const pieces: number[] = []
    for (let start = 0; start < word.length;) {
      let end = Math.min(word.length, start + this.#longest)
      let piece = this.#piece(word, start, end)
      while (piece === undefined && end > start + 1) {
        end -= 1
        piece = this.#piece(word, start, end)
      }
      if (piece !== undefined) pieces.push(piece)
      start = end
    }
    return pieces
  }

  #piece(word: string, start: number, end: number): number | undefined {
    return this.#pieces.get(start === 0 ? word.slice(0, end) : `##${word.slice(start, end)}`)
  }
}

export const unitVector = (total: Float64Array): Int8Array => {
  let squares = 0
  for (const value of total) squares += value * value
  const factor = squares === 0 ? 0 : UNIT / Math.sqrt(squares)
  const vector = new Int8Array(DIMENSIONS)
  for (let i = 0; i < DIMENSIONS; i += 1) {
    vector[i] = Math.max(-INT8_MAX, Math.min(INT8_MAX, Math.round((total[i] as number) * factor)))
  }
  return vector
}

const wordsOf = (text: string): readonly string[] => {
  const folded = splitCamelCase(text, false).toLowerCase()
  if (!/[^\0-\x7f]/.test(folded)) return folded.match(ASCII_WORD) ?? []
  return folded.normalize('NFD').replace(MARKS, '').match(WORD) ?? []
}
