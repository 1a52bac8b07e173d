/** Serves a client from a session that the watcher has begun: that of a shared server, or that of a caller without sessions. */
import {
  type CarriedRequest,
  isRequest,
  isStateless,
  MCP_META,
  type McpMessage,
  mcpMessage,
  objectAt,
  responseTo,
  withTextAt,
} from '@rollcall/protocol'
import { type Headers, untilAborted } from '../channels/channel.ts'
import { type Greeting, HANDSHAKE_VERSION } from '../channels/greeting.ts'
import type { OwnSession } from '../channels/own-session.ts'
import type { Reply } from './reply.ts'

/** Each would change the session of the others, or does not exist in a session without a handshake. */
const ANSWERED_HERE: ReadonlySet<string | undefined> = new Set(['logging/setLevel', 'resources/unsubscribe'])

export interface Visit {
  readonly request: CarriedRequest
  readonly reply: Reply
  readonly signal: AbortSignal
  readonly isShared: boolean
  readonly callerHeaders: Headers | undefined
}

/** @throws Error, or `NotSent` if nothing has run. */
export const serveGuest = async (
  session: OwnSession,
  { request, reply, signal, isShared, callerHeaders }: Visit,
): Promise<void> => {
  const { message } = request
  if (message === undefined) return listen(session, reply, signal)
  if (!isRequest(message)) return
  const { greeting, channel } = session
  const answer = (result: string): void =>
    void reply.onPart({ message: mcpMessage(responseTo(message, 'result', result)) })
  if (message.method === 'initialize') return answer(greetingFor(message, greeting))
  const isOwn = ANSWERED_HERE.has(message.method) && (isShared || greeting.isStateless)
  if (!isStateless(message) && (isOwn || message.method === 'ping')) return answer('{}')
  const headers = Object.entries(request.headers).filter(([name]) => /^(?:mcp-param-|trace)/.test(name))
  // On one connection, nothing tells whose call a line of the log is about.
  const isAnybodys = ({ method, params }: McpMessage): boolean =>
    isShared &&
    channel.isPipe &&
    method !== 'notifications/progress' &&
    objectAt(params, '_meta')[`${MCP_META}subscriptionId`] === undefined
  const takesStream = /text\/event-stream|\*\/\*/.test(request.headers.accept ?? '*/*')
  const response = await session.pass(message, {
    signal,
    headers: Object.fromEntries(headers),
    callerHeaders,
    onNotification: (one) => (takesStream && !isAnybodys(one) ? reply.onPart({ message: one }) : undefined),
  })
  await reply.onPart({ message: response })
}

const listen = async (session: OwnSession, reply: Reply, signal: AbortSignal): Promise<void> => {
  const listener = (message: McpMessage): void => void reply.onPart({ message })
  session.listen()
  session.listeners.add(listener)
  await untilAborted(signal, new Promise(() => undefined)).finally(() => session.listeners.delete(listener))
}

/** Answers a client's `initialize` with what the server has told the watcher. */
const greetingFor = ({ params }: McpMessage, greeting: Greeting): string => {
  const { isStateless: hasNoHandshake, capabilities, info, instructions, text } = greeting
  const newest = hasNoHandshake ? HANDSHAKE_VERSION : greeting.version
  const asked = params.protocolVersion
  const protocolVersion = typeof asked === 'string' && asked < newest ? asked : newest
  if (!hasNoHandshake) return withTextAt(text, ['protocolVersion'], JSON.stringify(protocolVersion))
  return JSON.stringify({ protocolVersion, capabilities, serverInfo: { name: '', version: '', ...info }, instructions })
}
