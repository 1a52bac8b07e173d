/**
 * Canonical JSON as signed by Zynd's clients: keys sorted by UTF-16 unit, no white space, strings as written by
 * `JSON.stringify`. The result equals Python's `json.dumps(sort_keys=True, separators=(",", ":"), ensure_ascii=False)`
 * for every value those clients sign (zynd-wire.md §2). Numbers are formatted as in JavaScript, unlike RFC 8785.
 */
import { LIMITS } from '../errors/limits.ts'

export type Json = null | boolean | number | string | readonly Json[] | JsonObject
export interface JsonObject {
  readonly [key: string]: Json | undefined
}

export const canonicalJson = (value: Json | undefined): string => {
  if (value === undefined || value === null) return 'null'
  if (isJsonArray(value)) return `[${value.map(canonicalJson).join(',')}]`
  if (typeof value === 'object') {
    const members = Object.keys(value)
      .sort()
      .map((key) => `${JSON.stringify(key)}:${canonicalJson(value[key])}`)
    return `{${members.join(',')}}`
  }
  return JSON.stringify(Object.is(value, -0) ? 0 : value)
}

/**
 * Escapes canonical JSON like Go's `json.Marshal`. Zynd's Go clients sign names and handles in this form (zynd-wire.md
 * §2).
 */
export const goEscaped = (canonical: string): string =>
  canonical.replace(/[<>&\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)

const isJsonArray = (value: Json): value is readonly Json[] => Array.isArray(value)

export const isJsonObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * Parses a JSON object. Returns undefined for anything else and for objects nested deeper than `LIMITS.jsonDepthMax`,
 * so that callers can recurse safely.
 */
export const parseJsonObject = (text: string): JsonObject | undefined => {
  const value = parseJson(text)
  return isJsonObject(value) ? value : undefined
}

/** Like `parseJsonObject`, for any value. */
export const parseJson = (text: string): Json | undefined => parseJsonWithin(text, LIMITS.jsonDepthMax)

export const parseJsonWithin = (text: string, depthMax: number): Json | undefined => {
  try {
    const value: Json = JSON.parse(text)
    return isShallow(value, depthMax) ? value : undefined
  } catch {
    return undefined
  }
}

// These two functions use plain loops, because a record can contain 70,000 empty arrays. `Object.values` would allocate
// another array for each of them.
const isShallow = (value: Json | undefined, depthMax: number): boolean => {
  if (typeof value !== 'object' || value === null) return true
  if (depthMax === 0) return false
  if (isJsonArray(value)) {
    for (const item of value) if (!isShallow(item, depthMax - 1)) return false
  } else {
    for (const key in value) if (!isShallow(value[key], depthMax - 1)) return false
  }
  return true
}

/** Rejects lone surrogates in strings: they have no UTF-8 encoding, and clients encode them differently. */
export const isWellFormedJson = (value: Json | undefined): boolean => {
  if (typeof value === 'string') return !LONE_SURROGATE.test(value)
  if (value === null || typeof value !== 'object') return true
  if (isJsonArray(value)) {
    for (const item of value) if (!isWellFormedJson(item)) return false
  } else {
    for (const key in value) if (LONE_SURROGATE.test(key) || !isWellFormedJson(value[key])) return false
  }
  return true
}

const LONE_SURROGATE = /[\uD800-\uDBFF](?![\uDC00-\uDFFF])|(?<![\uD800-\uDBFF])[\uDC00-\uDFFF]/

/** Returns the strings in a list; none if the value is no list. */
export const textsIn = (value: Json | undefined): readonly string[] =>
  Array.isArray(value) ? value.filter((one): one is string => typeof one === 'string') : []
