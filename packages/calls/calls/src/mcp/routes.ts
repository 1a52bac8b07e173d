/** `/mcp`: tools with which language models find agents and call tools (Model Context Protocol over HTTP). */

import { randomUUID } from 'node:crypto'
import type { Viewer } from '@rollcall/access'
import { scopeRefusal } from '@rollcall/access'
import { Ran } from '@rollcall/answers'
import { ANONYMOUS, allows, scopeDenial } from '@rollcall/core'
import { bodyText, type Input, jsonAnswer, queryOf, readDenial } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  asOneLine,
  carriedRequestHeaders,
  errorTo,
  type Failure,
  fail,
  isJsonObject,
  isRequest,
  isStateless,
  type Json,
  type JsonObject,
  mcpMessageOf,
  objectAt,
  ok,
  parseCallJson,
  type Result,
  RPC_CODE,
  SELECTION_LIMITS,
  type Selection,
  traceIn,
  WINDOW_CHARS_MAX,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { leaving } from '../api/line-answer.ts'
import type { Watches } from '../callability/watches.ts'
import { type SelectedTools, selectionIn } from '../selections/selections.ts'
import type { Tools } from '../tools/tools.ts'
import { streamListChanges } from './list-changes.ts'
import { writeAnswer } from './write-answer.ts'

/** `problem` says why the selection is invalid. */
type Query = { readonly tools: Selection | undefined; readonly problem?: Failure }
type RouteCall = Call<undefined, Query, string>
type Mcp = typeof import('./server.ts')

const SESSION = 'mcp-session-id'
const TAG_CHARS_MAX = 500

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

/** An empty selection is an error. It is mostly a variable that was not set, and must not give a model all tools. */
const selectionInQuery: Input<Query> = {
  schema: () =>
    Type.Object({
      tools: Type.Optional(
        Type.String({
          description: 'Lists these tools instead of the general ones, such as payments/ledger,support/desk:get_*.',
        }),
      ),
    }),
  read: (request) => {
    const { tools: given } = queryOf(request)
    if (given === undefined) return ok({ tools: undefined })
    const selection = selectionIn([given].flat().join())
    return selection.ok ? ok({ tools: selection.value }) : ok({ tools: [], problem: selection })
  },
}

/** Returns undefined for the general tools. A token that is limited to more tools than a list may have gets those too. */
const selectedFor = (
  tools: Tools,
  { request: { principal }, query }: Pick<RouteCall, 'request' | 'query'>,
): SelectedTools | undefined => {
  const selection = query.tools ?? principal.tools
  const selected = selection && tools.select(selection, principal)
  return query.tools !== undefined || (selected?.count ?? 0) <= SELECTION_LIMITS.toolsMax ? selected : undefined
}

const hasSelection = ({ request, query }: Pick<RouteCall, 'request' | 'query'>): boolean =>
  (query.tools ?? request.principal.tools) !== undefined

export const mcpRoutes = (tools: Tools, watches: Watches): readonly Route[] => {
  let mcp: Mcp | undefined
  return [
    route({
      id: 'answerMcp',
      endpoint: 'POST /mcp',
      ...MCP_ROUTE,
      isCall: (body) => {
        const message = parseCallJson(body)
        // A subscription lasts even longer than a call.
        return isCall(message) || message?.method === 'subscriptions/listen'
      },
      query: selectionInQuery,
      body: oneMessage,
      docs: {
        summary: 'Find agents, and find and call tools, with the Model Context Protocol',
        description:
          'Tools: find_tools, describe_tool, read_tool, call_tool, search_agents and get_agent. With a selection, or a token that is limited to one, it lists the selected tools instead. Any node can answer any request. The id of a session only tells the windows of one caller apart.',
        tag: 'search',
        responses: { 200: JsonRpcMessage },
        error: JsonRpcError,
      },
      handler: async (call) => {
        // Most nodes never get such a request, and the library needs several MB.
        mcp ??= await import('./server.ts')
        return answer(call, mcp, tools, watches)
      },
    }),
    route({
      id: 'listenToMcp',
      endpoint: 'GET /mcp',
      ...MCP_ROUTE,
      endless: true,
      hasHead: false,
      query: selectionInQuery,
      docs: {
        summary: 'Hear when the tools of a selection change',
        description: 'Answers 405 without a selection, because the general tools never change.',
        tag: 'search',
        produces: 'text/event-stream',
        responses: { 200: Type.String() },
      },
      handler: (call) => {
        const { request, reply, query } = call
        if (query.problem !== undefined) return query.problem
        if (!hasSelection(call)) {
          reply.header('allow', 'POST')
          return fail(
            'method_not_allowed',
            'GET is not allowed at /mcp without a selection; it takes POST, from an MCP client',
          )
        }
        const known = request.headers['last-event-id'] ?? request.headers[SESSION]?.toString().split('.')[1]
        const stamp = (): string => stampOf(selectedFor(tools, call))
        return scopeRefusal(request.principal) ?? streamListChanges(call, watches, { stamp, known: known?.toString() })
      },
    }),
  ]
}

const stampOf = (selected: SelectedTools | undefined): string => selected?.stamp ?? 'general'

/** The names of selected tools have two underscores or a hash, so none is among these. */
const ONLY_READING: readonly unknown[] = ['find_tools', 'describe_tool', 'search_agents', 'get_agent']

const isCall = (message: JsonObject | undefined): boolean =>
  message?.method === 'resources/read' ||
  (message?.method === 'tools/call' && !ONLY_READING.includes(objectAt(message, 'params').name))

const answer = async (call: RouteCall, mcp: Mcp, tools: Tools, watches: Watches): Promise<Result<unknown>> => {
  const { context, request, reply, body } = call
  const { principal: caller, callerAddress: address } = request
  const value = parseCallJson(body)
  // Only this status makes a client log in, or renew its token.
  if (isCall(value) && caller.id === ANONYMOUS.id && context.login?.hasIssuer())
    return scopeDenial(caller, 'call', 'every call of a tool needs one')
  const { problem } = call.query
  // Clients show only an error of JSON-RPC to their users.
  if (problem !== undefined)
    return jsonAnswer(reply.code(400), errorTo(value && mcpMessageOf(value), RPC_CODE.invalidParams, problem.message))
  const denial = call.query.tools && scopeRefusal(caller)
  if (denial !== undefined) return denial
  const selected = selectedFor(tools, call)
  const tag = value && allows(caller, 'call') ? followCancellation(call, value, tools, selected) : undefined
  const message = value && mcpMessageOf(value, asOneLine(body))
  const rejection = mcp.rejectionOf(message, carriedRequestHeaders(request.headers), body)
  if (rejection !== undefined) return jsonAnswer(reply.code(rejection.statusCode), rejection.body)
  if (message === undefined || !isRequest(message)) return jsonAnswer(reply.code(202), '', 'text/plain; charset=utf-8')
  if (message.method === 'subscriptions/listen' && isStateless(message) && hasSelection(call))
    return streamListChanges(call, watches, { stamp: () => stampOf(selectedFor(tools, call)), subscription: message })
  const window = request.headers[SESSION]?.slice(0, WINDOW_CHARS_MAX).toString()
  const trace = traceIn(message.params._meta) ?? traceIn(request.headers)
  const [{ sees }, signal, requestId] = [modelOf(call), leaving(reply), request.id]
  // One literal, because V8 is slow to spread an object into it.
  return writeAnswer(call, message, (onProgress) =>
    mcp.respond({
      context,
      request,
      message,
      tools,
      selected,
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
      response: reply.raw,
    }),
  )
}

/**
 * Before revision 2026-07-28, a client cancels with a request of its own, which has only the number of the call. The id of a
 * session tells two clients with one token apart. No node stores it, and it says which list the client began with. Returns the tag for this request.
 */
const followCancellation = (
  { request, reply }: RouteCall,
  message: JsonObject,
  tools: Tools,
  selected: SelectedTools | undefined,
): string | undefined => {
  const { method, params, id } = message
  if (method === 'initialize') reply.header(SESSION, selected ? `${randomUUID()}.${selected.stamp}` : randomUUID())
  const session = request.headers[SESSION]
  if (session === undefined) return undefined
  const tagOf = (number: Json | undefined): string => JSON.stringify([session, number]).slice(0, TAG_CHARS_MAX)
  if (method === 'notifications/cancelled' && isJsonObject(params))
    tools.cancel(tagOf(params.requestId), request.principal)
  return tagOf(id)
}
