/**
 * Answers as an MCP server without sessions does, for a server that has tools but does not speak MCP. Both ways of calling then treat all
 * kinds of servers alike.
 */
import { setMaxListeners } from 'node:events'
import { EndpointFault } from '@rollcall/client'
import {
  errorTo,
  HANDSHAKE_VERSION,
  isRequest,
  isStateless,
  type JsonObject,
  MCP_META,
  type McpMessage,
  mcpMessage,
  ownCapabilities,
  RPC_CODE,
  responseTo,
  STATELESS_VERSION,
  type Tool,
  textAt,
} from '@rollcall/protocol'
import { type Channel, following, type Outgoing, type Receiver } from '@rollcall/upstream'

const CAPABILITIES = ownCapabilities((method) => method === 'tools/list' || method === 'tools/call')
const UNCACHED = { ttlMs: 0, cacheScope: 'private' }

/** The reason of the signal of a call whose caller has said that it no longer wants it. A broken connection has another. */
export const WITHDRAWN: Error = new EndpointFault('was canceled by its caller')

export interface About {
  readonly name: string
  readonly version: string
  readonly instructions?: string | undefined
}

/** A result, or the text of a whole response, such as an error. */
export type Answer = JsonObject | string

/** Returns what each result for this request must have beside its own members. */
export const completionOf = (request: McpMessage): JsonObject =>
  isStateless(request) ? { resultType: 'complete' } : {}

export abstract class ToolChannel implements Channel {
  readonly isPipe = false
  readonly isStateful = false
  readonly #end = new AbortController()
  /** The ids of the open calls. Two windows of a caller can use the same. */
  readonly #open = new Map<AbortController, string | undefined>()

  constructor() {
    setMaxListeners(0, this.ended)
  }

  protected abstract about(): About

  protected abstract tools(): readonly Tool[]

  /** The signal also aborts when the caller cancels, or the channel is closed. @throws Error, or `NotSent` if nothing has run. */
  protected abstract call(message: McpMessage, outgoing: Outgoing, receiver: Receiver): Promise<Answer>

  get ended(): AbortSignal {
    return this.#end.signal
  }

  async send(outgoing: Outgoing, receiver: Receiver): Promise<void> {
    const { message } = outgoing
    if (message?.method === 'notifications/cancelled') this.#cancel(textAt(message.text, 'params', 'requestId'))
    if (message === undefined || !isRequest(message)) return
    const result =
      message.method === 'tools/call' ? await this.#call(message, outgoing, receiver) : this.#answer(message)
    const text =
      typeof result === 'string'
        ? result
        : responseTo(message, 'result', JSON.stringify({ ...result, ...completionOf(message) }))
    await receiver.onPart({ message: mcpMessage(text) })
  }

  async close(): Promise<void> {
    this.#end.abort(new EndpointFault('was disconnected by its watcher'))
  }

  #answer(message: McpMessage): Answer {
    const { method, params } = message
    if (method === 'ping') return {}
    if (method === 'tools/list') return { tools: this.tools(), ...(isStateless(message) && UNCACHED) }
    const { instructions, ...info } = this.about()
    const about = { capabilities: CAPABILITIES, instructions }
    if (method === 'server/discover')
      return {
        ...about,
        ...UNCACHED,
        supportedVersions: [STATELESS_VERSION],
        _meta: { [`${MCP_META}serverInfo`]: info },
      }
    if (method !== 'initialize')
      return errorTo(message, RPC_CODE.methodNotFound, 'Method not found: this service has only tools')
    const asked = params.protocolVersion
    const protocolVersion = typeof asked === 'string' && asked < HANDSHAKE_VERSION ? asked : HANDSHAKE_VERSION
    return { ...about, protocolVersion, serverInfo: info }
  }

  #call(message: McpMessage, outgoing: Outgoing, receiver: Receiver): Promise<Answer> {
    return following([outgoing.signal, this.ended], (ending) => {
      this.#open.set(ending, textAt(message.text, 'id'))
      return this.call(message, { ...outgoing, signal: ending.signal }, receiver).finally(() =>
        this.#open.delete(ending),
      )
    })
  }

  #cancel(id: string | undefined): void {
    const [only, other] = [...this.#open].filter(([, its]) => its === id)
    if (other === undefined) only?.[0].abort(WITHDRAWN)
  }
}
