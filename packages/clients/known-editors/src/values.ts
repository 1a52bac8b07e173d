/** Reads values that people have written, and takes one of the wrong type as empty. */

export type Json = null | boolean | number | string | readonly Json[] | JsonObject
export type JsonObject = { readonly [member: string]: Json | undefined }

const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const objectIn = (value: Json | undefined): JsonObject => (isObject(value) ? value : {})

/** Also accepts one object in the place of a list. */
export const objectsIn = (value: Json | undefined): readonly JsonObject[] => [value].flat().filter(isObject)

export const textIn = (value: Json | undefined): string | undefined =>
  value === undefined || typeof value === 'object' ? undefined : String(value).trim() || undefined

export const wordsIn = (value: Json | undefined): readonly string[] =>
  (Array.isArray(value) ? value : []).flatMap((word: Json) => (typeof word === 'object' ? [] : [String(word)]))
