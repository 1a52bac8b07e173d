/** `POST /v1/calls`: calls a tool. */
import { PassThrough } from 'node:stream'
import { AnyObject } from '@rollcall/answers'
import { type Field, field, inBody, invalidField, jsonAnswer } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { CALL_BROKE, CALL_LIMITS, formatCallLine, isJsonObject, type JsonObject, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Tools } from '../tools.ts'
import { TOOL_ID } from './tools.ts'

const ARGUMENTS: Field<JsonObject> = {
  schema: Type.Optional(AnyObject),
  read: (value = {}, name) => (isJsonObject(value) ? ok(value) : invalidField(name, 'an object')),
}

export const callRoute = (tools: Tools): Route =>
  route({
    id: 'callTool',
    endpoint: 'POST /v1/calls',
    access: 'everyone',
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
      description: 'Requires a token with the scope call. Closing the connection cancels the call.',
      tag: 'search',
      responses: { 200: Type.Object({ result: AnyObject }) },
    },
    handler: async ({ context: { clock, log }, request, reply, body: { stream, ...asked } }) => {
      const leaving = new AbortController()
      reply.raw.once('close', () => reply.raw.writableFinished || leaving.abort())
      const call = { ...asked, caller: request.principal, address: request.callerAddress, signal: leaving.signal }
      if (!stream) return tools.call(call).then((result) => (result.ok ? ok({ result: result.value }) : result))
      const lines = new PassThrough()
      const tell = (text: string): void => void (lines.writableNeedDrain || lines.write(text))
      let stopKeepAlive = (): void => undefined
      const keepAlive = (): void => {
        tell('\n')
        stopKeepAlive = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
      }
      keepAlive()
      void tools
        .call({ ...call, onProgress: (progress) => tell(formatCallLine(progress)) })
        .then(formatCallLine)
        .catch((error: unknown) => {
          log.error('call failed', { requestId: request.id, error })
          return formatCallLine(CALL_BROKE)
        })
        .then((last) => {
          stopKeepAlive()
          lines.end(last)
        })
      return jsonAnswer(reply.header('x-accel-buffering', 'no'), lines, 'application/x-ndjson')
    },
  })
