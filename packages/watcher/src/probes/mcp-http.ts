/** Connections to an MCP server over HTTP. Each has a limit of bytes, and ends the sessions that it opened. */
import { setMaxListeners } from 'node:events'
import { type Client, SSEClientTransport, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { asksForLogin, EndpointFault, type EndpointRequest, endMcpSession, type McpOpening } from '@rollcall/client'
import { parseJsonObject } from '@rollcall/protocol'
import { LOST_ANSWER, MESSAGE_BYTES_MAX, tooMuch, untilAborted } from '../channels/channel.ts'
import { newClient, PATIENT } from './mcp-client.ts'
import type { Transport } from './types.ts'

/** Follows the stream in which a server with a handshake sends its notifications. */
export interface StreamListener {
  /** Asked before the stream of Streamable HTTP is opened. */
  wantsStream(): boolean
  onOpen(): void
  /** `isClean`: the server ended it, and it did not break. */
  onClose(isClean: boolean): void
  /** The server has answered the request for the stream with an error, or not at all. */
  onRefusal(status: number | undefined): void
}

/** Goes on where a greeting has stopped, so that greeting and reading take one session. */
export class Connection {
  readonly client: Client
  readonly #opening: McpOpening
  readonly #listener: StreamListener | undefined
  readonly #end = new AbortController()
  readonly #sessions = new Set<string>()
  #request: EndpointRequest
  #isGreeted = false
  #closed: Promise<void> | undefined
  bytes = 0
  bytesMax = MESSAGE_BYTES_MAX
  /** Status with which the server asked for a login. */
  loginStatus: number | undefined
  readonly end = (reason?: unknown): void => this.#end.abort(reason)
  readonly #follow = (): void => this.end(this.#request.signal.reason)

  constructor(request: EndpointRequest, opening: McpOpening, listener?: StreamListener) {
    // The body of each open request listens.
    setMaxListeners(0, this.signal)
    this.#request = request
    this.#opening = opening
    this.#listener = listener
    this.client = newClient(opening.dialect === 'stateless' ? 'auto' : 'legacy')
    if (opening.session !== undefined) this.#sessions.add(opening.session)
    this.use(request)
  }

  get signal(): AbortSignal {
    return this.#end.signal
  }

  get transport(): Transport {
    return this.#opening.dialect === 'sse' ? 'sse' : 'streamable-http'
  }

  /** The server keeps something for this connection, of which it may have only one. */
  get hasSession(): boolean {
    return this.#sessions.size > 0 || this.#opening.dialect === 'sse'
  }

  /** Sends further requests as part of this one, and ends when its signal aborts. */
  use(request: EndpointRequest): void {
    this.#request.signal.removeEventListener('abort', this.#follow)
    this.#request = request
    request.signal.addEventListener('abort', this.#follow)
    if (request.signal.aborted) this.#follow()
  }

  open(): Promise<void> {
    const Kind = this.#opening.dialect === 'sse' ? SSEClientTransport : StreamableHTTPClientTransport
    const transport = new Kind(new URL(this.#request.url), {
      fetch: (url, init) => this.#fetch(String(url), init ?? {}),
    })
    // The client does not close a transport that is still connecting.
    this.signal.addEventListener('abort', () => void transport.close())
    return untilAborted(this.signal, this.client.connect(transport, PATIENT))
  }

  /** Fails a request when the stream of its answer ends for good. The client would wait for the result forever. */
  failLostRequests(): void {
    const { transport } = this.client
    if (transport === undefined) return
    const send = transport.send.bind(transport)
    const { onmessage } = transport
    const waiting = new Map<unknown, AbortController>()
    transport.onmessage = (message, extra) => {
      if (!('method' in message)) waiting.delete(message.id)
      onmessage?.(message, extra)
    }
    transport.send = (message, options) => {
      if ('method' in message && message.method === 'notifications/cancelled') {
        // Servers do not answer a canceled request, so its socket would stay open.
        const canceled = waiting.get(message.params?.requestId)
        waiting.delete(message.params?.requestId)
        return send(message, options).finally(() => canceled?.abort())
      }
      if (!('method' in message && 'id' in message)) return send(message, options)
      const { id } = message
      const ending = new AbortController()
      waiting.set(id, ending)
      const requestSignal = options?.requestSignal ?? ending.signal
      requestSignal.addEventListener('abort', () => waiting.delete(id))
      const fail = (): void => {
        if (waiting.delete(id)) onmessage?.({ jsonrpc: '2.0', id, error: { code: -32603, message: LOST_ANSWER } })
      }
      return send(message, { ...options, requestSignal, onRequestStreamEnd: () => void setImmediate(fail) })
    }
  }

  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    const { url, fetch, signal } = this.#request
    signal.removeEventListener('abort', this.#follow)
    this.end()
    await Promise.allSettled([
      this.client.close(),
      this.#isGreeted || this.#opening.stream?.body?.cancel(),
      ...[...this.#sessions].map((id) => endMcpSession(url, fetch, id)),
    ])
  }

  /** The first request of the client is the one that the server has already answered. */
  #greetingAgain({ body }: RequestInit): Response | undefined {
    if (this.#isGreeted) return undefined
    this.#isGreeted = true
    const { stream, result, session } = this.#opening
    if (result === undefined) return stream
    const headers = session === undefined ? {} : { 'mcp-session-id': session }
    return Response.json({ jsonrpc: '2.0', id: parseJsonObject(String(body))?.id, result }, { headers })
  }

  async #fetch(url: string, init: RequestInit): Promise<Response> {
    const isSse = this.#opening.dialect === 'sse'
    const isGet = (init.method ?? 'GET') === 'GET'
    const isStream = isGet && (isSse || this.#listener?.wantsStream() === true)
    // The other kind of GET resumes the answer to a POST.
    if (isGet && !isStream && !new Headers(init.headers).has('last-event-id'))
      return new Response(null, { status: 405 })
    const response =
      this.#greetingAgain(init) ??
      (await this.#request.fetch(url, init).catch((error: unknown) => {
        if (isStream) this.#listener?.onRefusal(undefined)
        throw error
      }))
    const { status, headers, body } = response
    const session = headers.get('mcp-session-id')
    if (session !== null && response.ok && !this.hasSession) this.#sessions.add(session)
    if (asksForLogin(status) && (isSse || !isStream)) this.loginStatus = status
    if (isStream && response.ok) this.#listener?.onOpen()
    else if (isStream) this.#listener?.onRefusal(status)
    if (body === null) return response
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
      transform: (chunk, stream) => {
        this.bytes += chunk.length
        if (this.bytes > this.bytesMax) this.end(tooMuch(this.bytesMax))
        else stream.enqueue(chunk)
      },
    })
    void Promise.allSettled([body.pipeTo(writable, { signal: this.signal })]).then(([{ status: how }]) => {
      if (!isStream || !response.ok || this.signal.aborted) return
      this.#listener?.onClose(how === 'fulfilled')
      // The client opens the stream of Streamable HTTP again, in the same session.
      if (isSse) this.end(new EndpointFault('closed its stream'))
    })
    return new Response(readable, { status, headers })
  }
}
