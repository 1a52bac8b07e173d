/**
 * Types of the fields of entities and developers. A node validates a value when a client sends it, and only reads it when
 * a peer does, because the peer may have other limits (V2).
 */

import { parseHttpUrl, urlWarning, withoutCredentials } from '../addresses/url.ts'
import { type Json, type JsonObject, textsIn } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { type Failure, fail } from '../errors/result.ts'
import { utf8 } from '../text/text.ts'

export interface FieldType<T = unknown> {
  /** Form in which a value is kept: as it is, as a URL, or as JSON text. */
  readonly form: 'plain' | 'url' | 'json'
  /** JSON Schema of the values that a client may send. */
  readonly schema: JsonObject
  /** Returns the reason for rejecting a value of a client, or undefined. */
  readonly problem: (value: Json, field: string) => Failure | undefined
  /** Returns what is wrong with a value that is accepted all the same, or undefined. */
  readonly warning?: (value: Json, field: string) => string | undefined
  /** Returns the value to show. A value that this version cannot use shows as empty. `text` is its JSON, if at hand. */
  readonly read: (value: Json, text?: string) => T
}

const invalid = (field: string, what: string): Failure => fail('validation_failed', `${field} ${what}`, { field })

const charsOf = (text: string): number => {
  let chars = 0
  for (const _ of text) chars++
  return chars
}

export const limitedText = (charsMax: number): FieldType<string> => ({
  form: 'plain',
  schema: { type: 'string', maxLength: charsMax },
  problem: (value, field) => {
    if (typeof value !== 'string') return invalid(field, 'is not a string')
    return value.length > charsMax && charsOf(value) > charsMax
      ? invalid(field, `has ${charsOf(value)} characters, at most ${charsMax} are allowed`)
      : undefined
  },
  read: (value) => (typeof value === 'string' ? value : ''),
})

/** Characters that show nothing (N4a). The list is fixed, because Unicode properties depend on the version of Node.js. */
const INVISIBLE = [
  String.raw`\s\p{Cc}\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f`,
  String.raw`\u2800\u3164\ufe00-\ufe0f\uffa0\ufff0-\ufffb\u{1bca0}-\u{1bca3}\u{1d173}-\u{1d17a}\u{e0000}-\u{e0fff}`,
].join('')
const VISIBLE = new RegExp(`[^${INVISIBLE}]`, 'u')
const nameText = limitedText(LIMITS.nameCharsMax)

export const displayName: FieldType<string> = {
  ...nameText,
  problem: (value, field) =>
    nameText.problem(value, field) ??
    (VISIBLE.test(String(value)) ? undefined : invalid(field, 'has no visible character')),
}

const HTTP_URL = /^https?:\/\/[^\s/]+/i
const urlText = limitedText(LIMITS.urlCharsMax)

export const httpUrl: FieldType<string> = {
  form: 'url',
  schema: urlText.schema,
  problem: (value, field) => urlText.problem(value, field) ?? urlProblem(String(value), field),
  warning: (value, field) => urlWarning(String(value), field),
  // Clients and proxies follow these URLs, so no other scheme may reach them. Older nodes admitted passwords.
  read: (value) => (typeof value === 'string' && HTTP_URL.test(value) ? withoutCredentials(value.trimEnd()) : ''),
}

const urlProblem = (text: string, field: string): Failure | undefined => {
  if (text === '') return undefined
  const url = parseHttpUrl(text, { field, ofEntity: true })
  if (!url.ok) return url
  return HTTP_URL.test(text) ? undefined : invalid(field, 'starts with a space')
}

/** Any JSON value, shown as JSON text. */
export const limitedJson = (bytesMax: number): FieldType<string> => ({
  form: 'json',
  schema: { description: `Any JSON of at most ${bytesMax / 1024} KiB.` },
  problem: (value, field) => {
    const bytes = utf8(JSON.stringify(value)).length
    return bytes <= bytesMax
      ? undefined
      : invalid(field, `has ${bytes} bytes as JSON, at most ${bytesMax / 1024} KiB are allowed`)
  },
  read: (value, text) => text ?? JSON.stringify(value),
})

export const freeJson: FieldType<string> = limitedJson(LIMITS.freeJsonBytesMax)

const tagText = limitedText(LIMITS.tagCharsMax)

export const tagList: FieldType<readonly string[]> = {
  form: 'plain',
  schema: { type: 'array', items: tagText.schema, maxItems: LIMITS.tagsMax },
  problem: (value, field) => {
    if (value === null) return undefined
    if (!Array.isArray(value)) return invalid(field, 'is not a list')
    if (value.length > LIMITS.tagsMax)
      return invalid(field, `has ${value.length} entries, at most ${LIMITS.tagsMax} are allowed`)
    return value.map((tag: Json) => tagText.problem(tag, field)).find((problem) => problem !== undefined)
  },
  // A copy of a list of strings would reserve room for more.
  read: (value) => (Array.isArray(value) && value.every((tag) => typeof tag === 'string') ? value : textsIn(value)),
}

/** Returns the type of an optional field, which null and the empty string remove. */
export const removable = <T>(type: FieldType<T>): FieldType<T | undefined> => ({
  ...type,
  problem: (value, field) => (value === null || value === '' ? undefined : type.problem(value, field)),
  read: (value, text) => (value === null || value === '' ? undefined : type.read(value, text) || undefined),
})
