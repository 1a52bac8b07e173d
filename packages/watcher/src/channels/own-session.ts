/**
 * A session that the watcher itself has begun: for a check, for `call_tool`, or for all callers of a shared server. Their requests
 * get ids of its own, so that those of two callers cannot clash. Arguments and results stay as they were written.
 */
import { EndpointFault, pause, systemClock } from '@rollcall/client'
import {
  errorTo,
  isRequest,
  isStateless,
  type JsonObject,
  MCP_META,
  type McpMessage,
  mcpHeaderOf,
  mcpMessage,
  membersIn,
  objectAt,
  RPC_CODE,
  responseTo,
  textAt,
  withTextAt,
} from '@rollcall/protocol'
import { type Channel, following, type Headers, IGNORE, LOST_ANSWER, type Receiver } from './channel.ts'
import { fieldOf } from './events.ts'
import { type Greeting, type GreetingOptions, greet, statelessMeta } from './greeting.ts'

export interface SessionOptions {
  readonly first: GreetingOptions['first']
  /** URLs of the folders that the server is offered. */
  readonly roots?: readonly string[] | undefined
  /** Ends the greeting. */
  readonly signal: AbortSignal
}

export interface Exchange {
  /** Cancels the request. */
  readonly signal: AbortSignal
  /** Of a revision without a handshake: those that mirror arguments. */
  readonly headers?: Headers
  readonly callerHeaders?: Headers | undefined
  /** Gets the notifications about this request, and the lines that the server logs meanwhile. */
  readonly onNotification?: (message: McpMessage) => Promise<void> | undefined
}

const TOKEN = ['params', '_meta', 'progressToken']
const SUBSCRIPTION = `${MCP_META}subscriptionId`
const ACCEPT = 'application/json, text/event-stream'
/** A server can end a stream early, and have its client ask for the rest. This many tries in a row may bring nothing new. */
const RESUMES_MAX = 3
const RESUME_MS = 1_000
/** Time for a server to ask for the roots and to apply them. Nothing tells when it has. */
const ROOTS_MS = 300
const NOTICE_MS = 10_000

export class OwnSession {
  readonly channel: Channel
  /** Get what the server announces to all: changed lists, and updated resources. */
  readonly listeners = new Set<(message: McpMessage) => void>()
  /** Requests of the server that nobody could answer, such as for a form or a sampling. */
  refusals = 0
  /** Requests of callers that are open. Some servers answer nothing else meanwhile. */
  working = 0
  /** Monotonic time of the latest message of the server. */
  heardMs = performance.now()
  readonly #roots: readonly string[] | undefined
  #greeting: Greeting | undefined
  #lastId = 0
  #isListening = false

  /** Closes the channel if it fails. @throws Error */
  static async open(channel: Channel, { first, roots, signal }: SessionOptions): Promise<OwnSession> {
    const session = new OwnSession(channel, roots)
    try {
      const ask: Parameters<typeof greet>[0] = (method, params, until) =>
        session.ask(method, JSON.stringify(params), { signal: until })
      const capabilities = roots === undefined ? {} : { roots: {} }
      session.#greeting = await greet(ask, { first, capabilities, signal })
      if (!session.greeting.isStateless) {
        const message = mcpMessage('{"jsonrpc":"2.0","method":"notifications/initialized"}')
        await channel.send({ message, headers: session.#headersFor(message), signal }, IGNORE)
      }
      session.listen()
      if (roots !== undefined) await pause(systemClock, ROOTS_MS, signal)
      return session
    } catch (error) {
      await channel.close()
      throw error
    }
  }

  private constructor(channel: Channel, roots: readonly string[] | undefined) {
    this.channel = channel
    this.#roots = roots
  }

  get greeting(): Greeting {
    if (this.#greeting === undefined) throw new Error('the server has not been greeted')
    return this.#greeting
  }

  /** Opens the stream for announcements, unless it is open. Over HTTP without a session, the watcher's checks have one for all. */
  listen(): void {
    const { isStateless, capabilities } = this.greeting
    const { isPipe, isStateful, ended: signal } = this.channel
    const announces = ['tools', 'prompts', 'resources'].some(
      (kind) => objectAt(capabilities, kind).listChanged === true,
    )
    if (this.#isListening || !isStateful || !(announces || (isPipe && !isStateless))) return
    this.#isListening = true
    const notifications = { toolsListChanged: true, promptsListChanged: true, resourcesListChanged: true }
    const listening = isStateless
      ? this.ask('subscriptions/listen', JSON.stringify({ notifications }), {
          signal,
          onNotification: (message) => this.#announce(message),
        })
      : this.channel.send({ message: undefined, headers: this.#headersFor(undefined), signal }, this.#receiver())
    void Promise.allSettled([listening]).then(() => {
      this.#isListening = false
    })
  }

  /** @param params JSON text */
  ask(method: string, params: string, exchange: Exchange): Promise<McpMessage> {
    return this.pass(mcpMessage(`{"jsonrpc":"2.0","id":0,"method":"${method}","params":${params}}`), exchange)
  }

  /** Sends a request once, and returns the response with the id of the request. @throws Error, or `NotSent` if nothing has run. */
  async pass(asked: McpMessage, exchange: Exchange): Promise<McpMessage> {
    const id = String(++this.#lastId)
    const [theirId, theirToken] = [textAt(asked.text, 'id'), textAt(asked.text, ...TOKEN)]
    const message = this.#withOwnIds(asked, id, theirToken !== undefined)
    const restored = ({ text, value }: McpMessage, part: 'params' | 'result'): string =>
      objectAt(value, part, '_meta')[SUBSCRIPTION] === undefined
        ? text
        : withTextAt(text, [part, '_meta', SUBSCRIPTION], theirId)
    const onNotification = (one: McpMessage): Promise<void> | undefined => {
      const isProgress = one.method === 'notifications/progress'
      const text = isProgress ? withTextAt(one.text, ['params', 'progressToken'], theirToken) : restored(one, 'params')
      return exchange.onNotification?.(mcpMessage(text))
    }
    const work = Number(!/^(?:ping|server\/discover|tools\/list|subscriptions\/listen)$/.test(asked.method ?? ''))
    this.working += work
    try {
      const response = await this.#responseTo(message, { ...exchange, onNotification })
      const text = withTextAt(restored(response, 'result'), ['id'], theirId)
      return { ...response, text, value: { ...response.value, id: asked.value.id } }
    } catch (error) {
      // Over HTTP without a handshake, closing the request has said it. A greeting cannot be canceled.
      if (
        exchange.signal.aborted &&
        this.#greeting !== undefined &&
        (this.channel.isPipe || !this.greeting.isStateless)
      )
        this.#tell(`{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":${id}}}`)
      throw error
    } finally {
      this.working -= work
    }
  }

  #withOwnIds(asked: McpMessage, id: string, wantsProgress: boolean): McpMessage {
    let text = withTextAt(asked.text, ['id'], id)
    if (wantsProgress) text = withTextAt(text, TOKEN, id)
    if (this.#greeting?.isStateless === true && !isStateless(asked))
      for (const [name, value] of membersIn(JSON.stringify(statelessMeta({}))))
        text = withTextAt(text, ['params', '_meta', name], value)
    return mcpMessage(text)
  }

  async #responseTo(
    message: McpMessage,
    { signal, headers, callerHeaders, onNotification }: Exchange,
  ): Promise<McpMessage> {
    const seen: { status?: number; response?: McpMessage; eventId?: string; retryMs: number } = { retryMs: RESUME_MS }
    const others = this.#receiver(onNotification)
    const receiver: Receiver = {
      onHead: (status) => {
        seen.status = status
      },
      onPart: (part) => {
        seen.eventId = fieldOf(part, 'id') ?? seen.eventId ?? ''
        seen.retryMs = Number(fieldOf(part, 'retry')) || seen.retryMs
        const { method, value } = part.message ?? {}
        if (part.message !== undefined && method === undefined && (value?.result ?? value?.error) !== undefined)
          seen.response = part.message
        return others.onPart(part)
      },
    }
    await this.channel.send(
      { message, headers: { ...headers, ...this.#headersFor(message) }, callerHeaders, signal },
      receiver,
    )
    for (let tries = 0; seen.response === undefined && seen.eventId && tries < RESUMES_MAX; tries++) {
      const after = seen.eventId
      await pause(systemClock, seen.retryMs, signal)
      await this.#resume(after, signal, receiver, () => seen.response !== undefined)
      if (seen.eventId !== after) tries = -1
    }
    const { response, status = 200 } = seen
    if (response !== undefined) return response
    // A server of the other generation may refuse a greeting in plain words.
    if (this.#greeting === undefined && status < 500) return mcpMessage(errorTo(message, 0, `HTTP ${status}`))
    throw new EndpointFault(status < 300 ? LOST_ANSWER : `answered ${status}`)
  }

  /** The request has been sent, so no failure of this one may say that nothing has run. */
  async #resume(after: string, signal: AbortSignal, receiver: Receiver, isDone: () => boolean): Promise<void> {
    const headers = { ...this.#headersFor(undefined), 'last-event-id': after }
    await following([signal], (ending) => {
      const onPart: Receiver['onPart'] = (part) => {
        const written = receiver.onPart(part)
        if (isDone()) ending.abort()
        return written
      }
      return Promise.allSettled([this.channel.send({ message: undefined, headers, signal: ending.signal }, { onPart })])
    })
    signal.throwIfAborted()
  }

  #headersFor(message: McpMessage | undefined): Headers {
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

  #receiver(onNotification?: Exchange['onNotification']): Receiver {
    return {
      onPart: ({ message }) => {
        this.heardMs = performance.now()
        if (message?.method === undefined) return undefined
        if (isRequest(message)) return this.#tell(this.#answerTo(message))
        const isSubscribed = objectAt(message.params, '_meta')[SUBSCRIPTION] !== undefined
        return !isSubscribed && isAnnouncement(message) ? this.#announce(message) : onNotification?.(message)
      },
    }
  }

  #announce(message: McpMessage): undefined {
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
  #tell(text: string): undefined {
    const message = mcpMessage(text)
    const outgoing = { message, headers: this.#headersFor(message), signal: AbortSignal.timeout(NOTICE_MS) }
    void Promise.allSettled([this.channel.send(outgoing, IGNORE)])
  }
}

const isAnnouncement = ({ method = '' }: McpMessage): boolean => /\/(?:list_changed|resources\/updated)$/.test(method)
