/**
 * Our one MCP client: for checks, for `call_tool`, for all callers of a shared server, and for the command. It gives each request an id
 * of its own, so that those of two callers cannot clash. Unlike the official client, it leaves arguments and results as they were written.
 */
import { type Clock, EndpointFault, pause, systemClock } from '@rollcall/client'
import {
  changedMessage,
  errorTo,
  isRequest,
  isStateless,
  type Json,
  type JsonObject,
  MCP_META,
  type McpMessage,
  mcpHeaderOf,
  mcpMessage,
  mcpMessageOf,
  mcpRequest,
  membersIn,
  methodHas,
  objectAt,
  objectText,
  RPC_CODE,
  responseTo,
  textAt,
} from '@rollcall/protocol'
import {
  type Channel,
  following,
  IGNORE,
  LOST_ANSWER,
  NotSent,
  type Outgoing,
  type Receiver,
  Refused,
} from '../channels/channel.ts'
import { statusInWords } from '../http/plain-fetch.ts'
import type { HeaderMap } from '../types.ts'
import { type Greeting, type GreetingOptions, greet, statelessMeta } from './greeting.ts'
import { paramHeaders } from './param-headers.ts'
import { nextRound } from './rounds.ts'
import { AnswerStream, holdStream, type StreamListener } from './streams.ts'

export interface ClientOptions {
  readonly first: GreetingOptions['first']
  /** Present if the server has already answered that first request. */
  readonly greeting?: Greeting | undefined
  /** URLs of the folders that the server is offered. */
  readonly roots?: readonly string[] | undefined
  readonly clock?: Clock
  /** Ends the greeting. */
  readonly signal: AbortSignal
}

export interface AskOptions {
  /** Cancels the request. */
  readonly signal: AbortSignal
  readonly headers?: HeaderMap
  readonly callerHeaders?: HeaderMap | undefined
  readonly onStatus?: Outgoing['onStatus']
  /** Of the tool that is called. Without a handshake, it can ask for arguments in headers. */
  readonly inputSchema?: Json | undefined
  /** Gets the notifications about this request, and the lines that the server logs meanwhile. */
  readonly onNotification?: (message: McpMessage) => Promise<void> | undefined
}

export const SUBSCRIPTION = `${MCP_META}subscriptionId`
const ACCEPT = 'application/json, text/event-stream'
const ALL_CHANGES = { notifications: { toolsListChanged: true, promptsListChanged: true, resourcesListChanged: true } }
/** A server can end a stream early, and have its client ask for the rest. This many tries in a row may bring nothing new. */
const RESUMES_MAX = 3
/** Time for a server to ask for the roots and to apply them. Nothing tells when it has. */
const ROOTS_MS = 300
const NOTICE_MS = 10_000
/** Time after the handshake in which a server may still be collecting its tools, as a gateway does. */
export const SETTLE_MS = 10_000
const ROUNDS_MAX = 10
const ROUND_MS = 250

export class McpClient {
  readonly channel: Channel
  /** Get what the server announces to all: changed lists, and updated resources. */
  readonly listeners = new Set<(message: McpMessage) => void>()
  /** Requests of the server that nobody could answer, such as for a form or a sampling. */
  refusals = 0
  /** Requests of callers that are open. Some servers answer nothing else meanwhile. */
  working = 0
  /** Monotonic time of the latest message of the server. */
  heardMs: number
  readonly #roots: readonly string[] | undefined
  readonly #clock: Clock
  #greeting: Greeting | undefined
  #settledAtMs = 0
  #toolChanges = 0
  #lastId = 0
  #isListening = false

  /** Closes the channel if it fails. Over HTTP, call `listen` if the session is to last. @throws Error */
  static async open(channel: Channel, options: ClientOptions): Promise<McpClient> {
    const { first, greeting, roots, signal } = options
    const client = new McpClient(channel, options)
    try {
      const ask: Parameters<typeof greet>[0] = (method, params, until) =>
        client.ask(mcpRequest(method, params), { signal: until })
      client.#greeting = greeting ?? (await greet(ask, { first, capabilities: roots ? { roots: {} } : {}, signal }))
      if (!client.greeting.isStateless) {
        const message = mcpMessageOf({ jsonrpc: '2.0', method: 'notifications/initialized' })
        await channel.send({ message, headers: client.#headersFor(message), signal }, IGNORE)
      }
      if (channel.isStateful && client.announces('tools')) client.#settledAtMs = client.#clock.monotonicMs() + SETTLE_MS
      if (channel.isPipe) client.listen()
      if (roots !== undefined) await pause(client.#clock, ROOTS_MS, signal)
      return client
    } catch (error) {
      await channel.close()
      throw error
    }
  }

  private constructor(channel: Channel, { roots, clock = systemClock }: ClientOptions) {
    this.channel = channel
    this.#roots = roots
    this.#clock = clock
    this.heardMs = clock.monotonicMs()
  }

  get greeting(): Greeting {
    if (this.#greeting === undefined) throw new Error('the server has not been greeted')
    return this.#greeting
  }

  /** Time for which tools that are missing may only be late. */
  get settlesInMs(): number {
    return Math.max(0, this.#settledAtMs - this.#clock.monotonicMs())
  }

  /** Repeats a reading of the tools after each announcement, until it is complete or the server has settled. */
  async whileSettling<T>(read: () => Promise<T>, isComplete: (read: T) => boolean, stop: AbortSignal): Promise<T> {
    for (;;) {
      const [changes, result] = [this.#toolChanges, await read()]
      if (isComplete(result) || this.settlesInMs === 0) return result
      await following([stop, this.channel.ended], async (ending) => {
        const onChange = (): void => void (changes < this.#toolChanges && ending.abort())
        this.listeners.add(onChange)
        onChange()
        await pause(this.#clock, this.settlesInMs, ending.signal)
        this.listeners.delete(onChange)
      })
      for (const signal of [stop, this.channel.ended]) signal.throwIfAborted()
      if (changes === this.#toolChanges) return result
    }
  }

  announces(list: string): boolean {
    return objectAt(this.greeting.capabilities, list).listChanged === true
  }

  /**
   * Holds the stream in which the server announces changes and sends its pings; some end a session that does not answer those.
   * A server without sessions has the same to say to all, so there only a check listens, which passes a listener.
   */
  listen(listener?: StreamListener): void {
    const { isStateless } = this.greeting
    const { isStateful, ended: signal } = this.channel
    const hasNews = !isStateless || ['tools', 'prompts', 'resources'].some((list) => this.announces(list))
    if (this.#isListening || !hasNews || !(isStateful || listener)) return
    this.#isListening = true
    const open = (stream: AnswerStream): Promise<void> => {
      const message = isStateless ? this.#withOwnIds(mcpRequest('subscriptions/listen', ALL_CHANGES)) : undefined
      const headers = { ...this.#headersFor(message), ...(!isStateless && stream.resumeHeaders) }
      return this.channel.send({ message, headers, signal }, stream)
    }
    const onMessage = (message: McpMessage): Promise<void> | undefined => this.#take(message, this.#announce)
    void holdStream({ open, onMessage, listener, signal, clock: this.#clock }).then((mayWorkLater) => {
      this.#isListening = !mayWorkLater
    })
  }

  /** Sends a request once. The response and the notifications have our id for it. @throws Error, or `NotSent` if nothing has run. */
  async ask(request: McpMessage, options: AskOptions): Promise<McpMessage> {
    const message = this.#withOwnIds(request)
    const work = Number(!methodHas(request.method, 'idle'))
    this.working += work
    try {
      return await this.#responseTo(message, options)
    } catch (error) {
      // Over HTTP without a handshake, closing the request has said it. A greeting cannot be canceled.
      if (options.signal.aborted && this.#greeting && (this.channel.isPipe || !this.greeting.isStateless))
        this.#tell(cancellationOf(message))
      throw error
    } finally {
      this.working -= work
    }
  }

  /** Like `ask`. Without a handshake, a server can want the request again with roots or a state, for which no person is needed. */
  async askInRounds(request: McpMessage, options: AskOptions): Promise<McpMessage> {
    let response = await this.ask(request, options)
    for (let round = 1; round < ROUNDS_MAX; round++) {
      const next = nextRound(request, response, this.#roots)
      if (next === undefined) break
      if (next.params.inputResponses === undefined) await pause(this.#clock, ROUND_MS, options.signal)
      response = await this.ask(next, options).catch((error: unknown) => {
        // The first round has run.
        throw error instanceof NotSent || error instanceof Refused ? new EndpointFault(error.message) : error
      })
    }
    return response
  }

  #withOwnIds(request: McpMessage): McpMessage {
    const id = ++this.#lastId
    let message = changedMessage(request, ['id'], String(id))
    if (objectAt(request.params, '_meta').progressToken !== undefined)
      message = changedMessage(message, ['params', '_meta', 'progressToken'], String(id))
    if (this.#greeting?.isStateless !== true || isStateless(request)) return message
    const added = membersIn(JSON.stringify(statelessMeta(this.#roots ? { roots: {} } : {})))
    const meta = new Map([...membersIn(textAt(message.text, 'params', '_meta')), ...added])
    return changedMessage(message, ['params', '_meta'], objectText([...meta]))
  }

  async #responseTo(message: McpMessage, options: AskOptions): Promise<McpMessage> {
    const { signal, callerHeaders, inputSchema, onNotification, onStatus } = options
    const values = inputSchema && isStateless(message) && textAt(message.text, 'params', 'arguments')
    const mirrored = values ? Object.fromEntries(paramHeaders(inputSchema, values)) : undefined
    const headers = { ...mirrored, ...options.headers, ...this.#headersFor(message) }
    const stream = new AnswerStream((one) => this.#take(one, onNotification))
    await this.channel.send({ message, headers, callerHeaders, onStatus, signal }, stream).catch((error: unknown) => {
      // A stream that breaks can be resumed like one that has ended.
      if (stream.lastEventId === '' || signal.aborted || error instanceof EndpointFault) throw error
    })
    for (let tries = 0; stream.response === undefined && stream.lastEventId !== '' && tries < RESUMES_MAX; tries++) {
      const after = stream.lastEventId
      await pause(this.#clock, stream.retryMs, signal)
      await this.#resume(stream, signal)
      if (stream.lastEventId !== after) tries = -1
    }
    const { response, status = 200 } = stream
    if (response !== undefined) return response
    // A server of the other generation may refuse a greeting in plain words.
    if (this.#greeting === undefined && status < 500) return mcpMessageOf({ error: `HTTP ${status}` })
    // The failures of other requests may be published as the cause of a check.
    const words = message.method === 'tools/call' ? stream.words : ''
    throw new EndpointFault(status < 300 ? LOST_ANSWER : `answered ${statusInWords(status, words)}`)
  }

  /** The request has been sent, so no failure of this one may say that nothing has run. */
  async #resume(stream: AnswerStream, signal: AbortSignal): Promise<void> {
    const headers = { ...this.#headersFor(undefined), ...stream.resumeHeaders }
    await following([signal], (ending) => {
      const onPart: Receiver['onPart'] = (part) => {
        const written = stream.onPart(part)
        if (stream.response !== undefined) ending.abort()
        return written
      }
      return Promise.allSettled([this.channel.send({ message: undefined, headers, signal: ending.signal }, { onPart })])
    })
    signal.throwIfAborted()
  }

  #headersFor(message: McpMessage | undefined): HeaderMap {
    if (message === undefined || !isStateless(message))
      return { accept: ACCEPT, ...(this.#greeting && { 'mcp-protocol-version': this.#greeting.version }) }
    const { name, uri, taskId } = message.params
    const named = name ?? uri ?? taskId
    return {
      accept: ACCEPT,
      'mcp-protocol-version': String(objectAt(message.params, '_meta')[`${MCP_META}protocolVersion`]),
      'mcp-method': message.method ?? '',
      ...(typeof named === 'string' && { 'mcp-name': mcpHeaderOf(named) }),
    }
  }

  #take(message: McpMessage, onNotification: AskOptions['onNotification']): Promise<void> | undefined {
    this.heardMs = this.#clock.monotonicMs()
    if (message.method === undefined) return undefined
    if (isRequest(message)) return this.#tell(mcpMessage(this.#answerTo(message)))
    const isSubscribed = objectAt(message.params, '_meta')[SUBSCRIPTION] !== undefined
    return !isSubscribed && isAnnouncement(message) ? this.#announce(message) : onNotification?.(message)
  }

  readonly #announce = (message: McpMessage): undefined => {
    if (isToolsChange(message)) this.#toolChanges++
    if (isAnnouncement(message)) for (const listener of this.listeners) listener(message)
  }

  #answerTo(request: McpMessage): string {
    if (request.method === 'ping') return responseTo(request, 'result', '{}')
    const roots: JsonObject[] | undefined = this.#roots?.map((uri) => ({ uri }))
    if (request.method !== 'roots/list') this.refusals++
    else if (roots !== undefined) return responseTo(request, 'result', JSON.stringify({ roots }))
    return errorTo(request, RPC_CODE.methodNotFound, 'rollcall cannot ask its caller for input')
  }

  /** Nobody waits for such a message, so nobody could act on its failure. */
  #tell(message: McpMessage): undefined {
    const outgoing = { message, headers: this.#headersFor(message), signal: AbortSignal.timeout(NOTICE_MS) }
    void Promise.allSettled([this.channel.send(outgoing, IGNORE)])
  }
}

const isAnnouncement = ({ method = '' }: McpMessage): boolean => /\/(?:list_changed|resources\/updated)$/.test(method)

export const isToolsChange = ({ method }: McpMessage): boolean => method === 'notifications/tools/list_changed'

export const cancellationOf = ({ text }: McpMessage): McpMessage =>
  mcpMessage(`{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":${textAt(text, 'id')}}}`)
