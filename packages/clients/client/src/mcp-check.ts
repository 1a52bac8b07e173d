/**
 * Checks an MCP server without a handshake, which would open a session and may end that of a user or start a process.
 * It sends a request that the server refuses or answers by itself. Any JSON-RPC answer proves life, also an error.
 */
import { parseJsonObject } from '@rollcall/protocol'
import { answerIn, boundedText, isEventStream, mediaTypeOf, sseTransportOf } from './endpoint/bodies.ts'
import { MCP_REQUESTS } from './endpoint/mcp-requests.ts'
import { asksForLogin, type EndpointRequest, type McpDialect } from './endpoint-requests.ts'

type Ask = 'get' | 'ping' | 'stateless'

export interface McpAnswer {
  readonly isAlive: boolean
  readonly status: number
}

interface Reply extends McpAnswer {
  /** Status and media type. */
  readonly shape: string
  /** The GET has opened the stream of the SSE transport, which is as good as a handshake. */
  readonly isSse: boolean
}

/** Several libraries refuse an unknown session in plain words. A web page is longer. */
const REFUSAL_CHARS_MAX = 300
const FIRST_ASK_MS = 2_000
/** What a proxy answers for a server that is gone. */
export const isProxyError = (status: number): boolean => [502, 503, 504].includes(status)

export class McpCheck {
  #asks: { readonly first?: Ask; readonly last: Ask }
  /** Of a server without a JSON-RPC answer: how it answered right after a handshake. */
  #usualShape: string | undefined

  /** @param known the dialect, if a greeting has shown it. `onlyPosts` suits a server with sessions. */
  constructor(known: { readonly dialect?: McpDialect | undefined; readonly onlyPosts?: boolean } = {}) {
    const last = known.dialect === 'stateless' ? 'stateless' : 'ping'
    // A bridge without sessions starts a process for every POST, and the SSE transport opens a session for every GET.
    this.#asks = known.dialect === 'sse' || known.onlyPosts ? { last } : { first: 'get', last }
  }

  /** Call it right after a handshake. From then on, the answer that the server gives now counts as life. */
  async learn(request: EndpointRequest): Promise<McpAnswer> {
    const reply = await this.#ask(request)
    this.#learnFrom(reply)
    return reply
  }

  /** A server that asks for a login is alive. Rejects if there is no answer. */
  async run(request: EndpointRequest): Promise<McpAnswer> {
    const { isAlive, status, shape } = await this.#ask(request)
    return { isAlive: isAlive || shape === this.#usualShape, status }
  }

  /** Keeps the first request whose answer proves life, so that later checks send only that. */
  async #ask(request: EndpointRequest): Promise<Reply> {
    const { first, last } = this.#asks
    if (first === undefined) return replyTo(last, request)
    // A server that takes the GET for a stream may send nothing for a long time.
    const signal = AbortSignal.any([request.signal, AbortSignal.timeout(FIRST_ASK_MS)])
    const [tried] = await Promise.allSettled([replyTo(first, { ...request, signal })])
    const reply = tried.status === 'fulfilled' && tried.value.isAlive ? tried.value : await replyTo(last, request)
    const hasFirstAnswered = tried.status === 'fulfilled' && reply === tried.value
    if (reply.isAlive && !asksForLogin(reply.status)) this.#asks = { last: hasFirstAnswered ? first : last }
    if (tried.status === 'fulfilled' && tried.value.isSse) this.#learnFrom(reply)
    return reply
  }

  #learnFrom({ isAlive, status, shape }: Reply): void {
    if (isAlive || isProxyError(status)) return
    this.#asks = { last: this.#asks.last }
    this.#usualShape = shape
  }
}

const replyTo = async (ask: Ask, { url, fetch, signal }: EndpointRequest): Promise<Reply> => {
  const response = await fetch(url, { ...MCP_REQUESTS[ask], signal })
  const { status } = response
  try {
    const isAlive = asksForLogin(status) || (await isOfServer(response, ask))
    const stream = ask === 'get' ? await sseTransportOf(response) : undefined
    await Promise.allSettled([stream?.body?.cancel()])
    return { isAlive, status, shape: `${status} ${mediaTypeOf(response)}`, isSse: stream !== undefined }
  } finally {
    if (!response.bodyUsed) await Promise.allSettled([response.body?.cancel()])
  }
}

const isOfServer = async (response: Response, ask: Ask): Promise<boolean> => {
  if (isEventStream(response)) return ask !== 'get' && (await answerIn(response)) !== undefined
  if (mediaTypeOf(response) === 'text/html' && response.ok) return false
  // Not every server gives its errors the type of JSON.
  const text = await boundedText(response)
  const { jsonrpc, result, error } = parseJsonObject(text) ?? {}
  if (jsonrpc === '2.0' && (result ?? error) !== undefined) return true
  return (
    (response.status === 400 || response.status === 404) && text.length <= REFUSAL_CHARS_MAX && /session/i.test(text)
  )
}
