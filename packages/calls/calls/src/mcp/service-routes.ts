/** `/mcp/TEAM/NAME`: the own address of a callable service, at which an editor speaks with the server itself (R12). */
import { concealed, lookUpService, mayKnow, scopeRefusal } from '@rollcall/access'
import { bodyText, field, type Input, inPath, jsonAnswer, retryAfterSeconds } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  beforeSending,
  type CallFailure,
  calledTool,
  carriedRequestHeaders,
  ERRORS,
  errorTo,
  fail,
  isRequest,
  isStateless,
  type McpMessage,
  mayHaveRun,
  methodHas,
  notRun,
  ok,
  parseMcpMessage,
  quoteText,
  type Result,
  RPC_CODE,
  responseTo,
  reworded,
  traceIn,
  unclearRequest,
  WINDOW_CHARS_MAX,
  WINDOW_HEADER,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { EnteredCalls } from '../calling/entered-calls.ts'
import type { McpCall } from '../requests/request.ts'
import { ClientAnswer } from './client-answer.ts'
import { JsonRpcError, JsonRpcMessage, MCP_ROUTE, modelOf } from './routes.ts'

type ServiceCall = Call<{ readonly team: string; readonly name: string }, undefined, string | undefined>

const PATH = inPath({
  team: field.segment({ description: 'Name of the team.' }),
  name: field.segment({ description: 'Name of its service.' }),
})
const BODY: Input<string> = { schema: () => JsonRpcMessage, read: (request) => ok(bodyText(request)) }
const NO_MESSAGE = fail('malformed', 'invalid body: expected one JSON-RPC message, and no batch')

const VERBS = {
  POST: { id: 'sendToService', summary: 'Send one MCP message to a callable service', answer: JsonRpcMessage },
  GET: { id: 'listenToService', summary: 'Listen to what a service sends in an MCP session', answer: Type.String() },
  DELETE: { id: 'endServiceSession', summary: 'End an MCP session at a service', answer: Type.String() },
} as const

export const serviceRoutes = (calls: EnteredCalls): readonly Route[] =>
  (['POST', 'GET', 'DELETE'] as const).map((verb) =>
    route({
      id: VERBS[verb].id,
      endpoint: `${verb} /mcp/:team/:name`,
      ...MCP_ROUTE,
      hasHead: false,
      // A stranger writes the answer, and the dashboard has the same origin.
      headers: { 'content-security-policy': "default-src 'none'; sandbox" },
      ...(verb === 'GET' ? { endless: true } : { isCall: () => true }),
      params: PATH,
      ...(verb === 'POST' && { body: BODY }),
      docs: {
        summary: VERBS[verb].summary,
        description: 'Streamable HTTP, as the server itself speaks it. Requires a token with the scope call.',
        tag: 'search',
        responses: { 200: VERBS[verb].answer },
        error: JsonRpcError,
        ...(verb === 'GET' && { produces: 'text/event-stream' }),
      },
      handler: (call: ServiceCall) => answer(calls, verb, call),
    }),
  )

const answer = async (calls: EnteredCalls, verb: McpCall['verb'], call: ServiceCall): Promise<Result<unknown>> => {
  const { context, request, reply, params, body } = call
  const { principal: caller, callerAddress: address, id: requestId } = request
  // Only its status and its challenge make a client log in, or renew its token.
  const denial = scopeRefusal(caller)
  if (denial !== undefined) return denial
  const message = body === undefined ? undefined : parseMcpMessage(body)
  const headers = carriedRequestHeaders(request.headers)
  const unclear = verb === 'POST' && message === undefined ? NO_MESSAGE : unclearRequest({ message, headers })
  if (unclear !== undefined) return refuse(call, message, beforeSending(unclear))
  const { found, leadsTo } = lookUpService(context.registry, { handle: params.team.toLowerCase(), name: params.name })
  const title = `${params.team}/${params.name}`
  const viewer = modelOf(call)
  const trace = traceIn(message?.params._meta) ?? traceIn(request.headers)
  const client = new ClientAnswer(reply)
  const [name, asker] = [calledTool(message), { ...viewer, trace, address, requestId, signal: client.left }]
  if (leadsTo === undefined || !mayKnow(context.registry, viewer, leadsTo)) {
    if (leadsTo && name !== undefined) calls.logConcealed(asker, { service: leadsTo, name })
    const words =
      viewer.sees === 'usable'
        ? `no service that you may use now has the name ${quoteText(title)}`
        : `no service has the name ${quoteText(title)}; \`rollcall ls\` shows the names`
    return refuse(call, message, notRun('service_not_found', words))
  }
  if (!found.ok) return refuse(call, message, beforeSending(found))
  const service = found.value
  const window = request.headers[WINDOW_HEADER]?.toString().slice(0, WINDOW_CHARS_MAX)
  const session = { kind: 'client', id: request.headers['mcp-session-id']?.toString(), window } as const
  const sent = await calls.send(
    { session, verb, headers, message, onFrame: (one) => client.write(one), response: reply.raw, ...asker },
    service,
  )
  const result =
    sent.ok || name === undefined
      ? sent
      : reworded(sent, concealed(context.registry, viewer, ok({ service, name }), sent))
  if (!client.hasBegun)
    return refuse(call, message, result.ok ? mayHaveRun('call_interrupted', 'the answer is empty') : result)
  const isAwaited = message !== undefined && isRequest(message) && !methodHas(message.method, 'listens')
  client.end(result.ok || !isAwaited ? undefined : errorOf(message, result))
  return ok(undefined)
}

const errorOf = (message: McpMessage | undefined, { code, message: words, details, ran }: CallFailure): string => {
  // A model can correct these, and many editors show it only the errors that come as a result.
  if (message?.method === 'tools/call' && ['validation_failed', 'task_lost', 'login_required'].includes(code)) {
    const result = { content: [{ type: 'text', text: `${code}: ${words}` }], isError: true }
    return responseTo(
      message,
      'result',
      JSON.stringify({ ...result, ...(isStateless(message) && { resultType: 'complete' }) }),
    )
  }
  const invalid = details?.header === undefined ? RPC_CODE.invalidRequest : RPC_CODE.headerMismatch
  const number = code === 'malformed' ? invalid : code === 'forbidden' ? RPC_CODE.invalidParams : RPC_CODE.internal
  return errorTo(message, number, `${code}: ${words}`, { error: code, ran })
}

/** Within a conversation, a failure is the response to its request, because many clients give up a server after an HTTP error. */
const refuse = (
  { request, reply }: ServiceCall,
  message: McpMessage | undefined,
  failure: CallFailure,
): Result<string> => {
  const isWithin = message !== undefined && isRequest(message) && !methodHas(message.method, 'greets')
  // This status makes a client begin a new session.
  const hasEnded = failure.code === 'session_ended' && request.headers['mcp-session-id'] !== undefined
  const hasStatus = !isWithin || ['malformed', 'service_not_found'].includes(failure.code)
  const retryAfter = retryAfterSeconds(failure)
  if (hasStatus && retryAfter !== undefined) reply.header('retry-after', retryAfter)
  return jsonAnswer(reply.code(hasEnded ? 404 : hasStatus ? ERRORS[failure.code].http : 200), errorOf(message, failure))
}
