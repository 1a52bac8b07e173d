/** Finds the terms of the index that a word of a query may stand for: its stem, its continuation, its parts, its correction. */
import { QUERY_INEXACT_MAX } from '../limits.ts'
import { COMPARED_CHARS_MAX, mistakesFrom } from './spelling.ts'
import { stem } from './stem.ts'
import { STOP_WORDS } from './stop-words.ts'
import { lettersOf, type Vocabulary } from './vocabulary.ts'

export interface Variant {
  readonly term: string
  /** Part of the word's weight, 0 to 1. */
  readonly share: number
}

/** A word of the index with the number of documents that hold it. */
interface Word {
  readonly term: string
  readonly count: number
}

/** Shorter beginnings match too many words. */
const PREFIX_CHARS_MIN = 3
/** Maximum letters that complete a word. */
const PREFIX_REST_MAX = 10
const PREFIXED_MAX = 8
const PART_CHARS_MIN = 3
const CORRECTIONS_MAX = 3
const INEXACT_SHARE = 0.8
/**
 * Terms with which the words of one query are compared. Words beyond this budget are neither completed nor corrected, so that a
 * long text of unknown words cannot block the node.
 */
const COMPARED_MAX = 40_000

export interface Budget {
  /** Terms with which the words of a query may still be compared. */
  left: number
  /** Words that may still be split or corrected. */
  words: number
}

export const newBudget = (): Budget => ({ left: COMPARED_MAX, words: QUERY_INEXACT_MAX })

interface Options {
  readonly budget: Budget
  /** Returns true for the terms that the first page used. Undefined on the first page, which can use all. */
  readonly wasUsed: ((term: string) => boolean) | undefined
}

/**
 * Returns the stem of the word if the index contains it. Otherwise returns, in this order of preference, completions of the last
 * word, the parts of a compound, or the nearest spellings. A word of the language (`isKnown`) is only completed: `carpet` is
 * neither `car pet` nor a misspelled `carpel`.
 */
export const variantsOf = (
  vocabulary: Vocabulary,
  word: string,
  { isLast, isKnown, ...options }: Options & { readonly isLast: boolean; readonly isKnown: boolean },
): readonly Variant[] => {
  const own = stem(word)
  const isInIndex = (term: string): boolean => vocabulary.count(term) > 0
  if (isInIndex(own) && options.wasUsed?.(own) !== false) return [{ term: own, share: 1 }]
  if (word.length < PREFIX_CHARS_MIN) return []
  const longer = isLast ? continuations(vocabulary, word, options) : []
  if (longer.length > 0) return longer.map((term) => ({ term, share: INEXACT_SHARE }))
  if (isKnown || options.budget.words === 0) return []
  options.budget.words -= 1
  const parts = partsOf(word, options.wasUsed ?? isInIndex)
  if (parts.length > 0) return parts.map((term) => ({ term, share: 1 }))
  return corrections(vocabulary, own, options).map((term) => ({ term, share: INEXACT_SHARE }))
}

const continuations = (vocabulary: Vocabulary, word: string, { budget, wasUsed }: Options): string[] => {
  if (!spend(budget, countSimilar(vocabulary, word, [word.length, word.length + PREFIX_REST_MAX]))) return []
  const longer = new MostFrequent(PREFIXED_MAX)
  const letters = lettersOf(word)
  const holdsAll = (others: number): boolean => (letters & ~others) === 0
  for (let { length } = word; length <= word.length + PREFIX_REST_MAX; length += 1) {
    vocabulary.eachWord(word, length, holdsAll, (term, count) => {
      if (term.startsWith(word) && wasUsed?.(term) !== false) longer.offer(term, count)
    })
  }
  return longer.terms()
}

/**
 * Splits a compound into two words, or at its digits: converters have names such as `text2sql` and `pdf2word`. Compounds contain no
 * stop words: `forcast` is a misspelling, not `for cast`.
 */
const partsOf = (word: string, has: (term: string) => boolean): string[] => {
  const letters = word.split(/\d+/).filter((part) => part.length >= PART_CHARS_MIN)
  const between = letters.length > 1 ? letters.map(stem) : []
  if (between.length > 0 && between.every(has)) return between
  for (let at = PART_CHARS_MIN; at <= word.length - PART_CHARS_MIN; at += 1) {
    const parts = [word.slice(0, at), word.slice(at)]
    if (parts.every((part) => !STOP_WORDS.has(part) && has(stem(part)))) return parts.map(stem)
  }
  return []
}

/** Words with the fewest typing mistakes: one from four letters, two from seven. The first letter must be right. */
const corrections = (vocabulary: Vocabulary, word: string, { budget, wasUsed }: Options): string[] => {
  if (word.length > COMPARED_CHARS_MAX) return []
  const most = word.length >= 7 ? 2 : word.length >= 4 ? 1 : 0
  if (!spend(budget, countSimilar(vocabulary, word, [word.length - most, word.length + most]))) return []
  const letters = lettersOf(word)
  // One mistake changes at most two letters of the set.
  const isNear = (others: number): boolean => sizeOf(letters ^ others) <= 2 * most
  const mistakesIn = mistakesFrom(word)
  const byMistakes = Array.from({ length: most + 1 }, () => new MostFrequent(CORRECTIONS_MAX))
  for (let length = word.length - most; length <= word.length + most; length += 1) {
    vocabulary.eachWord(word, length, isNear, (term, count) => {
      const words = byMistakes[mistakesIn(term)]
      // Last, because it takes longest: a forged cursor can name hundreds of terms.
      if (words !== undefined && wasUsed?.(term) !== false) words.offer(term, count)
    })
  }
  return byMistakes.map((words) => words.terms()).find(({ length }) => length > 0) ?? []
}

/** Returns false if the budget is too small. */
const spend = (budget: Budget, terms: number): boolean => {
  if (terms > budget.left) return false
  budget.left -= terms
  return true
}

/** Returns about how many terms begin like the word and have a length in this range. */
const countSimilar = (vocabulary: Vocabulary, word: string, [shortest, longest]: readonly [number, number]): number => {
  let count = 0
  for (let length = shortest; length <= longest; length += 1) {
    count += vocabulary.countSimilar(word, length)
  }
  return count
}

const sizeOf = (set: number): number => {
  let size = 0
  for (let left = set; left !== 0; left &= left - 1) size += 1
  return size
}

/**
 * Keeps the terms that most documents hold; of equal ones, the first of the alphabet. Anyone can register thousands of words with one
 * beginning, so it neither keeps nor sorts the others.
 */
class MostFrequent {
  readonly #max: number
  readonly #top: Word[] = []

  constructor(max: number) {
    this.#max = max
  }

  offer(term: string, count: number): void {
    const top = this.#top
    let at = top.length
    while (at > 0 && isBefore(term, count, top[at - 1] as Word)) at -= 1
    if (at === this.#max) return
    top.splice(at, 0, { term, count })
    if (top.length > this.#max) top.pop()
  }

  terms(): string[] {
    return this.#top.map(({ term }) => term)
  }
}

const isBefore = (term: string, count: number, other: Word): boolean =>
  count > other.count || (count === other.count && term < other.term)
