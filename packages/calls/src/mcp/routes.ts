/** `POST /mcp`: tools with which language models find agents and call tools (Model Context Protocol over HTTP). */

import { randomUUID } from 'node:crypto'
import type { Viewer } from '@rollcall/access'
import { Ran } from '@rollcall/answers'
import { ANONYMOUS, allows, scopeDenial } from '@rollcall/core'
import { bodyText, type Input, jsonAnswer, readDenial } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  asOneLine,
  carriedRequestHeaders,
  fail,
  isJsonObject,
  isRequest,
  type Json,
  type JsonObject,
  mcpMessageOf,
  objectAt,
  ok,
  parseCallJson,
  type Result,
  traceIn,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Tools } from '../tools.ts'
import { writeAnswer } from './write-answer.ts'

type RouteCall = Call<undefined, undefined, string>
type Mcp = typeof import('./server.ts')

const SESSION = 'mcp-session-id'
const TAG_CHARS_MAX = 500
const WINDOW_CHARS_MAX = 100

/** What `/mcp` and the own addresses of services have in common. */
export const MCP_ROUTE = {
  access: 'everyone',
  view: 'mcp',
  admitsCallers: true,
  isForeign: true,
  cost: 'read',
  served: 'forwarded',
  needsReady: true,
  checksOrigin: true,
} as const

export const modelOf = ({ context, request }: Pick<Call, 'context' | 'request'>): Viewer => ({
  caller: request.principal,
  sees: readDenial(context, request, MCP_ROUTE.view) === undefined ? 'unrefused' : 'usable',
})

export const JsonRpcMessage = Type.Object({}, { additionalProperties: true, description: 'A JSON-RPC message.' })
export const JsonRpcError = Type.Object({
  jsonrpc: Type.String(),
  error: Type.Object({
    code: Type.Integer(),
    message: Type.String(),
    data: Type.Optional(
      Type.Object({
        error: Type.Optional(Type.String({ description: 'The error code of rollcall.' })),
        ran: Type.Optional(Ran),
      }),
    ),
  }),
})
const oneMessage: Input<string> = {
  schema: () => JsonRpcMessage,
  read: (request) => {
    const body = bodyText(request)
    // MCP has dropped batches, and current clients do not send them.
    return body.trimStart().startsWith('[')
      ? fail('malformed', 'invalid body: expected one JSON-RPC message')
      : ok(body)
  },
}

export const mcpRoute = (tools: Tools): Route => {
  let mcp: Mcp | undefined
  return route({
    id: 'answerMcp',
    endpoint: 'POST /mcp',
    ...MCP_ROUTE,
    isCall: (body) => isCall(parseCallJson(body)),
    body: oneMessage,
    docs: {
      summary: 'Find agents, and find and call tools, with the Model Context Protocol',
      description:
        'Tools: find_tools, describe_tool, read_tool, call_tool, search_agents and get_agent. Any node can answer any request. The id of a session only tells the windows of one caller apart.',
      tag: 'search',
      responses: { 200: JsonRpcMessage },
      error: JsonRpcError,
    },
    handler: async (call) => {
      // Most nodes never get such a request, and the library needs several MB.
      mcp ??= await import('./server.ts')
      return answer(call, mcp, tools)
    },
  })
}

const isCall = (message: JsonObject | undefined): boolean =>
  message?.method === 'resources/read' ||
  (message?.method === 'tools/call' && ['call_tool', 'read_tool'].includes(String(objectAt(message, 'params').name)))

const answer = async (call: RouteCall, mcp: Mcp, tools: Tools): Promise<Result<unknown>> => {
  const { context, request, reply, body } = call
  const { principal: caller, callerAddress: address } = request
  const value = parseCallJson(body)
  // Only this status makes a client log in, or renew its token.
  if (isCall(value) && caller.id === ANONYMOUS.id && context.login?.hasIssuer())
    return scopeDenial(caller, 'call', 'every call of a tool needs one')
  const tag = value && allows(caller, 'call') ? followCancellation(call, value, tools) : undefined
  const message = value && mcpMessageOf(value, asOneLine(body))
  const rejection = mcp.rejectionOf(message, carriedRequestHeaders(request.headers))
  if (rejection !== undefined) return jsonAnswer(reply.code(rejection.statusCode), rejection.body)
  if (message === undefined || !isRequest(message)) return jsonAnswer(reply.code(202), '', 'text/plain; charset=utf-8')
  const leaving = new AbortController()
  // The first request waits for the library to load, and its client can leave meanwhile.
  if (request.raw.socket.destroyed) leaving.abort()
  reply.raw.once('close', () => reply.raw.writableFinished || leaving.abort())
  const window = request.headers[SESSION]?.slice(0, WINDOW_CHARS_MAX).toString()
  const trace = traceIn(message.params._meta) ?? traceIn(request.headers)
  const [{ sees }, { signal }, requestId] = [modelOf(call), leaving, request.id]
  // One literal, because V8 is slow to spread an object into it.
  return writeAnswer(call, message, (onProgress) =>
    mcp.respond({
      context,
      request,
      message,
      tools,
      onProgress,
      requestId,
      caller,
      sees,
      trace,
      address,
      tag,
      window,
      isModel: true,
      signal,
    }),
  )
}

/**
 * Before revision 2026-07-28, a client cancels with a request of its own, which has only the number of the call. The id of a
 * session tells two clients with one token apart. No node stores it. Returns the tag for this request.
 */
const followCancellation = ({ request, reply }: RouteCall, message: JsonObject, tools: Tools): string | undefined => {
  const { method, params, id } = message
  if (method === 'initialize') reply.header(SESSION, randomUUID())
  const session = request.headers[SESSION]
  if (session === undefined) return undefined
  const tagOf = (number: Json | undefined): string => JSON.stringify([session, number]).slice(0, TAG_CHARS_MAX)
  if (method === 'notifications/cancelled' && isJsonObject(params))
    tools.cancel(tagOf(params.requestId), request.principal)
  return tagOf(id)
}
