/** Connections to an MCP server over HTTP. Each has a limit of bytes, and ends the sessions that it opened. */
import { once } from 'node:events'
import { type Client, SSEClientTransport, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import {
  asksForLogin,
  EndpointFault,
  type EndpointRequest,
  endMcpSession,
  type McpDialect,
  reasonOf,
} from '@rollcall/client'
import {
  describeServer,
  LIST_BYTES_MAX,
  listTools,
  newClient,
  reportsChanges,
  subscribe,
  tooMuch,
  untilAborted,
} from './mcp-client.ts'
import { ANSWERS, fetchWith, resultOfStatus } from './requests.ts'
import type { CheckTarget, Detection, DetectOptions, ProbeOptions } from './types.ts'

const CONNECT_MS = 20_000

export class Connection {
  readonly client: Client
  readonly #request: EndpointRequest
  readonly #dialect: McpDialect
  readonly #end = new AbortController()
  readonly #sessions = new Set<string>()
  /** Called when the stream of notifications opens. Without it, Streamable HTTP opens none. */
  readonly #onStream: (() => void) | undefined
  bytes = 0
  bytesMax = LIST_BYTES_MAX
  /** Status with which the server asked for a login. */
  loginStatus: number | undefined
  readonly end = (reason?: unknown): void => this.#end.abort(reason)
  readonly #follow = (): void => this.end(this.#request.signal.reason)

  constructor(request: EndpointRequest, dialect: McpDialect, onStream?: () => void) {
    this.#request = request
    this.#dialect = dialect
    this.#onStream = onStream
    this.client = newClient(dialect === 'stateless' ? 'auto' : 'legacy')
    request.signal.addEventListener('abort', this.#follow)
    if (request.signal.aborted) this.#follow()
  }

  get signal(): AbortSignal {
    return this.#end.signal
  }

  open(): Promise<void> {
    const Transport = this.#dialect === 'sse' ? SSEClientTransport : StreamableHTTPClientTransport
    const transport = new Transport(new URL(this.#request.url), {
      fetch: (url, init) => this.#fetch(String(url), init ?? {}),
    })
    // The client does not close a transport that is still connecting.
    this.signal.addEventListener('abort', () => void transport.close())
    return untilAborted(this.signal, this.client.connect(transport))
  }

  async close(): Promise<void> {
    const { url, fetch, signal } = this.#request
    signal.removeEventListener('abort', this.#follow)
    this.end()
    await Promise.allSettled([this.client.close(), ...[...this.#sessions].map((id) => endMcpSession(url, fetch, id))])
  }

  async #fetch(url: string, init: RequestInit): Promise<Response> {
    const isStream = (init.method ?? 'GET') === 'GET'
    const resumes = new Headers(init.headers).has('last-event-id')
    if (isStream && !resumes && this.#dialect !== 'sse' && this.#onStream === undefined)
      return new Response(null, { status: 405 })
    const response = await this.#request.fetch(url, init)
    const { status, headers, body } = response
    const session = headers.get('mcp-session-id')
    if (session !== null) this.#sessions.add(session)
    if (asksForLogin(status)) this.loginStatus = status
    if (isStream && response.ok) this.#onStream?.()
    if (body === null) return response
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
      transform: (chunk, stream) => {
        this.bytes += chunk.length
        if (this.bytes > this.bytesMax) this.end(tooMuch(this.bytesMax))
        else stream.enqueue(chunk)
      },
    })
    void Promise.allSettled([body.pipeTo(writable, { signal: this.signal })]).then(() => {
      const isNeeded = this.#dialect === 'sse' || this.#onStream !== undefined
      if (isStream && response.ok && isNeeded) this.end(new EndpointFault('closed its stream'))
    })
    return new Response(readable, { status, headers })
  }
}

const PRIVATE = 'the tools are private to this login and not listed; --publish-private-tools lists them for all'

export const readMcp = async (
  request: EndpointRequest,
  dialect: McpDialect,
  options: DetectOptions,
  learn: (part: Partial<Detection>) => void,
): Promise<Omit<Detection, 'target'>> => {
  const connection = new Connection(request, dialect)
  const { client, signal } = connection
  try {
    await connection.open()
    learn({ ...describeServer(client), reportsChanges: reportsChanges(client) })
    const { isPrivate, ...listed } = await listTools(client, signal, () => {
      connection.bytes = 0
    })
    // Libraries mark every list as private by default. Without a login, it is the list that anyone gets.
    const hasLogin = options.isSecretUrl === true || Object.keys(options.headers ?? {}).length > 0
    if (isPrivate && hasLogin && !options.publishesPrivateTools) return { ...ANSWERS, tools: [], problem: PRIVATE }
    return { ...ANSWERS, ...listed }
  } catch (error) {
    if (connection.loginStatus !== undefined) return resultOfStatus(request.url, connection.loginStatus)
    if (signal.aborted) throw signal.reason
    throw error instanceof EndpointFault ? error : new EndpointFault(`cannot be read: ${reasonOf(error)}`)
  } finally {
    await connection.close()
  }
}

/**
 * Calls `onChange` when the server reports new tools, and once the stream is open, since earlier reports are lost.
 * Resolves when the stream has ended or cannot be opened.
 */
export const listenToMcp = async (
  { url, dialect = 'stateless' }: CheckTarget,
  { headers, signal }: ProbeOptions & { readonly signal: AbortSignal },
  onChange: () => void,
): Promise<void> => {
  const connection = new Connection({ url, fetch: fetchWith(url, headers), signal }, dialect, onChange)
  const timer = setTimeout(connection.end, CONNECT_MS)
  const isOpen = (): void => {
    clearTimeout(timer)
    onChange()
  }
  try {
    await connection.open()
    await untilAborted(connection.signal, subscribe(connection.client, onChange, connection.end))
    isOpen()
    if (!connection.signal.aborted) await once(connection.signal, 'abort')
  } catch {
    // The periodic check and the refresh report what is wrong with the server.
    connection.end()
  } finally {
    clearTimeout(timer)
    await connection.close()
  }
}
