/** Shortens a description, which is often Markdown, to one plain sentence. */
import { cutText } from './user-text.ts'

/** Bounds the work for a text of any length. */
const READ_CHARS_MAX = 4_096
const HIDDEN = /<!--[\s\S]*?(?:-->|$)|^[ \t]*(```|~~~)[\s\S]*?(?:\1|(?![\s\S]))/gm
const HEADING = /^#{1,6}(?:\s|$)|^\*\*[^*]*[^*.!?]\*\*:?$|^<h\d>/
const RULE = /^[-=*_]{3,}$/
const ITEM = /^(?:[-*+•]|\d{1,2}[.)])\s+/
/** Sections of docstrings, and rows of tables. */
const SECTION = /^(?:Args|Arguments|Parameters|Returns|Examples?):|^[:@]param|^\|/
const END = /(?<!\b(?:e\.g|i\.e|vs|approx|incl|Inc|[A-Z]\.[A-Z]))[.!?](?= (?!\p{Ll}+ )|$)|[。！？]/u
const WORD = /[\p{L}\p{N}]/u

/** Returns at most `charsMax` characters. A heading counts only if there is nothing else. Empty for a text without words. */
export const firstSentence = (text: string, charsMax: number): string => {
  const visible = cutText(text, READ_CHARS_MAX).replace(HIDDEN, '')
  const lines = visible.split(/\r\n?|\n/).map((line) => line.replace(/^[\s>]+/, '').trimEnd())
  const paragraph = firstParagraph(lines) || (lines.map(plain).find((line) => WORD.test(line)) ?? '')
  const end = END.exec(paragraph)
  return shortened(end === null ? paragraph.replace(/:$/, '') : paragraph.slice(0, end.index + 1), charsMax)
}

const firstParagraph = (lines: readonly string[]): string => {
  const taken: string[] = []
  for (const [at, line] of lines.entries()) {
    const isUnderlined = RULE.test(lines[at + 1] ?? '') && !line.endsWith('.')
    const isProse = !isUnderlined && !HEADING.test(line) && !SECTION.test(line) && WORD.test(plain(line))
    if (taken.length > 0 && (!isProse || ITEM.test(line))) break
    if (isProse) taken.push(line)
  }
  return plain(taken.join(' '))
}

/** Keeps the marks in `list_invoices`, `*.ts` and `<path>`. */
const plain = (text: string): string =>
  text
    .replace(/^#{1,6}\s/, '')
    .replace(ITEM, '')
    .replace(/!\[[^[\]]*\]\([^()]*\)/g, '')
    .replace(/\[([^[\]]*)\]\([^()]*\)/g, '$1')
    .replace(/^<[\w-]+>|<\/[\w-]+>|<(?:[abip]|em|strong|code|div|span|img)(?: [^<>]*)?>/g, '')
    .replace(/(?<![\w*`/])(\*{1,3}|_{1,2}|~~)([\p{L}\p{N}`][^*~]{0,200}?)(?<! )\1(?![\w*])/gu, '$2')
    .replaceAll('`', '')
    .replace(/(?:[\s\p{Cc}\p{Bidi_Control}]|<br ?\/?>)+/gu, ' ')
    .trim()

const shortened = (text: string, charsMax: number): string => {
  if (cutText(text, charsMax) === text) return text
  const start = cutText(text, charsMax - 1)
  const space = text.lastIndexOf(' ', start.length)
  return `${(space > start.length / 2 ? start.slice(0, space) : start).replace(/[,;:]$/, '')}…`
}
