/** Serves a client from a session that the watcher has begun: that of a shared server, or that of a caller without sessions. */

import {
  changedMessage,
  HANDSHAKE_VERSION,
  isRequest,
  isStateless,
  type McpMessage,
  mcpMessage,
  methodHas,
  objectAt,
  responseTo,
  servedOf,
  type Tool,
  textAt,
  withTextAt,
} from '@rollcall/protocol'
import type { McpClient } from '@rollcall/upstream'
import { acceptsStream, type Greeting, type Outgoing, SUBSCRIPTION, untilAborted } from '@rollcall/upstream'
import { TASK_NOTICE } from '../agents/agent-channel.ts'
import { asOlderResponse, withLogs } from './older-client.ts'
import type { Reply } from './reply.ts'

/** True if the client has begun with a handshake, and the session has none. */
export const isOlderThan = ({ greeting }: McpClient, message: McpMessage): boolean =>
  greeting.isStateless && !isStateless(message)

/** @param tool the one that an older client calls. @throws Error, or `NotSent` if nothing has run. */
export const serveGuest = async (
  session: McpClient,
  sent: Outgoing,
  reply: Reply,
  isShared: boolean,
  tool: Tool | undefined,
): Promise<void> => {
  const { message, signal, callerHeaders, onStatus } = sent
  if (message === undefined) return listen(session, reply, signal)
  if (!isRequest(message)) return
  const { greeting, channel } = session
  const answer = (result: string): void =>
    void reply.onPart({ message: mcpMessage(responseTo(message, 'result', result)) })
  if (message.method === 'initialize') return answer(greetingFor(message, greeting))
  const isOwn = methodHas(message.method, 'answeredForGuest') && (isShared || greeting.isStateless)
  if (!isStateless(message) && (isOwn || message.method === 'ping')) return answer('{}')
  const headers = Object.entries(sent.headers).filter(([name]) => /^(?:mcp-param-|trace)/.test(name))
  // On one connection, nothing tells whose call a line of the log is about.
  const isAnybodys = ({ method, params }: McpMessage): boolean =>
    isShared &&
    channel.isPipe &&
    method !== 'notifications/progress' &&
    objectAt(params, '_meta')[SUBSCRIPTION] === undefined
  const pass = (one: McpMessage): Promise<void> | undefined => reply.onPart({ message: withIdsOf(message, one) })
  const onNotification: typeof pass = (one) =>
    one.method === TASK_NOTICE || (acceptsStream(sent.headers) && !isAnybodys(one)) ? pass(one) : undefined
  const options = { signal, headers: Object.fromEntries(headers), callerHeaders, onNotification, onStatus }
  if (!isOlderThan(session, message)) return pass(await session.ask(message, options))
  reply.adapted = (response) => asOlderResponse(response, tool?.outputSchema)
  await pass(await session.askInRounds(withLogs(message), { ...options, inputSchema: tool?.inputSchema }))
}

/** Gives a message about a request the ids that the guest has chosen, in place of those of our client. */
const withIdsOf = ({ text }: McpMessage, message: McpMessage): McpMessage => {
  const { method, value } = message
  if (method === 'notifications/progress')
    return changedMessage(message, ['params', 'progressToken'], textAt(text, 'params', '_meta', 'progressToken'))
  const meta = [method === undefined ? 'result' : 'params', '_meta']
  const named = method === undefined ? changedMessage(message, ['id'], textAt(text, 'id')) : message
  if (objectAt(value, ...meta)[SUBSCRIPTION] === undefined) return named
  return changedMessage(named, [...meta, SUBSCRIPTION], textAt(text, 'id'))
}

const listen = async (session: McpClient, reply: Reply, signal: AbortSignal): Promise<void> => {
  const listener = (message: McpMessage): void => void reply.onPart({ message })
  // Without a listener, our client holds no stream at a server that has no sessions.
  session.listen({ onOpen: () => undefined, onEnd: () => true })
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
  // Without a handshake, a server has no such method.
  const served = servedOf(capabilities, (method) => method !== 'resources/subscribe')
  return JSON.stringify({
    protocolVersion,
    capabilities: served,
    serverInfo: { name: '', version: '', ...info },
    instructions,
  })
}
