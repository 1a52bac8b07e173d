/** Applies the limits of a watcher's file to JSON, TOML and HCL, before a parser spends memory on them. */

import { UsageError } from '@rollcall/terminal'
import { EXCESS, FILE_LIMITS, TextError } from '@rollcall/watcher/file'

/** Their parsers take seconds for each MiB. The largest HCL has room for 10,000 services. */
export const MIB_MAX = { TOML: 1, HCL: 4 }

/** @throws UsageError */
export const checkSize = (text: string, file: string, syntax: keyof typeof MIB_MAX): void => {
  const max = MIB_MAX[syntax]
  if (text.length > max * 2 ** 20) throw new UsageError(`${file} is larger than ${max} MiB, the limit for ${syntax}`)
}

/** Returns the end of the text in double quotes that starts here. Without a closing quote, that is the end of the line. */
export const endOfString = (text: string, start: number): number => {
  let at = start + 1
  while (at < text.length && text[at] !== '"' && text[at] !== '\n') at += text[at] === '\\' ? 2 : 1
  return at + 1
}

/** Counts brackets and separators outside of double quotes. @throws UsageError with line and column. */
export const checkBounds = (text: string, file: string): void => {
  const mark = /["[\]{},:]/g
  /** Keys and values of each open list or mapping. */
  const open: number[] = []
  let [values, collections] = [0, 0]
  const refusal = (excess: string): UsageError =>
    new UsageError(new TextError(mark.lastIndex - 1, excess).locatedIn(text, file))
  while (mark.test(text)) {
    const char = text[mark.lastIndex - 1]
    if (char === '"') mark.lastIndex = endOfString(text, mark.lastIndex - 1)
    else if (char === ']' || char === '}') open.pop()
    else if (++values > FILE_LIMITS.valuesMax) throw refusal(EXCESS.valuesMax)
    else if (char === '[' || char === '{') {
      if (open.push(1) > FILE_LIMITS.depthMax) throw refusal(EXCESS.depthMax)
      if (++collections > FILE_LIMITS.collectionsMax) throw refusal(EXCESS.collectionsMax)
    } else if (open.length > 0) {
      const children = (open.pop() ?? 0) + 1
      if (children > FILE_LIMITS.childrenMax) throw refusal(EXCESS.childrenMax)
      open.push(children)
    }
  }
}
