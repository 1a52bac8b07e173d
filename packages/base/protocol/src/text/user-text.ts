/** Cuts, compares and prints text that people wrote. */
import leven from 'leven'

const ASCII = /^[ -~]*$/
/** JSON can express half a character, and then strict parsers reject the whole document. */
const LONE_SURROGATES = /\p{Cs}/gu
const IGNORABLE = /\p{Default_Ignorable_Code_Point}/gu
let segmenter: Intl.Segmenter | undefined

/**
 * Returns at most `max` code points. It cuts only between characters as people see them, so emoji and accents stay
 * whole. The result depends on the version of Unicode: use it for display, not for replicated state.
 */
export const cutText = (text: string, max: number): string => cutWhole(text, max).replace(LONE_SURROGATES, '\uFFFD')

const cutWhole = (text: string, max: number): string => {
  if (text.length <= max) return text
  let end = 0
  for (let count = 0; count < max && end < text.length; count++) end += (text.codePointAt(end) ?? 0) > 0xffff ? 2 : 1
  if (end === text.length || end === 0 || ASCII.test(text.slice(end - 1, end + 1))) return text.slice(0, end)
  segmenter ??= new Intl.Segmenter('en')
  // A single character longer than the limit is cut between its code points.
  return text.slice(0, segmenter.segment(text.slice(0, end + 2)).containing(end)?.index || end)
}

/**
 * Returns the form in which names, tags, categories and handles compare: trimmed, without case and invisible
 * characters, in NFKC. It is a key, not a text to show.
 */
export const foldText = (text: string): string => {
  if (ASCII.test(text)) return text.trim().toLowerCase()
  const lower = text.replace(IGNORABLE, '').normalize('NFKD').trim().toLowerCase()
  // The way through uppercase joins ß with ss, as Unicode's case folding does.
  return lower.toUpperCase().toLowerCase().replaceAll('ς', 'σ').normalize('NFC')
}

/** Control characters, line separators and characters that change the text direction. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/** Replaces each character that could control a terminal or reorder a line, by default with U+FFFD. */
export const maskControls = (text: string, mask: (char: string) => string = () => '\uFFFD'): string =>
  text.replace(CONTROLS, mask)

/** Returns a value for a message: in quotes, cut to `max` characters, with control characters escaped. */
export const quoteText = (text: string, max = 80): string => {
  const cut = cutText(text, max)
  return maskControls(
    JSON.stringify(cut === text ? text : `${cut}…`),
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** Returns the name that `text` most likely misspells, or undefined if none is close. */
export const nearestName = (text: string, names: Iterable<string>): string | undefined => {
  const wanted = text.toLowerCase()
  let nearest: string | undefined
  let editsMax = Math.max(wanted.length < 4 ? 1 : 2, Math.floor(wanted.length / 4))
  for (const name of names) {
    if (Math.abs(name.length - wanted.length) > editsMax) continue
    const edits = leven(wanted, name.toLowerCase())
    if (edits > editsMax) continue
    nearest = name
    editsMax = edits - 1
  }
  return nearest
}
