/** What node and watcher tell each other about one request at the own address of a service (R12). */

import { type Callable, failureInLine, offerDenial } from './calls.ts'
import { type JsonObject, parseJsonObject, textsIn } from './canonical-json.ts'
import { ambiguityIn, contradictingHeader, type McpMessage, objectAt, parseMcpMessage } from './mcp-message.ts'
import { type PermitJson, permitIn } from './permit.ts'
import { type Failure, fail, ok, type Result } from './result.ts'

export const CARRY_PATH = '/mcp'

type Headers = Readonly<Record<string, string>>

export interface CarriedRequest {
  readonly instance: string
  readonly caller: string
  readonly callerName?: string | undefined
  /** Names and ids of the teams of the caller. */
  readonly teams: readonly string[]
  /** The node would try another instance if this one has no room. */
  readonly hasOthers: boolean
  readonly verb: 'POST' | 'GET' | 'DELETE'
  /** The watcher's part of the id of the session. */
  readonly session: string | undefined
  readonly headers: Headers
  /** Present if the node logs the request. */
  readonly callId?: string | undefined
  /** Absent if no rule concerns the service. */
  readonly permit?: PermitJson | undefined
  /** Of a POST. */
  readonly message: McpMessage | undefined
}

/** The caller's token, its cookies and all that describes its connection stay at the node. */
const REQUEST_HEADER = /^(?:accept|last-event-id|trace(?:parent|state)|mcp-(?:protocol-version|method|name|param-.+))$/
/** A server's `WWW-Authenticate` would send the caller's login elsewhere, and its cookies would be those of the node. */
const ANSWER_HEADER = /^(?:content-type|allow|retry-after|mcp-protocol-version)$/

const only = (pattern: RegExp, headers: object): Headers =>
  Object.fromEntries(Object.entries(headers).filter(([name, value]) => pattern.test(name) && typeof value === 'string'))

export const carriedRequestHeaders = (headers: object): Headers => only(REQUEST_HEADER, headers)
export const carriedAnswerHeaders = (headers: object): Headers => only(ANSWER_HEADER, headers)

export const isEventStream = (headers: Headers): boolean => /^text\/event-stream/i.test(headers['content-type'] ?? '')

/** True for a request that only waits for notifications, and so may stay open for days. */
export const isListening = ({ verb, message }: Pick<CarriedRequest, 'verb' | 'message'>): boolean =>
  verb === 'GET' || message?.method === 'subscriptions/listen'

/** Returns the tool that a message calls. One whose name is no text has a name that no owner offers. */
export const calledTool = (message: McpMessage | undefined): string | undefined => {
  if (message?.method !== 'tools/call') return undefined
  return typeof message.params.name === 'string' ? message.params.name : ''
}

/** Returns a failure if a server might read another method or tool in a request than we do. */
export const unclearRequest = ({
  message,
  headers,
}: Pick<CarriedRequest, 'message' | 'headers'>): Failure | undefined => {
  const header = message && contradictingHeader(message, headers)
  if (header === undefined) return message && ambiguityIn(message)
  return fail('malformed', `the header ${header} contradicts the body`, { header })
}

export const carriedDenial = (callable: Callable, request: CarriedRequest): Failure | undefined =>
  unclearRequest(request) ?? offerDenial(callable, calledTool(request.message), request.teams)

/** Two lines, so that a watcher of release 0.3 can never take the caller's message for a request of the node. */
export const formatCarriedRequest = ({ message, ...rest }: CarriedRequest): string =>
  `${JSON.stringify(rest)}\n${message?.text ?? ''}`

export const parseCarriedRequest = (text: string): CarriedRequest | undefined => {
  const end = text.indexOf('\n')
  const { instance, caller, callerName, teams, hasOthers, verb, session, headers, callId, permit } =
    parseJsonObject(text.slice(0, end)) ?? {}
  const message = verb === 'POST' ? parseMcpMessage(text.slice(end + 1)) : undefined
  if (typeof instance !== 'string' || typeof caller !== 'string') return undefined
  if (verb !== 'GET' && verb !== 'DELETE' && message === undefined) return undefined
  return {
    instance,
    caller,
    ...(typeof callerName === 'string' && { callerName }),
    teams: textsIn(teams),
    hasOthers: hasOthers === true,
    verb: verb as CarriedRequest['verb'],
    session: typeof session === 'string' ? session : undefined,
    headers: carriedRequestHeaders(objectAt(headers)),
    ...(typeof callId === 'string' && { callId }),
    ...(permit !== undefined && { permit: permitIn(permit) }),
    message,
  }
}

/** `resumable`: the server has ended the stream, and the client can ask for the rest. */
const OUTCOMES = ['ok', 'tool_error', 'agent_error', 'forbidden', 'canceled', 'resumable'] as const
export type CarriedOutcome = (typeof OUTCOMES)[number]

export interface CarriedHead extends JsonObject {
  readonly statusCode: number
  readonly headers: Headers
  /** The watcher's part of the id of a new session. */
  readonly session?: string | undefined
}

/** One line of an answer. The first has the head, and the last the outcome. */
export interface CarriedPiece extends JsonObject {
  readonly head?: CarriedHead | undefined
  /** Whole events of a stream, or the whole body. */
  readonly text?: string | undefined
  readonly outcome?: CarriedOutcome | undefined
}

/** An empty line, which keeps the connection alive, is an empty piece. */
export const parseCarriedLine = (text: string): Result<CarriedPiece> => {
  const line = (text !== '' && parseJsonObject(text)) || {}
  const { statusCode, headers, session } = objectAt(line, 'head')
  const head = typeof statusCode === 'number' && {
    statusCode,
    headers: carriedAnswerHeaders(objectAt(headers)),
    session: typeof session === 'string' ? session : undefined,
  }
  return (
    failureInLine(line) ??
    ok({
      head: head || undefined,
      text: typeof line.text === 'string' ? line.text : undefined,
      outcome: OUTCOMES.find((known) => known === line.outcome),
    })
  )
}
