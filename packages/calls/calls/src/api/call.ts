/** `POST /v1/calls`: calls a tool. */

import { AnyObject } from '@rollcall/answers'
import { bodyText, type Field, field, inBody, invalidField, withWarnings } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  asOneLine,
  failureLine,
  isJsonObject,
  type JsonObject,
  ok,
  textAt,
  traceIn,
  type WrittenObject,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { ToolCall, ToolResult } from '../requests/request.ts'
import { joined, resultAnswer, resultPieces } from '../requests/result-bytes.ts'
import type { Tools } from '../tools/tools.ts'
import { leaving, lineAnswer } from './line-answer.ts'
import { readerOf, TOOL_ID } from './tools.ts'

export const ARGUMENTS: Field<JsonObject> = {
  schema: Type.Optional(AnyObject),
  read: (value = {}, name) => (isJsonObject(value) ? ok(value) : invalidField(name, 'an object')),
}

/** They keep their text, so that the server gets the digits that the caller wrote. */
export const writtenArguments = (request: Call['request'], value: JsonObject): WrittenObject => ({
  text: asOneLine(textAt(bodyText(request), 'arguments') ?? 'null').replace(/^null$/, '{}'),
  value,
})

export const toolCallOf = (
  { context, request, reply }: Pick<Call, 'context' | 'request' | 'reply'>,
  id: string,
  values: WrittenObject,
  signal: AbortSignal,
): ToolCall => ({
  id,
  arguments: values,
  caller: request.principal,
  sees: readerOf({ context, request }).sees,
  address: request.callerAddress,
  requestId: request.id,
  signal,
  response: reply.raw,
  trace: traceIn(request.headers),
})

export const answerOf = (result: ToolResult, end = ''): Buffer => {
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
    handler: async (asked) => {
      const { request, reply, body } = asked
      const values = writtenArguments(request, body.arguments)
      if (body.stream)
        return lineAnswer(asked, async ({ left, tell }) => {
          const onProgress: ToolCall['onProgress'] = (progress) => tell(`${JSON.stringify(progress)}\n`)
          const result = await tools.call({ ...toolCallOf(asked, body.id, values, left), onProgress })
          return result.ok ? answerOf(result.value, '\n') : failureLine(result)
        })
      const result = await tools.call(toolCallOf(asked, body.id, values, leaving(reply)))
      if (!result.ok) return result
      const notes = withWarnings(reply, result.value.notes) as JsonObject
      return resultAnswer(reply, answerOf({ ...result.value, notes }))
    },
  })
