/**
 * Reads and changes parts of a JSON text, and leaves the rest as it was written. Parsing and writing it again would round
 * 1311768467463790321 to …790300. A reviver could keep the digits, but it makes `JSON.parse` several times slower, and large
 * results pass through here. All functions expect valid JSON, so call `JSON.parse` on the text first.
 */

/** A name, and the JSON text of its value. */
export type Member = readonly [name: string, text: string]

const BACKSLASH = 92

/** Returns the position after the string whose opening quote is at `start`. */
const endOfString = (text: string, start: number): number => {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let slashes = 0
    while (text.charCodeAt(at - slashes - 1) === BACKSLASH) slashes++
    if (slashes % 2 === 0) return at + 1
  }
  return text.length
}

/** Divides an object or a list at its own commas. */
const partsOf = (text: string): readonly string[] => {
  const parts: string[] = []
  let [depth, start] = [0, 0]
  for (let at = 0; at < text.length; at++) {
    const char = text[at]
    if (char === '"') at = endOfString(text, at) - 1
    else if (char === '{' || char === '[') start = depth++ === 0 ? at + 1 : start
    else if (char === '}' || char === ']' ? --depth === 0 : char === ',' && depth === 1) {
      parts.push(text.slice(start, at).trim())
      start = at + 1
    }
  }
  return parts[0] === '' ? [] : parts
}

/** Returns the members of an object in their order, also repeated ones. Any other value has none. */
export const membersIn = (text = ''): readonly Member[] =>
  (text.trimStart().startsWith('{') ? partsOf(text) : []).map((part) => {
    const end = endOfString(part, 0)
    const name = part.slice(1, end - 1)
    return [
      name.includes('\\') ? JSON.parse(part.slice(0, end)) : name,
      part.slice(part.indexOf(':', end) + 1).trimStart(),
    ]
  })

/** Returns the items of a list. Any other value has none. */
export const itemsIn = (text = ''): readonly string[] => (text.trimStart().startsWith('[') ? partsOf(text) : [])

export const objectText = (members: readonly Member[]): string =>
  `{${members.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(',')}}`

/** Returns the text of the value at a path. Of two members with one name the later counts, as in `JSON.parse`. */
export const textAt = (text: string, ...path: readonly string[]): string | undefined =>
  path.reduce<string | undefined>((outer, step) => membersIn(outer).findLast(([name]) => name === step)?.[1], text)

/** Sets the value at a path, and adds the objects that lead to it. An undefined value removes the member. */
export const withTextAt = (text: string, [step, ...rest]: readonly string[], value: string | undefined): string => {
  const members = membersIn(text)
  const last = members.findLast(([name]) => name === step)
  if (step === undefined || (last === undefined && value === undefined)) return text
  const next = rest.length === 0 ? value : withTextAt(last?.[1] ?? '{}', rest, value)
  if (next === undefined) return objectText(members.filter(([name]) => name !== step))
  const kept = members.filter((member) => member === last || member[0] !== step)
  return objectText(last === undefined ? [...kept, [step, next]] : kept.with(kept.indexOf(last), [step, next]))
}

/** Changes the strings of a text, but not the names of its members. `change` also gets the latest of those names. */
export const withStrings = (text: string, change: (value: string, name: string) => string): string => {
  let [changed, done, name] = ['', 0, '']
  for (let start = text.indexOf('"'); start >= 0;) {
    const end = endOfString(text, start)
    const next = text.indexOf('"', end)
    const value: string = JSON.parse(text.slice(start, end))
    if (/^\s*:/.test(text.slice(end, next < 0 ? undefined : next))) name = value
    else if (change(value, name) !== value) {
      changed += text.slice(done, start) + JSON.stringify(change(value, name))
      done = end
    }
    start = next
  }
  return changed + text.slice(done)
}

/** In valid JSON, a line break can only be white space. */
export const asOneLine = (text: string): string => text.replaceAll('\r', ' ').replaceAll('\n', ' ')
