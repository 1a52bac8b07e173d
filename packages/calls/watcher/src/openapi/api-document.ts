/** Reads the bytes of an OpenAPI document. Only a watcher that has one loads this file. */
import { reasonOf } from '@rollcall/client'
import { decodeText } from '@rollcall/identity/node'
import { type Json, parseJsonWithin, quoteText } from '@rollcall/protocol'
import { DocumentError, readApi } from '@rollcall/serving/openapi'
import type { Api } from '@rollcall/serving/types'
import { BoundedYaml } from '../sources/bounded-yaml.ts'
import { FILE_LIMITS, TextError } from '../sources/file-limits.ts'
import { isCollection, setTypes } from '../sources/yaml-scalars.ts'
import type { OpenApi } from '../target.ts'

/** Of the operations that are left out for one reason. */
const NAMES_MAX = 20
const NOTES_MAX = 100

/** Returns the API and what its owner should know, or else what is wrong with the document. */
export const readDocument = (
  bytes: Uint8Array,
  { operations = ['*'], reserved }: Pick<OpenApi, 'operations' | 'reserved'>,
): { readonly api: Api; readonly notes: readonly string[] } | string => {
  const text = decodeText(bytes)
  if (text === undefined) return 'is not UTF-8 text; save it with the encoding UTF-8'
  if (/^\s*</.test(text)) return 'is a web page; expected JSON or YAML, such as /openapi.json'
  try {
    const { api, leftOut, unmatched } = readApi(parsed(text), operations, reserved)
    const notes = [
      ...unmatched.map((pattern) => `no operation of its OpenAPI document has a name like ${quoteText(pattern)}`),
      ...[...Map.groupBy(leftOut, ({ reason }) => reason)].map(
        ([reason, all]) => `left out ${listed(all.map(({ name }) => name))}: ${reason}`,
      ),
    ]
    const rest =
      notes.length > NOTES_MAX ? [`${notes.length - NOTES_MAX} more notes on its operations are not shown`] : []
    return { api, notes: [...notes.slice(0, NOTES_MAX), ...rest] }
  } catch (error) {
    if (error instanceof TextError) return error.locatedIn(text, 'is neither JSON nor YAML, at line').replace(':', ' ')
    // No document may end the watcher, which also serves others.
    return error instanceof DocumentError ? error.message : `cannot be read: ${reasonOf(error)}`
  }
}

/** YAML includes JSON, but takes many times as long to parse. @throws TextError */
const parsed = (text: string): Json => {
  const json = parseJsonWithin(text, FILE_LIMITS.depthMax)
  if (json !== undefined) return json
  const { top } = new BoundedYaml(text, FILE_LIMITS.fileBytesMax)
  if (!isCollection(top)) return null
  // The version 1.10 is not 1.1.
  if (isCollection(top.info) && top.info.version && !isCollection(top.info.version))
    top.info.version = String(top.info.version)
  setTypes(top)
  return top as Json
}

const listed = (names: readonly string[]): string =>
  names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '')
