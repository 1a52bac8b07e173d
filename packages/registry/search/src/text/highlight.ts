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

/** Serves all hits of one answer, which share its budgets. */
export class Highlighter {
  readonly #terms: ReadonlySet<string>
  /** Stems keep the first letter, so a word that begins otherwise needs no tokenizer. */
  readonly #initials = new Set<number>()
  #otherCharsLeft = OTHER_CHARS_MAX
  #longCharsLeft = LONG_CHARS_MAX

  /** `terms`: the terms that the words of the query stand for. */
  constructor(terms: ReadonlySet<string>) {
    this.#terms = terms
    for (const term of terms) this.#initials.add(term.charCodeAt(0))
  }

  matchedWords(document: SearchDocument): readonly string[] {
    const matched: string[] = []
    if (this.#terms.size === 0) return matched
    const summary = document.summary.slice(0, this.#longCharsLeft > 0 ? VALUE_CHARS_MAX : BEGINNING_CHARS)
    this.#longCharsLeft -= Math.max(0, summary.length - BEGINNING_CHARS)
    this.#read(document.name, matched)
    for (const tag of document.tags.slice(0, TAGS_MAX)) this.#read(tag.slice(0, LABEL_CHARS_MAX), matched)
    this.#read(summary, matched)
    return matched
  }

  #read(text: string, matched: string[]): void {
    if (!NOT_ASCII.test(text)) this.#readAscii(text, matched)
    else if (this.#otherCharsLeft > 0) this.#otherCharsLeft -= this.#readAny(text, matched)
  }

  /** Without a regular expression, which would allocate every word. */
  #readAscii(text: string, matched: string[]): void {
    for (let start = 0; start < text.length; start += 1) {
      let end = start
      let hasCapital = false
      let mayMatch = false
      for (; end < text.length; end += 1) {
        const code = text.charCodeAt(end)
        if (isAsciiWord(code)) continue
        if (!isCapital(code)) break
        if (end === start) continue
        // A capital inside can begin a word of camel case.
        hasCapital = true
        mayMatch ||= this.#isInitial(code)
      }
      if (end > start && (mayMatch || this.#isInitial(text.charCodeAt(start)))) {
        if (hasCapital) this.#readAny(text.slice(start, end), matched)
        else this.#take(text.slice(start, end), matched)
      }
      start = end
    }
  }

  /** Returns the number of characters compared. */
  #readAny(text: string, matched: string[]): number {
    const written = splitCamelCase(text, true)
    for (const word of written.match(WRITTEN_WORD) ?? []) {
      const first = word.charCodeAt(0)
      if (first > 0x7f || this.#isInitial(first)) this.#take(word, matched)
    }
    return written.length
  }

  #isInitial(code: number): boolean {
    return this.#initials.has(code | LOWER_CASE)
  }

  #take(word: string, matched: string[]): void {
    if (matched.length === MATCHED_MAX || matched.includes(word)) return
    if (tokensOf(word).some((token) => this.#terms.has(stem(token)))) matched.push(word)
  }
}

const isCapital = (code: number): boolean => code >= 0x41 && code <= 0x5a
