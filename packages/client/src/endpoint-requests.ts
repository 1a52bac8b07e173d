/** Single requests that tell whether an endpoint answers. Each reads a bounded amount and leaves no session behind. */
import { isJsonObject, type JsonObject, LIMITS, parseJsonObject } from '@rollcall/protocol'
import { chunksOf, type Fetch } from './http/exchange.ts'
import { SseParser } from './http/sse.ts'

/** `sessions`: Streamable HTTP up to revision 2025-11-25, which starts with `initialize`. `sse`: the older transport. */
export type McpDialect = 'stateless' | 'sessions' | 'sse'

export interface McpGreeting {
  /** Undefined if the answer is not that of an MCP server. */
  readonly dialect: McpDialect | undefined
  readonly status: number
  /** The server asks for a login in the way of MCP, with the address of its OAuth metadata. */
  readonly namesMetadata: boolean
}

export interface EndpointRequest {
  readonly url: string
  readonly fetch: Fetch
  readonly signal: AbortSignal
}

/** A server that answers, but not in a usable way. The message continues a sentence that starts with its URL. */
export class EndpointFault extends Error {}

export const asksForLogin = (status: number): boolean => status === 401 || status === 403

const VERSION = '2026-07-28'
const UNSUPPORTED_VERSION = -32022
const CLIENT = { name: 'rollcall', version: '1' }
const BYTES_MAX = 2 * LIMITS.contentBytesMax
const END_SESSION_MS = 2_000

const post = (method: string, params: JsonObject, headers: Record<string, string> = {}): RequestInit => ({
  method: 'POST',
  headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json', ...headers },
  body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
})

const GREETINGS: Readonly<Record<McpDialect, RequestInit>> = {
  stateless: post(
    'server/discover',
    {
      _meta: {
        'io.modelcontextprotocol/protocolVersion': VERSION,
        'io.modelcontextprotocol/clientCapabilities': {},
        'io.modelcontextprotocol/clientInfo': CLIENT,
      },
    },
    { 'mcp-protocol-version': VERSION, 'mcp-method': 'server/discover' },
  ),
  sessions: post('initialize', { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: CLIENT }),
  sse: { headers: { accept: 'text/event-stream' } },
}

/** Tries the dialects of MCP, the newest or the `known` one first. Rejects if there is no usable answer. */
export const greetMcp = async (request: EndpointRequest, known: McpDialect = 'stateless'): Promise<McpGreeting> => {
  let status = 0
  for (const dialect of new Set<McpDialect>([known, 'stateless', 'sessions', 'sse'])) {
    const greeting = await greetIn(dialect, request)
    if (greeting.dialect !== undefined || asksForLogin(greeting.status)) return greeting
    if (dialect === 'sessions') status = greeting.status
  }
  return { dialect: undefined, status, namesMetadata: false }
}

const greetIn = async (dialect: McpDialect, request: EndpointRequest): Promise<McpGreeting> => {
  const { url, fetch: ask, signal } = request
  const response = await ask(url, { ...GREETINGS[dialect], signal })
  const { status, headers } = response
  try {
    const namesMetadata = /resource_metadata=/i.test(headers.get('www-authenticate') ?? '')
    return { dialect: await dialectOf(response, dialect, signal), status, namesMetadata }
  } finally {
    if (!response.bodyUsed) await Promise.allSettled([response.body?.cancel()])
    // Some servers open a session even for a request that they reject.
    const session = headers.get('mcp-session-id')
    if (session !== null) await endMcpSession(url, ask, session)
  }
}

const dialectOf = async (
  response: Response,
  asked: McpDialect,
  signal: AbortSignal,
): Promise<McpDialect | undefined> => {
  const type = response.headers.get('content-type')?.toLowerCase() ?? ''
  const dialectIn = (message: JsonObject | undefined): McpDialect | undefined => {
    const { result, error } = message ?? {}
    if (isJsonObject(error))
      return error.code === UNSUPPORTED_VERSION && asked === 'stateless' && !offersOnlyOlder(error) ? asked : undefined
    if (!isJsonObject(result)) return undefined
    return result[asked === 'stateless' ? 'supportedVersions' : 'protocolVersion'] === undefined ? undefined : asked
  }
  if (type.includes('json') && asked !== 'sse') return dialectIn(parseJsonObject(await boundedText(response, signal)))
  if (!type.startsWith('text/event-stream')) return undefined
  const parser = new SseParser()
  for await (const piece of piecesOf(response, signal)) {
    for (const { event, data } of parser.push(piece)) {
      if (event === 'endpoint') return 'sse'
      if (asked === 'sse') return undefined
      const message = parseJsonObject(data)
      if ((message?.result ?? message?.error) !== undefined) return dialectIn(message)
    }
  }
  return undefined
}

const offersOnlyOlder = ({ data }: JsonObject): boolean =>
  isJsonObject(data) && Array.isArray(data.supported) && data.supported.every((version) => String(version) < VERSION)

/** Has a time limit of its own, because a session must also end after a request that was aborted. Never rejects. */
export const endMcpSession = async (url: string, ask: Fetch, session: string): Promise<void> => {
  const init = { method: 'DELETE', headers: { 'mcp-session-id': session }, signal: AbortSignal.timeout(END_SESSION_MS) }
  await Promise.allSettled([ask(url, init).then((response) => response.body?.cancel())])
}

async function* piecesOf({ body }: Response, signal: AbortSignal): AsyncGenerator<string> {
  if (body === null) return
  const decoder = new TextDecoder()
  let bytes = 0
  for await (const chunk of chunksOf(body, signal)) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new EndpointFault(`sent more than ${BYTES_MAX / 2 ** 20} MiB`)
    yield decoder.decode(chunk, { stream: true })
  }
}

/** Reads a body. @throws EndpointFault if it is far larger than any card or greeting. */
export const boundedText = async (response: Response, signal: AbortSignal): Promise<string> => {
  let text = ''
  for await (const piece of piecesOf(response, signal)) text += piece
  return text
}
