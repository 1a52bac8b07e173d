/** Turns the parts of an A2A message or artifact into MCP content. It reads the forms of A2A 0.2, 0.3 and 1.0, which agents mix. */
import { isJsonObject, type Json, type JsonObject, objectAt } from '@rollcall/protocol'

export interface Part {
  /** MCP content. */
  readonly block: JsonObject
  /** Present if the part is a text. Data also becomes a block of text, but is never joined to another. */
  readonly text?: string
  readonly data?: Json | undefined
  /** A `thought` of the model is no part of any answer. A `trace` of a tool is one only where the agent makes it its result or question, or says nothing else. */
  readonly aside?: 'thought' | 'trace' | undefined
}

export const textPart = (text: string): Part => ({ block: { type: 'text', text }, text })

export const dataPart = (data: Json | undefined): Part => ({
  block: { type: 'text', text: JSON.stringify(data ?? null) },
  data,
})

/** Returns the first of these members that is a text, or a number as a text. */
export const wordIn = (from: JsonObject, ...members: readonly string[]): string =>
  String(members.map((member) => from[member]).find((one) => typeof one === 'string' || typeof one === 'number') ?? '')

/** @param wrapsData as in A2A 0.3 over HTTP+JSON, where the member `data` has another one. */
export const partsIn = (given: Json | undefined, wrapsData: boolean): readonly Part[] =>
  [given ?? []]
    .flat()
    .map((one) => partOf(one, wrapsData))
    .filter(({ text }) => text !== '')

const partOf = (part: Json, wrapsData: boolean): Part => {
  if (!isJsonObject(part)) return typeof part === 'string' ? textPart(part) : dataPart(part)
  const metadata = objectAt(part, 'metadata')
  const file = fileIn(isJsonObject(part.file) ? part.file : part)
  if (typeof part.text === 'string' && (part.text !== '' || (part.data ?? file) === undefined))
    return { ...textPart(part.text), aside: metadata.adk_thought === true ? 'thought' : undefined }
  if (file !== undefined) return { block: file }
  // What we cannot read is passed on whole.
  if (part.data === undefined) return dataPart(part)
  const given = (wrapsData ? objectAt(part, 'data').data : undefined) ?? part.data
  const data = metadata.data_part_compat === true && isJsonObject(given) ? given.value : given
  const isTrace = metadata.adk_type !== undefined || objectAt(part, 'data').tool_results !== undefined
  return { ...dataPart(data), aside: isTrace ? 'trace' : undefined }
}

const fileIn = (file: JsonObject): JsonObject | undefined => {
  const [name, type] = [
    wordIn(file, 'filename', 'name'),
    wordIn(file, 'mediaType', 'mimeType', 'media_type', 'mime_type'),
  ]
  const [link, encoded] = [wordIn(file, 'url', 'uri', 'fileWithUri'), file.raw ?? file.bytes ?? file.fileWithBytes]
  const named = type === '' ? {} : { mimeType: type }
  if (link !== '') return { type: 'resource_link', uri: link, name: name || link, ...named }
  // Node.js would skip the characters that are not base64, and return other bytes.
  if (typeof encoded !== 'string' || /[^\w+/=\r\n-]/.test(encoded)) return undefined
  const bytes = Buffer.from(encoded, 'base64')
  const [, kind] = /^(image|audio)\/(?!svg)/.exec(type) ?? []
  if (kind !== undefined) return { type: kind, data: bytes.toString('base64'), ...named }
  const text = /^text\/|json|xml/.test(type) ? bytes.toString() : undefined
  const isText = text !== undefined && !text.includes('\uFFFD')
  const uri = `attachment:///${encodeURIComponent(Buffer.from(name).toString() || 'file')}`
  return { type: 'resource', resource: { uri, ...named, ...(isText ? { text } : { blob: bytes.toString('base64') }) } }
}

/** Returns the text of a text or of data, and an empty one for a file. */
export const wordsOf = ({ block }: Part): string => (typeof block.text === 'string' ? block.text : '')
