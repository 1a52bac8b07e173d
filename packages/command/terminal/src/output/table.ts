/** Formats text tables with aligned columns. */
import { COLOR_START } from './safe-text.ts'

const ASCII = /^[ -~]*$/
const WIDE =
  /^[\p{sc=Han}\p{sc=Hangul}\u3000-\u30ff\uff01-\uff60\p{Emoji_Presentation}]|\p{Extended_Pictographic}\uFE0F/u
let segmenter: Intl.Segmenter | undefined

/** Returns the characters as people see them, each with the number of its columns on a terminal. */
const cellsOf = (text: string): readonly (readonly [char: string, width: number])[] => {
  segmenter ??= new Intl.Segmenter('en')
  return Array.from(segmenter.segment(text), ({ segment }) => [segment, WIDE.test(segment) ? 2 : 1])
}

/** Color codes have no width on the screen. */
const widthOf = (text: string): number => {
  const [first = '', ...colored] = text.split(COLOR_START)
  const plain = first + colored.map((part) => part.slice(part.indexOf('m') + 1)).join('')
  return ASCII.test(plain) ? plain.length : cellsOf(plain).reduce((sum, [, width]) => sum + width, 0)
}

/** Cuts a line without colors to at most `columns`, between two characters. */
export const fitted = (line: string, columns: number): string => {
  if (widthOf(line) <= columns) return line
  let used = 1
  const kept = cellsOf(line).filter(([, width]) => {
    used += width
    return used <= columns
  })
  return `${kept.map(([char]) => char).join('')}…`
}

const padded = (text: string, width: number): string => text + ' '.repeat(Math.max(0, width - widthOf(text)))

/** Formats a table with a heading. Lines have no trailing spaces. */
export const table = (heading: readonly string[], rows: readonly (readonly string[])[]): readonly string[] => {
  const all = [heading, ...rows]
  const widths = heading.map((_, column) => Math.max(...all.map((row) => widthOf(row[column] ?? ''))))
  return all.map((row) =>
    row
      .map((cell, column) => padded(cell, widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

/** Formats lines of `name  value`. Omits pairs without a value. */
export const facts = (pairs: readonly (readonly [name: string, value: string | undefined])[]): readonly string[] => {
  const known = pairs.filter(([, value]) => value !== undefined && value !== '')
  const width = Math.max(0, ...known.map(([name]) => widthOf(name)))
  return known.map(([name, value = '']) => `${padded(name, width)}  ${value}`)
}
