/** Locates errors in JSON. The messages of `JSON.parse` often lack the position, and they quote text that may be a key. */

import { LIMITS } from '../errors/limits.ts'
import { damageAt } from '../text/text-damage.ts'

type Expected = 'value' | 'name' | 'colon' | 'comma'

const SPACE = /[ \t\r\n]*/y
const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y
const ESCAPE = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y

/**
 * Returns where and why a text is not JSON, as in `line 3, column 12: a comma before } is not allowed`, or undefined if
 * it is JSON. The result quotes nothing of the text.
 */
export const jsonProblem = (text: string): string | undefined => {
  const closers: string[] = []
  let expected: Expected = 'value'
  let previous = -1
  for (let at = endOf(SPACE, text, 0); ; at = endOf(SPACE, text, at)) {
    const char = text[at]
    const closer = closers.at(-1)
    const start = at
    if (expected === 'comma' && closer === undefined)
      return char === undefined ? undefined : located(text, at, hintFor(text, at) ?? 'more text follows the value')
    if (char === undefined) return located(text, at, previous < 0 ? 'the text is empty' : 'the text ends too early')
    if (char === closer && text[previous] === ',')
      return located(text, previous, `a comma before ${char} is not allowed`)
    if (char === closer && (expected === 'comma' || text[previous] === '{' || text[previous] === '[')) {
      closers.pop()
      expected = 'comma'
      at++
    } else if ((expected === 'comma' && char === ',') || (expected === 'colon' && char === ':')) {
      expected = char === ',' && closer === '}' ? 'name' : 'value'
      at++
    } else if (char === '"' && (expected === 'value' || expected === 'name')) {
      at = stringEnd(text, at + 1)
      if (text[at] !== '"')
        return located(text, at, text[at] === '\\' ? 'a backslash must be written as \\\\' : 'the string is not closed')
      expected = expected === 'name' ? 'colon' : 'comma'
      at++
    } else if (expected === 'value' && (char === '{' || char === '[')) {
      closers.push(char === '{' ? '}' : ']')
      expected = char === '{' ? 'name' : 'value'
      at++
    } else {
      if (expected === 'value') at = endOf(SCALAR, text, at)
      const wanted = {
        value: 'a value',
        name: 'a name in double quotes',
        colon: 'a colon',
        comma: `a comma or ${closer}`,
      }
      if (at === start) return located(text, at, hintFor(text, at) ?? `expected ${wanted[expected]}`)
      expected = 'comma'
    }
    previous = start
  }
}

/** Returns why `parseJsonObject` rejected a text. */
export const jsonObjectProblem = (text: string, depthMax: number = LIMITS.jsonDepthMax): string =>
  jsonProblem(text) ??
  (text.trimStart().startsWith('{') ? `more than ${depthMax} levels of nesting` : 'expected a JSON object')

const endOf = (pattern: RegExp, text: string, at: number): number => {
  pattern.lastIndex = at
  return pattern.test(text) ? pattern.lastIndex : at
}

/** Returns the position of the closing quote, or of the first character that a string cannot have. */
const stringEnd = (text: string, from: number): number => {
  let at = from
  while (text[at] !== '"' && text.charCodeAt(at) >= 32) {
    const next = text[at] === '\\' ? endOf(ESCAPE, text, at) : at + 1
    if (next === at) break
    at = next
  }
  return at
}

const hintFor = (text: string, at: number): string | undefined => {
  const char = text.charAt(at)
  const damage = damageAt(text, at)
  if (damage !== undefined) return `this is ${damage}`
  if (char === '/' || char === '#') return 'JSON has no comments'
  if ("'‘’“”".includes(char)) return 'JSON needs straight double quotes'
  return char === '\uFEFF' ? 'a byte order mark is not allowed' : undefined
}

const located = (text: string, at: number, what: string): string => {
  let line = 1
  let lineStart = 0
  for (let end = text.indexOf('\n'); end >= 0 && end < at; end = text.indexOf('\n', lineStart)) {
    line++
    lineStart = end + 1
  }
  return `line ${line}, column ${at - lineStart + 1}: ${what}`
}
