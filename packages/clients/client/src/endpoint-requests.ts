/** Single requests that tell whether an endpoint answers. Each reads a bounded amount. */
import { isJsonObject, type JsonObject } from '@rollcall/protocol'
import { answerIn, sseTransportOf } from './endpoint/bodies.ts'
import { MCP_REQUESTS, MCP_VERSION, openedSession } from './endpoint/mcp-requests.ts'
import type { Fetch } from './http/exchange.ts'

export { boundedText, EndpointFault } from './endpoint/bodies.ts'

/** `sessions`: Streamable HTTP up to revision 2025-11-25, which starts with `initialize`. `sse`: the older transport. */
export type McpDialect = 'stateless' | 'sessions' | 'sse'

export interface McpGreeting {
  /** Undefined if the answer is not that of an MCP server. */
  readonly dialect: McpDialect | undefined
  readonly status: number
  /** The server asks for a login in the way of MCP, with the address of its OAuth metadata. */
  readonly namesMetadata: boolean
}

/** A greeting whose session is still open, so that the caller can go on in it. */
export interface McpOpening extends McpGreeting {
  readonly session?: string | undefined
  /** Result of `server/discover` or `initialize`. */
  readonly result?: JsonObject | undefined
  /** The stream of the SSE transport, from its first byte. */
  readonly stream?: Response | undefined
  /** `status` is the answer to a GET, which the SSE transport begins with, and not to a POST. */
  readonly isOfGet?: boolean | undefined
  /** The JSON-RPC error with which the server refused `initialize`. */
  readonly refusal?: JsonObject | undefined
  /** A greeting met an error of the server or its proxy, so the refusal may pass. */
  readonly hasFailed?: boolean | undefined
}

export interface EndpointRequest {
  readonly url: string
  readonly fetch: Fetch
  readonly signal: AbortSignal
}

const UNSUPPORTED_VERSION = -32022
const END_SESSION_MS = 2_000

export const asksForLogin = (status: number): boolean => status === 401 || status === 403

/** Tries the dialects of MCP, the newest or the `known` one first, and leaves no session. Rejects without a usable answer. */
export const greetMcp = async (request: EndpointRequest, known?: McpDialect): Promise<McpGreeting> => {
  const { dialect, status, namesMetadata, session, stream } = await openMcp(request, known)
  await Promise.allSettled([stream?.body?.cancel()])
  if (session !== undefined) await endMcpSession(request.url, request.fetch, session)
  return { dialect, status, namesMetadata }
}

/** Like `greetMcp`, but the caller ends the session or the stream. */
export const openMcp = async (request: EndpointRequest, known: McpDialect = 'stateless'): Promise<McpOpening> => {
  let refused: McpOpening = { dialect: undefined, status: 0, namesMetadata: false }
  let unadmitted: McpOpening | undefined
  let hasFailed = false
  for (const dialect of new Set<McpDialect>([known, 'stateless', 'sessions', 'sse'])) {
    const opening = await greetIn(dialect, request)
    if (opening.dialect !== undefined) return opening
    // Some servers answer 401 to anything outside a session, whatever the login. Only the handshake tells.
    const isRefused = asksForLogin(opening.status)
    if (isRefused && dialect === 'stateless') unadmitted = opening
    else if (isRefused) return opening
    if (dialect === 'sessions' && unadmitted !== undefined) return unadmitted
    if (dialect === 'sessions') refused = { ...opening, namesMetadata: false }
    hasFailed ||= opening.status >= 500
  }
  return unadmitted ?? { ...refused, hasFailed }
}

const greetIn = async (asked: McpDialect, request: EndpointRequest): Promise<McpOpening> => {
  const { url, fetch: ask, signal } = request
  const response = await ask(url, { ...MCP_REQUESTS[asked], signal })
  const { status, headers } = response
  const namesMetadata = /resource_metadata=/i.test(headers.get('www-authenticate') ?? '')
  const session = openedSession(response)
  let dialect: McpDialect | undefined
  let isAccepted = asked === 'sessions' && response.ok
  try {
    if (asked === 'sse') {
      const stream = await sseTransportOf(response)
      dialect = stream && asked
      return { dialect, status, namesMetadata, stream, isOfGet: true }
    }
    const message = await answerIn(response)
    const [result, error] = [message?.result, message?.error].map((part) => (isJsonObject(part) ? part : undefined))
    isAccepted &&= error === undefined
    const isGreeted = result?.[asked === 'stateless' ? 'supportedVersions' : 'protocolVersion'] !== undefined
    const isNewer = asked === 'stateless' && error?.code === UNSUPPORTED_VERSION && !offersOnlyOlder(error)
    if (!isGreeted && !isNewer) return { dialect, status, namesMetadata, refusal: error }
    dialect = asked
    return { dialect, status, namesMetadata, session, result }
  } finally {
    if (!response.bodyUsed) await Promise.allSettled([response.body?.cancel()])
    // The session that a refusal names may be that of a user.
    if (isAccepted && dialect === undefined && session !== undefined) await endMcpSession(url, ask, session)
  }
}

const offersOnlyOlder = ({ data }: JsonObject): boolean =>
  isJsonObject(data) &&
  Array.isArray(data.supported) &&
  data.supported.every((version) => String(version) < MCP_VERSION)

/** Has a time limit of its own, because a session must also end after a request that was aborted. Never rejects. */
export const endMcpSession = async (url: string, ask: Fetch, session: string): Promise<void> => {
  const init = { method: 'DELETE', headers: { 'mcp-session-id': session }, signal: AbortSignal.timeout(END_SESSION_MS) }
  await Promise.allSettled([ask(url, init).then((response) => response.body?.cancel())])
}
