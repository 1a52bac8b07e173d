/**
 * Canonicalizes JSON text without changing its numbers (zynd-wire.md §2). Sorts keys, removes white space and encodes
 * strings as JSON.stringify does.
 *
 * Parsing and serializing the numbers would break signatures: Python writes `1.0` and `1e-07`, JavaScript `1` and
 * `1e-7`.
 */
import { isWellFormedJson, parseJsonObject } from '@rollcall/protocol'

const SPACE = /[ \t\n\r]*/y
const STRING = /"(?:[^"\\]+|\\.)*"/y
const LITERAL = /[^\s,\]}]+/y

/**
 * Returns the canonical form of a JSON object, without the top-level members named in `omit`. Returns undefined if the
 * text is not an object, nests too deeply or contains a lone surrogate. Duplicate keys are rejected too, because
 * parsers interpret them differently.
 */
export const canonicalText = (text: string, omit: readonly string[]): string | undefined => {
  const parsed = parseJsonObject(text)
  if (parsed === undefined || !isWellFormedJson(parsed)) return undefined
  const reader = new Reader(text)
  const canonical = reader.value(omit)
  return reader.hasRepeatedKey ? undefined : canonical
}

/** Tokenizer for valid JSON of bounded depth. */
class Reader {
  readonly #text: string
  #at = 0
  hasRepeatedKey = false

  constructor(text: string) {
    this.#text = text
  }

  value(omit: readonly string[] = []): string {
    this.#take(SPACE)
    const first = this.#text[this.#at]
    if (first === '{') return this.#object(omit)
    if (first === '[') return this.#array()
    if (first === '"') return JSON.stringify(this.#string())
    return this.#take(LITERAL)
  }

  #object(omit: readonly string[]): string {
    const members = new Map<string, string>()
    this.#at++
    while (!this.#ends('}')) {
      const key = this.#string()
      this.#take(SPACE)
      this.#at++
      const value = this.value()
      if (members.has(key)) this.hasRepeatedKey = true
      members.set(key, value)
    }
    const shown = [...members.keys()].filter((key) => !omit.includes(key)).sort()
    return `{${shown.map((key) => `${JSON.stringify(key)}:${members.get(key)}`).join(',')}}`
  }

  #array(): string {
    const items: string[] = []
    this.#at++
    while (!this.#ends(']')) items.push(this.value())
    return `[${items.join(',')}]`
  }

  /** Skips white space and a comma. Returns true after consuming the closing bracket. */
  #ends(bracket: string): boolean {
    this.#take(SPACE)
    if (this.#text[this.#at] === ',') {
      this.#at++
      this.#take(SPACE)
    }
    if (this.#text[this.#at] !== bracket) return false
    this.#at++
    return true
  }

  #string(): string {
    return String(JSON.parse(this.#take(STRING)))
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#at
    const [found = ''] = pattern.exec(this.#text) ?? []
    this.#at += found.length
    return found
  }
}
