/**
 * Combines the words and the meaning of a document into one score. Both are relative to the best document of the query, the
 * yardstick. Cursors carry the yardstick of the first page, so that other documents do not change the order of later pages.
 */
import { DIMENSIONS, EQUAL } from '../meaning/word-vectors.ts'
import { STANDING_MAX } from './standing.ts'

export interface Yardstick {
  /** Greatest sum of words. */
  readonly words: number
  /** Documents whose signs differ in more places are not compared by meaning. */
  readonly distance: number
  /** Similarity that counts nothing. */
  readonly unlike: number
  /** Similarity that counts fully. */
  readonly alike: number
}

/** For searches that compare nothing. */
export const NO_YARDSTICK: Yardstick = { words: 0, distance: 0, unlike: 0, alike: 0 }

/** Minimum number of documents that are compared by meaning. */
export const COMPARED = 400
/** Rank among these from which on similarity counts nothing. */
const UNLIKE_RANK = 300
/** Similarity from which a document is found without sharing a word. */
export const SIMILAR: number = Math.round(0.3 * EQUAL)
/** The same for a text without a word that the table knows, such as a name. Its pieces have little meaning. */
export const SIMILAR_BY_PARTS: number = Math.round(0.45 * EQUAL)
/** Minimum similarity that counts fully. Otherwise the nearest document would, however unlike it is. */
export const ALIKE_MIN: number = 0.5 * EQUAL

export const WORDS_SCORE: number = 2 ** 20
/** Less than the words, so that an exact name or tag stands first. */
const MEANING_SCORE = 0.8 * WORDS_SCORE
/** Largest score, before the standing counts. */
export const RELEVANCE_MAX: number = WORDS_SCORE + MEANING_SCORE

/** The answer of a sample is seldom further from that of all documents. */
const STEPS_FROM_GUESS = [0, -1, -2, 1, 2]

/**
 * Returns the smallest distance within which at least `COMPARED` documents lie, or else the largest. `countWithin` counts them, which
 * takes a tenth of a search among a million documents, so it tries the `guess` and its neighbors first.
 */
export const distanceOf = (countWithin: (distance: number) => number, guess: number): number => {
  let [low, high] = [0, DIMENSIONS]
  const narrow = (distance: number): void => {
    if (countWithin(distance) >= COMPARED) high = distance
    else low = distance + 1
  }
  for (const step of STEPS_FROM_GUESS) if (guess + step >= low && guess + step < high) narrow(guess + step)
  while (low < high) narrow((low + high) >>> 1)
  return low
}

/** `similarities`: those of the documents compared, in any order. */
export const similarityScale = (
  similarities: readonly Int32Array[],
): { readonly unlike: number; readonly alike: number } => {
  const all = new Int32Array(similarities.reduce((length, part) => length + part.length, 0))
  let [end, alike] = [0, ALIKE_MIN]
  for (const part of similarities) {
    all.set(part, end)
    end += part.length
  }
  for (const similarity of all) alike = Math.max(alike, similarity)
  const unlike = all.length === 0 ? 0 : select(all, Math.max(0, all.length - 1 - UNLIKE_RANK))
  return { unlike: Math.max(0, Math.min(unlike, SIMILAR - 1)), alike }
}

/** Returns the number that a sort would put at `rank`, and reorders the others (Hoare 1961). */
const select = (numbers: Int32Array, rank: number): number => {
  let [first, last] = [0, numbers.length - 1]
  while (first < last) {
    const pivot = numbers[rank] as number
    let [low, high] = [first, last]
    while (low <= high) {
      while ((numbers[low] as number) < pivot) low += 1
      while ((numbers[high] as number) > pivot) high -= 1
      if (low > high) break
      const lower = numbers[high] as number
      numbers[high--] = numbers[low] as number
      numbers[low++] = lower
    }
    if (high < rank) first = low
    if (rank < low) last = high
  }
  return numbers[rank] as number
}

/** The score of a match before its standing counts, a whole number above 0. */
export const relevance = (words: number, similarity: number, by: Yardstick): number => {
  const ofWords = words === 0 ? 0 : Math.min(1, words / by.words)
  const ofMeaning = Math.min(1, Math.max(0, similarity - by.unlike) / (by.alike - by.unlike))
  return Math.max(1, Math.round(WORDS_SCORE * ofWords + MEANING_SCORE * ofMeaning))
}

/**
 * Returns the product of words and standing below which the score of a document that is not similar is less than `floor`. Most
 * matches of a common word are below it, which spares them the formula.
 */
export const leastWords = (floor: number, by: Yardstick): number => ((floor - STANDING_MAX) / WORDS_SCORE) * by.words
