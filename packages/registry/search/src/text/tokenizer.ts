/**
 * Splits text into words. A word is a run of letters and digits (with combining marks) after case folding: `GPT-4` is `gpt` and
 * `4`, `get_weather` is `get` and `weather`. Accents of European scripts are removed.
 *
 * `InvoiceParser` is `invoice` and `parser`, in documents also `invoiceparser`.
 *
 * Chinese, Japanese, Thai, Lao, Khmer and Burmese have no spaces. Their text becomes overlapping pairs of characters. Documents
 * also contain the single characters, for queries of one character.
 *
 * Rejected: Intl.Segmenter. Its dictionaries differ between ICU versions, so nodes could index a record differently.
 */
import { foldText } from '@rollcall/protocol'
import { LABEL_CHARS_MAX, TOKEN_CODE_POINTS_MAX, VALUE_CHARS_MAX } from '../limits.ts'

/** A run of letters and digits. */
const WORD = /[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu
export const NOT_ASCII = /[^\0-\x7f]/
// Soft hyphens and zero-width characters would make equal words differ.
const IGNORABLE = /\p{Default_Ignorable_Code_Point}/gu
const UNSPACED = /[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Thai}\p{scx=Lao}\p{scx=Khmer}\p{scx=Myanmar}]/u
/** A letter or digit with the marks that stand on it. */
const CLUSTER = /[\p{L}\p{N}]\p{M}*/gu

/**
 * Normalizes text for comparison: compatibility characters, lower case, no invisible characters. Close to NFKC_Casefold (Unicode
 * Standard, section 3.13), which JavaScript lacks.
 */
export const fold = (text: string): string =>
  NOT_ASCII.test(text)
    ? text.replace(IGNORABLE, '').normalize('NFKC').toLowerCase().normalize('NFKC').replaceAll('ς', 'σ')
    : text.toLowerCase()

/** Combining Diacritical Marks. Those of other scripts are parts of their letters. */
const ACCENTS = /[\u0300-\u036f]/g
const LETTERS: Readonly<Record<string, string>> = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ı: 'i' }

/** Folded text without accents. */
const foldWords = (text: string): string => {
  const folded = fold(text)
  if (!NOT_ASCII.test(folded)) return folded
  return folded
    .normalize('NFD')
    .replace(ACCENTS, '')
    .normalize('NFC')
    .replace(/[ßæœøłđı]/g, (letter) => LETTERS[letter] ?? letter)
}

/**
 * Between the words of `InvoiceParser` and `PDFReader`. Each position looks back over few marks, because a text can
 * consist of thousands.
 */
const HUMP = /(?<=\p{Ll}\p{M}{0,4})(?=\p{Lu})|(?<=\p{Lu}\p{M}{0,4})(?=\p{Lu}\p{M}*\p{Ll})/u
const MAY_HAVE_HUMP = /[^\0-\x7f]|[a-z][A-Z]|[A-Z][A-Z][a-z]/

/** Characters into which NFKC expands one character at most, such as U+FDFA. */
const EXPANSION_MAX = 18

/** Converts compatibility characters. Cuts what is more than twice as long as the text, because each word costs time. */
const withoutCompatibility = (text: string): string => text.normalize('NFKC').slice(0, 2 * text.length + EXPANSION_MAX)

/** Puts spaces between the words of camel case; with `withWhole`, the joined word stands behind them. */
export const splitCamelCase = (text: string, withWhole: boolean): string => {
  if (!MAY_HAVE_HUMP.test(text)) return text
  return withoutCompatibility(text.replace(IGNORABLE, '')).replace(WORD, (word) => {
    if (!MAY_HAVE_HUMP.test(word)) return word
    const parts = word.split(HUMP)
    return parts.length > 1 && withWhole ? `${parts.join(' ')} ${word}` : parts.join(' ')
  })
}

/** Calls `take` with the words of a document's text, in order, repeats included. */
export const eachDocumentToken = (text: string, take: (word: string) => void): void => eachToken(text, true, take)

/** Returns the words of a query in order, repeats included. Documents with the same text contain all of them. */
export const queryTokens = (text: string): string[] => {
  const words: string[] = []
  eachToken(text, false, (word) => words.push(word))
  return words
}

/** Normalizes a tag, category or handle, which are compared as a whole. */
export const foldLabel = (label: string): string => foldText(label.slice(0, LABEL_CHARS_MAX))

const eachToken = (text: string, withSingles: boolean, take: (word: string) => void): void => {
  const folded = foldWords(splitCamelCase(text.slice(0, VALUE_CHARS_MAX), withSingles))
  if (!NOT_ASCII.test(folded)) {
    eachAsciiWord(folded, take)
    return
  }
  for (const word of folded.match(WORD) ?? []) {
    if (!UNSPACED.test(word)) take(cut(word))
    else for (const run of scriptRuns(word)) eachOfRun(run, withSingles, take)
  }
}

/** Yields the matches of `[a-z0-9]+` without the allocations of a regular expression. */
const eachAsciiWord = (text: string, take: (word: string) => void): void => {
  let start = 0
  for (let at = 0; at < text.length; at += 1) {
    if (isAsciiWord(text.charCodeAt(at))) continue
    if (at > start) take(text.slice(start, Math.min(at, start + TOKEN_CODE_POINTS_MAX)))
    start = at + 1
  }
  if (text.length > start) take(text.slice(start, start + TOKEN_CODE_POINTS_MAX))
}

/** Returns true for the code of a lower-case letter or a digit. */
export const isAsciiWord = (code: number): boolean => (code >= 0x61 && code <= 0x7a) || (code >= 0x30 && code <= 0x39)

interface Run {
  readonly unspaced: boolean
  readonly clusters: string[]
}

/** Splits a word where a script without spaces begins or ends: `AI天気` is `AI` and `天気`. */
const scriptRuns = (word: string): Run[] => {
  const runs: Run[] = []
  for (const cluster of word.match(CLUSTER) ?? []) {
    const unspaced = UNSPACED.test(String.fromCodePoint(cluster.codePointAt(0) ?? 0))
    const last = runs.at(-1)
    if (last?.unspaced === unspaced) last.clusters.push(cluster)
    else runs.push({ unspaced, clusters: [cluster] })
  }
  return runs
}

const eachOfRun = ({ unspaced, clusters }: Run, withSingles: boolean, take: (word: string) => void): void => {
  if (!unspaced) {
    take(cut(clusters.join('')))
    return
  }
  if (withSingles || clusters.length === 1) for (const cluster of clusters) take(cut(cluster))
  for (let i = 1; i < clusters.length; i += 1) take(cut(`${clusters[i - 1]}${clusters[i]}`))
}

const cut = (token: string): string =>
  token.length <= TOKEN_CODE_POINTS_MAX ? token : [...token].slice(0, TOKEN_CODE_POINTS_MAX).join('')
