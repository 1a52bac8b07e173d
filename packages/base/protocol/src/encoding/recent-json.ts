import { LIMITS } from '../errors/limits.ts'
import { type JsonObject, parseJsonObject } from './canonical-json.ts'

/** Covers the requests that a busy node processes at a time. Each has two texts: its body and the payload in it. */
const TEXTS_MAX = 256
const recent = new Map<string, JsonObject>()
/** The latest long text, which the next one replaces. */
let large: { readonly text: string; readonly value: JsonObject } | undefined

/**
 * Parses the text of a signed request like `parseJsonObject`. A node reads the same text at several steps: limits,
 * signature, permission, record, merge. The latest results are kept, so that it is parsed once.
 */
export const parseSignedJson = (text: string): JsonObject | undefined => {
  if (text === large?.text) return large.value
  const known = recent.get(text)
  if (known !== undefined) return known
  const value = parseJsonObject(text)
  if (value === undefined) return value
  if (text.length > LIMITS.registrationBytesMax) {
    large = { text, value }
    return value
  }
  const [oldest] = recent.keys()
  if (oldest !== undefined && recent.size >= TEXTS_MAX) recent.delete(oldest)
  recent.set(text, value)
  return value
}

/**
 * Keeps the result of a pure function while its object lives, because those steps also derive the same values from it. The
 * steps share object and result, and must change neither.
 */
export const oncePerObject = <T extends object>(derive: (body: JsonObject) => T): ((body: JsonObject) => T) => {
  const results = new WeakMap<JsonObject, T>()
  return (body) => {
    const known = results.get(body)
    if (known !== undefined) return known
    const result = derive(body)
    results.set(body, result)
    return result
  }
}
