/** Follows the references of a document. They lead only to other places in it. */
import { get } from '@hyperjump/json-pointer'
import { isJsonObject, type Json, type JsonObject, quoteText } from '@rollcall/protocol'

/** Why a document, or one of its operations, cannot be used. */
export class DocumentError extends Error {}

const HOPS_MAX = 20

/** @throws DocumentError */
export const referredBy = (reference: string, document: JsonObject): Json => {
  if (!reference.startsWith('#'))
    throw new DocumentError(`the $ref ${quoteText(reference)} leads out of the document; bundle it into one file`)
  const found = at(reference.slice(1), document)
  if (isJsonObject(found) || typeof found === 'boolean') return found
  throw new DocumentError(`the $ref ${quoteText(reference)} leads nowhere`)
}

const at = (fragment: string, document: JsonObject): unknown => {
  try {
    return get(decodeURIComponent(fragment), document as never)
  } catch {
    return undefined
  }
}

/** Returns the object that a value is or refers to. Members beside a reference win. @throws DocumentError */
export const resolved = (value: Json | undefined, document: JsonObject, hops = 0): JsonObject => {
  if (!isJsonObject(value)) return {}
  const { $ref: reference, ...own } = value
  if (typeof reference !== 'string') return value
  if (hops === HOPS_MAX) throw new DocumentError(`the $ref ${quoteText(reference)} leads in a circle`)
  return { ...resolved(referredBy(reference, document), document, hops + 1), ...own }
}

export const listIn = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])
