/** Turns the answer of an API into the result of a tool. */
import { STATUS_CODES } from 'node:http'
import { asOneLine, type JsonObject, type Member, parseJsonObject } from '@rollcall/protocol'
import { MESSAGE_BYTES_MAX } from '@rollcall/upstream'
import type { Api } from '../types.ts'
import { isJsonType, isTextType } from './operation.ts'

/** It says that the request has run, and where its outcome is. */
const SEE_OTHER = 303
/** The result has the body twice, and once with escapes. */
export const STRUCTURED_BYTES_MAX = MESSAGE_BYTES_MAX / 4

export const resultOf: Api['resultOf'] = ({ status, headers, bytes }, clean) => {
  const contentType = headers.get('content-type') ?? ''
  const text = decoded(bytes, contentType)
  const location = headers.get('location')
  const head = `HTTP ${status} ${STATUS_CODES[status] ?? ''}`.trim() + (location ? `\nLocation: ${location}` : '')
  if (status >= 300) {
    const content = textContent(clean(text ? `${head}\n\n${text}` : head))
    return status === SEE_OTHER ? [content] : [content, ['isError', 'true']]
  }
  if (bytes.length === 0) return [textContent(clean(head))]
  if (text === undefined) return [['content', JSON.stringify([binaryContent(bytes, contentType)])]]
  const isStructured = isJsonType(contentType) && bytes.length <= STRUCTURED_BYTES_MAX && parseJsonObject(text)
  return isStructured ? [textContent(text), ['structuredContent', asOneLine(text)]] : [textContent(text)]
}

const textContent = (text: string): Member => ['content', JSON.stringify([{ type: 'text', text }])]

/** Returns undefined for a body that is no text. */
const decoded = (bytes: Uint8Array, contentType: string): string | undefined => {
  if (contentType !== '' && !isJsonType(contentType) && !isTextType(contentType)) return undefined
  const charset = /;\s*charset="?([\w-]+)/i.exec(contentType)?.[1]
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes)
  } catch {
    return undefined
  }
}

const binaryContent = (bytes: Uint8Array, contentType: string): JsonObject => {
  const mimeType = contentType.replace(/;.*/s, '').trim().toLowerCase() || 'application/octet-stream'
  const [type] = mimeType.split('/')
  const data = Buffer.from(bytes).toString('base64')
  if (type === 'image' || type === 'audio') return { type, mimeType, data }
  return { type: 'resource', resource: { uri: 'rollcall:body', mimeType, blob: data } }
}
