/** `POST /v1/calls`: calls a tool. */

import { PassThrough } from 'node:stream'
import { AnyObject } from '@rollcall/answers'
import { bodyText, type Field, field, inBody, invalidField, jsonAnswer, withWarnings } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import {
  asOneLine,
  CALL_BROKE,
  CALL_LIMITS,
  failureLine,
  isJsonObject,
  type JsonObject,
  ok,
  textAt,
  traceIn,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { joined, resultPieces } from '../result-bytes.ts'
import type { ToolResult, Tools } from '../tools.ts'
import { readerOf, TOOL_ID } from './tools.ts'

const ARGUMENTS: Field<JsonObject> = {
  schema: Type.Optional(AnyObject),
  read: (value = {}, name) => (isJsonObject(value) ? ok(value) : invalidField(name, 'an object')),
}

const answerOf = (result: ToolResult, end = ''): Buffer => {
  const notes = JSON.stringify(result.notes)
  return joined(['{"result":', ...resultPieces(result), notes === '{}' ? '}' : `,${notes.slice(1)}`, end])
}

export const callRoute = (tools: Tools): Route =>
  route({
    id: 'callTool',
    endpoint: 'POST /v1/calls',
    access: 'everyone',
    admitsCallers: true,
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    isCall: () => true,
    body: inBody({
      id: TOOL_ID,
      arguments: ARGUMENTS,
      stream: field.flag({
        description: 'Answers 200 at once, with lines of JSON: progress and empty lines, then the result or an error.',
      }),
    }),
    docs: {
      summary: 'Call a tool, at most once',
      description:
        'Requires a token with the scope call. Closing the connection cancels the call. Each error, also in a stream, says in ran whether the call may have run.',
      tag: 'search',
      responses: {
        200: Type.Object({
          result: AnyObject,
          new_session: Type.Optional(
            Type.Boolean({ description: "The call was the first in the caller's session at the server." }),
          ),
          input_schema: Type.Optional({
            ...AnyObject,
            description: 'The tool reports an error, and the arguments do not fit this schema.',
          }),
          warning: Type.Optional(
            Type.String({ description: 'The name has reached the service of another team than that of the caller.' }),
          ),
          needs_input: Type.Optional(
            Type.Boolean({ description: 'The tool reports that it could not ask its caller.' }),
          ),
          address: Type.Optional(
            Type.String({ description: 'With needs_input: the address at which an editor gets such questions.' }),
          ),
        }),
      },
    },
    handler: async ({ context, request, reply, body: { stream, id, arguments: value } }) => {
      const { clock, log } = context
      const leaving = new AbortController()
      reply.raw.once('close', () => reply.raw.writableFinished || leaving.abort())
      const text = asOneLine(textAt(bodyText(request), 'arguments') ?? 'null').replace(/^null$/, '{}')
      const call = {
        id,
        arguments: { text, value },
        caller: request.principal,
        sees: readerOf({ context, request }).sees,
        address: request.callerAddress,
        requestId: request.id,
        signal: leaving.signal,
        trace: traceIn(request.headers),
      }
      if (!stream) {
        const result = await tools.call(call)
        if (!result.ok) return result
        const notes = withWarnings(reply, result.value.notes) as JsonObject
        return jsonAnswer(reply, answerOf({ ...result.value, notes }))
      }
      const lines = new PassThrough()
      const tell = (text: string): void => void (lines.writableNeedDrain || lines.write(text))
      let stopKeepAlive = (): void => undefined
      const keepAlive = (): void => {
        tell('\n')
        stopKeepAlive = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
      }
      keepAlive()
      void tools
        .call({ ...call, onProgress: (progress) => tell(`${JSON.stringify(progress)}\n`) })
        .then((result) => (result.ok ? answerOf(result.value, '\n') : failureLine(result)))
        .catch((error: unknown) => {
          log.error('call failed', { requestId: request.id, error })
          return failureLine(CALL_BROKE)
        })
        .then((last) => {
          stopKeepAlive()
          lines.end(last)
        })
      return jsonAnswer(reply.header('x-accel-buffering', 'no'), lines, 'application/x-ndjson')
    },
  })
