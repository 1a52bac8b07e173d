/** Puts a result into an answer without parsing it, which would cost time and round its large numbers. */
import { Readable } from 'node:stream'
import { jsonAnswer } from '@rollcall/http'
import type { Call } from '@rollcall/module'
import { itemsIn, type JsonObject, membersIn, objectText, type Result, textAt } from '@rollcall/protocol'
import type { ToolResult } from './request.ts'

/** The parts of a text, which are not joined so that a large one need not be copied. */
export type Pieces = readonly (string | Buffer)[]

export const joined = (pieces: Pieces): Buffer =>
  Buffer.concat(pieces.map((piece) => (typeof piece === 'string' ? Buffer.from(piece) : piece)))

export const SLICE_BYTES: number = 64 * 1024

/** A node closes a connection that makes no progress, and sees none during one write. So a large result leaves in many. */
export function* slicesOf(piece: string | Buffer): Generator<string | Buffer> {
  if (piece.length <= SLICE_BYTES) return yield piece
  const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) yield bytes.subarray(at, at + SLICE_BYTES)
}

/** Answers with JSON that may have a large result. */
export const resultAnswer = (reply: Call['reply'], body: string | Buffer): Result<string | Buffer | Readable> =>
  body.length <= SLICE_BYTES
    ? jsonAnswer(reply, body)
    : jsonAnswer(reply.header('content-length', Buffer.byteLength(body)), Readable.from(slicesOf(body)))

/** Returns a result with further members, also in its `_meta`. They win over those of the server. */
export const resultPieces = (result: ToolResult, members: JsonObject = {}, moreMeta: JsonObject = {}): Pieces => {
  const meta = new Map([...membersIn(result.meta), ...membersIn(JSON.stringify(moreMeta))])
  const added = new Map(membersIn(JSON.stringify(members)))
  if (meta.size > 0) added.set('_meta', objectText([...meta]))
  if (added.size === 0) return [result.body]
  if (result.isUsual) return [result.body.subarray(0, -1), `,${objectText([...added]).slice(1)}`]
  return [objectText([...new Map([...membersIn(result.body.toString()), ...added])])]
}

/** Gives the result of a tool a form that the caller's revision of MCP takes. */
export const inUsualForm = (result: ToolResult, isStateless: boolean): ToolResult => {
  if (result.isUsual) return result
  const members = new Map(membersIn(result.body.toString()))
  const [structured = '{}', content] = [members.get('structuredContent'), [...itemsIn(members.get('content'))]]
  if (!structured.startsWith('{')) {
    // As the MCP library does, for clients that read structured content only if it is an object.
    if (!content.some((part) => textAt(part, 'type') === '"text"'))
      content.push(JSON.stringify({ type: 'text', text: structured }))
    // Before revision 2026-07-28, it must be one.
    if (!isStateless) members.set('structuredContent', `{"result":${structured}}`)
    if (!isStateless && structured === 'null') members.delete('structuredContent')
  }
  members.set('content', `[${content.join(',')}]`)
  return { ...result, body: Buffer.from(objectText([...members])), isUsual: true }
}
