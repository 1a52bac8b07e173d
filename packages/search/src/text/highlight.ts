/** Finds the words of a document, as written, that a search matched. */
import type { SearchDocument } from '../document.ts'
import { LABEL_CHARS_MAX, TAGS_MAX, VALUE_CHARS_MAX } from '../limits.ts'
import { stem } from './stem.ts'
import { isAsciiWord, NOT_ASCII, queryTokens, splitCamelCase } from './tokenizer.ts'

/** Words shown of one document. */
const MATCHED_MAX = 16
/**
 * Characters of texts with other scripts that are compared for one answer. They take 50 times as long as ASCII, and one
 * registered character can be 18 after normalization. Beyond this budget, answers omit the matched words of such texts.
 */
const OTHER_CHARS_MAX = 10_000
/** Characters of summaries that are compared for one answer, beyond the beginning of each. */
const LONG_CHARS_MAX = 50_000
const BEGINNING_CHARS = 400
/** Bit that makes an ASCII letter lower case. Digits have it, too. */
const LOWER_CASE = 0x20
/** Short enough to be a whole token, and without capitals inside, which separate tokens. */
const SIMPLE_WORD = /^[A-Za-z]?[a-z0-9]{0,39}$/
const WRITTEN_WORD = /[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu

/** Most words are one token, their lower case. Finding this out takes a quarter of the time of splitting them. */
const tokensOf = (word: string): readonly string[] =>
  SIMPLE_WORD.test(word) ? [word.toLowerCase()] : queryTokens(word)

/** Number of characters that may still be compared. */
export interface CharBudget {
  /** Outside ASCII texts. */
  left: number
  /** Behind the beginnings of summaries. */
  long: number
}

/** All hits of an answer share one budget. */
export const newCharBudget = (): CharBudget => ({ left: OTHER_CHARS_MAX, long: LONG_CHARS_MAX })

/** `terms`: the terms that the words of the query stand for. */
export const matchedWords = (
  document: SearchDocument,
  terms: ReadonlySet<string>,
  budget: CharBudget,
): readonly string[] => {
  const matched = new Set<string>()
  const initials = new Set(Array.from(terms, (term) => term.charCodeAt(0)))
  const tags = document.tags.slice(0, TAGS_MAX).map((tag) => tag.slice(0, LABEL_CHARS_MAX))
  const summary = document.summary.slice(0, budget.long > 0 ? VALUE_CHARS_MAX : BEGINNING_CHARS)
  budget.long -= Math.max(0, summary.length - BEGINNING_CHARS)
  for (const text of [document.name, ...tags, summary]) {
    const isOther = NOT_ASCII.test(text)
    if (isOther && budget.left <= 0) continue
    const written = splitCamelCase(text, true)
    if (isOther) budget.left -= written.length
    eachWrittenWord(written, initials, (word) => {
      if (matched.size === MATCHED_MAX || matched.has(word)) return
      if (tokensOf(word).some((token) => terms.has(stem(token)))) matched.add(word)
    })
  }
  return [...matched]
}

/** Calls `take` with the words that may begin as a term does. This spares most words the tokenizer; stems keep the first letter. */
const eachWrittenWord = (text: string, initials: ReadonlySet<number>, take: (word: string) => void): void => {
  if (NOT_ASCII.test(text)) {
    for (const word of text.match(WRITTEN_WORD) ?? []) {
      const first = word.charCodeAt(0)
      if (first > 0x7f || initials.has(first | LOWER_CASE)) take(word)
    }
    return
  }
  // Without a regular expression, which would allocate every word.
  for (let start = 0; start < text.length; start += 1) {
    let end = start
    while (end < text.length && isWritten(text.charCodeAt(end))) end += 1
    if (end > start && initials.has(text.charCodeAt(start) | LOWER_CASE)) take(text.slice(start, end))
    start = end
  }
}

/** Returns true for the code of an ASCII letter or a digit. */
const isWritten = (code: number): boolean => isAsciiWord(code) || (code >= 0x41 && code <= 0x5a)
