/**
 * Long values of a record. The signed text names such a value by its hash, and nodes keep and replicate it apart from the
 * record, once for all records that name it (K2).
 */
import { isJsonObject, isWellFormedJson, type Json, type JsonObject, parseJson } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { sha256 } from '../signing/sha256.ts'
import { base16, utf8 } from '../text/text.ts'
import { FIELDS, fieldProblem, LONG_FIELDS, type ProfileField } from './profile-fields.ts'

/** Media type of a signed request with contents. It may be larger than other requests. */
export const CONTENTS_MEDIA_TYPE = 'application/vnd.rollcall.contents+json'

export interface ContentRef {
  /** SHA-256 of the JSON text in UTF-8, in hexadecimal. */
  readonly hash: string
  /** Length of that text in bytes. */
  readonly size: number
}

/** The value of a field that a record names by its hash. */
export interface ContentSlot extends ContentRef {
  readonly field: ProfileField
  /** Undefined until the node has the value. */
  readonly content: Content | undefined
}

export class Content implements ContentRef {
  readonly hash: string
  readonly size: number
  readonly text: string
  /** Records that share a content also share what was read from it. */
  #read: { readonly field: ProfileField; readonly value: unknown } | undefined

  /** @param bytes the text in UTF-8 */
  constructor(text: string, bytes: Uint8Array = utf8(text)) {
    this.hash = base16(sha256(bytes))
    this.size = bytes.length
    this.text = text
  }

  /** Returns the value, or undefined if the text is no JSON that a signed text may contain. */
  parse(): Json | undefined {
    const value = parseJson(this.text)
    return isWellFormedJson(value) ? value : undefined
  }

  /** Returns the value as a profile shows it. One that does not parse shows as empty (V2). */
  readAs(field: ProfileField): unknown {
    if (this.#read?.field !== field)
      this.#read = { field, value: FIELDS[field].type.read(this.parse() ?? null, this.text) }
    return this.#read.value
  }
}

const HASH = /^[0-9a-f]{64}$/

/** Returns the reference if the value is one: `{"content_sha256": hex, "bytes": number}`. */
export const contentRefIn = (value: Json | undefined): ContentRef | undefined => {
  if (!isJsonObject(value)) return undefined
  const { content_sha256: hash, bytes: size } = value
  if (typeof hash !== 'string' || !HASH.test(hash) || typeof size !== 'number') return undefined
  return Number.isInteger(size) && size > 0 && size <= LIMITS.contentBytesMax ? { hash, size } : undefined
}

/** Values up to this length stay in the signed text, which saves a second request for them. */
const INLINE_BYTES_MAX = 2_048

export interface SplitBody {
  /** The body to sign. */
  readonly body: JsonObject
  /** JSON texts to send beside the signed request, as its member `contents`. */
  readonly contents: readonly string[]
}

/** Replaces the long values of a body by references. Fails if one is too long. */
export const splitContents = (fields: JsonObject): Result<SplitBody> => {
  const body: Record<string, Json | undefined> = { ...fields }
  const contents: string[] = []
  for (const field of LONG_FIELDS) {
    const value = fields[field] ?? null
    const text = JSON.stringify(value)
    const bytes = utf8(text)
    if (bytes.length > LIMITS.contentBytesMax) return tooLarge(field, bytes.length)
    // Instances share their tools, however few.
    const isShared = field === 'tools' && Array.isArray(value) && value.length > 0
    if (bytes.length <= INLINE_BYTES_MAX && !isShared) continue
    body[field] = { content_sha256: new Content(text, bytes).hash, bytes: bytes.length }
    contents.push(text)
  }
  return ok({ body, contents })
}

const tooLarge = (field: string, bytes: number): Result<never> =>
  fail('validation_failed', `${field} has ${bytes} bytes as JSON, at most ${LIMITS.contentBytesMax} are allowed`, {
    field,
  })

/** Returns the contents that a body names, after validating them like values in the body. */
export const admitContents = (body: JsonObject, texts: readonly string[] = []): Result<readonly Content[]> => {
  const sent = texts.map((text) => new Content(text))
  const named: Content[] = []
  for (const field of LONG_FIELDS) {
    const value = body[field]
    if (!isJsonObject(value) || value.content_sha256 === undefined) continue
    const content = sent.find(({ hash, size }) => hash === value.content_sha256 && size === value.bytes)
    if (content === undefined)
      return fail('validation_failed', `${field} names a content, but no text in contents has its hash and length`, {
        field,
      })
    if (content.size > LIMITS.contentBytesMax) return tooLarge(field, content.size)
    const parsed = content.parse()
    if (parsed === undefined)
      return fail(
        'malformed',
        `${field} is not JSON, has half a character, or is nested deeper than ${LIMITS.jsonDepthMax} levels`,
        { field },
      )
    const problem = fieldProblem(field, parsed)
    if (problem !== undefined) return problem
    named.push(content)
  }
  return ok(named)
}
