/**
 * Canonicalizes JSON text without changing its numbers (zynd-wire.md §2). Sorts keys, removes white space and encodes
 * strings as JSON.stringify does.
 *
 * Parsing and serializing the numbers would break signatures: Python writes `1.0` and `1e-07`, JavaScript `1` and
 * `1e-7`.
 */
import { isWellFormedJson, parseJsonObject } from '@rollcall/protocol'

/** Matches each string, and the colon after it if it is a key. */
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"\s*(:)?/g

/**
 * Returns the canonical form of a JSON object, without the top-level members named in `omit`. Returns undefined if the
 * text is not an object, nests too deeply or contains a lone surrogate. Duplicate keys are rejected too, because
 * parsers interpret them differently.
 */
export const canonicalText = (text: string, omit: readonly string[]): string | undefined => {
  const parsed = parseJsonObject(text)
  if (parsed === undefined || !isWellFormedJson(parsed)) return undefined
  let keys = 0
  let top = {}
  // The reviver starts at the leaves, and turns each value into its canonical text.
  JSON.parse(text, (_, value, { source }) => {
    if (Array.isArray(value)) return `[${value.join(',')}]`
    if (source !== undefined) return typeof value === 'string' ? JSON.stringify(value) : source
    keys += Object.keys(value).length
    top = value
    return objectText(value, [])
  })
  const written = text.matchAll(STRING).reduce((count, [, colon]) => count + Number(colon !== undefined), 0)
  return keys === written ? objectText(top, omit) : undefined
}

const objectText = (members: Readonly<Record<string, string>>, omit: readonly string[]): string => {
  const keys = Object.keys(members).filter((key) => !omit.includes(key))
  return `{${keys
    .sort()
    .map((key) => `${JSON.stringify(key)}:${members[key]}`)
    .join(',')}}`
}
