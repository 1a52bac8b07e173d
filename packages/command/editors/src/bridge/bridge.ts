/**
 * Carries the messages of an editor to a node, and back. To the editor it is one server that never goes away, because some editors
 * never reconnect. Messages keep their text, so large numbers keep their digits.
 */
import { setMaxListeners } from 'node:events'
import {
  type Attempt,
  type CallFailure,
  changedMessage,
  errorIn,
  errorTo,
  type Failure,
  isRequest,
  isStateless,
  type JsonObject,
  MCP_META,
  type McpMessage,
  mayHaveRun,
  mcpHeaderOf,
  notRun,
  objectAt,
  ok,
  parseMcpMessage,
  RPC_CODE,
  responseTo,
  textAt,
} from '@rollcall/protocol'
import { following, type HeaderMap, paramHeaders } from '@rollcall/upstream/http'
import { LruMap } from '@rollcall/utils'
import type { Nodes } from './nodes.ts'
import { repeatedly, Session, type ToEditor } from './session.ts'
import { asOneSubscription } from './subscription.ts'

export interface BridgeInit {
  readonly nodes: Nodes
  /** The address is that of one service, whose server holds the session. */
  readonly isOwnAddress: boolean
  readonly toEditor: ToEditor
  /** Editors keep standard error as the log of a server. */
  log(text: string): void
}

export const OPEN_MAX = 1_000
const REMEMBERED_MAX = 10_000
const TOO_MANY = notRun('rate_limited', `${OPEN_MAX} messages of this editor are under way, so this one was not sent`)
const TOOLS_CHANGED = '{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}'

export class Bridge {
  readonly #init: BridgeInit
  readonly #stopping = new AbortController()
  /** The requests that the editor waits for, by the text of their ids. */
  readonly #awaited = new Map<string | undefined, AbortController>()
  readonly #running = new Set<Promise<void>>()
  /** What has made the session as it is: the handshake, the level of the log, and subscriptions. A new session gets them again. */
  readonly #setUp = new Map<string, McpMessage>()
  /** Of the tools that want arguments repeated in headers. */
  readonly #schemas = new LruMap<string, JsonObject>(REMEMBERED_MAX)
  #session: Session
  #renewal: Promise<Attempt<Session>> | undefined
  /** The session in which the last tool has run. Once that has ended, one call fails to say so. */
  #used: Session | undefined
  /** Separate requests can overtake each other, so each message waits for the handshake and the notifications before it. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor(init: BridgeInit) {
    this.#init = init
    this.#session = this.#newSession()
    setMaxListeners(0, this.#stopping.signal)
  }

  /** Takes one line from the editor. */
  take(line: string): void {
    if (line.trim() === '') return
    const message = parseMcpMessage(line)
    if (message === undefined)
      return void this.#init.toEditor(
        errorTo(undefined, RPC_CODE.parseError, 'Parse error: expected one JSON object in each line'),
      )
    if (this.#running.size >= OPEN_MAX) return void this.#fail(message, TOO_MANY)
    const work = this.#carry(message)
      .catch((error: unknown) =>
        this.#fail(message, mayHaveRun('internal_error', Object(error).message ?? String(error))),
      )
      .finally(() => this.#running.delete(work))
    this.#running.add(work)
    const isAwaited = isRequest(message) ? message.method === 'initialize' : message.method !== undefined
    if (isAwaited) this.#turn = work
  }

  /** Resolves when all messages so far have their answers. */
  async settled(): Promise<void> {
    await Promise.all(this.#running)
  }

  /** Cancels what is under way, and ends the session. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.settled()
    await this.#session.close()
  }

  async #carry(message: McpMessage): Promise<void> {
    if (isRequest(message)) return this.#request(message, this.#turn)
    const canceled =
      message.method === 'notifications/cancelled' ? textAt(message.text, 'params', 'requestId') : undefined
    const ending = this.#awaited.get(canceled)
    this.#awaited.delete(canceled)
    // The server may wait for a response before it takes anything else.
    if (message.method !== undefined) await this.#turn
    // Without a handshake, closing a request cancels it.
    const isForServer = canceled === undefined || this.#setUp.has('initialize')
    const told =
      isForServer && this.#session.loss === undefined && (await this.#session.tell(message, this.#stopping.signal))
    ending?.abort()
    if (message.method === 'notifications/initialized') this.#onInitialized(message, this.#session)
    if (told && !told.ok) await this.#fail(message, told)
  }

  #request(request: McpMessage, turn: Promise<unknown>): Promise<void> {
    return following([this.#stopping.signal], async (ending) => {
      const id = textAt(request.text, 'id')
      this.#awaited.set(id, ending)
      await turn
      const isSubscription = request.method === 'subscriptions/listen'
      const toEditor = isSubscription ? asOneSubscription(this.#init.toEditor) : this.#init.toEditor
      let result = await this.#ask(request, ending.signal, toEditor)
      // A subscription ends with its node or its token, and the editor would not ask again.
      if (isSubscription && !result.ok)
        await repeatedly(ending.signal, async () => {
          result = await this.#ask(request, ending.signal, toEditor)
          return !result.ok
        })
      if (this.#awaited.get(id) !== ending) return
      this.#awaited.delete(id)
      if (!result.ok) return this.#fail(request, result)
      const response = result.value
      this.#remember(request, response)
      // A node that refuses a request unread does not know its id.
      return this.#init.toEditor(response.value.id === null ? changedMessage(response, ['id'], id).text : response.text)
    })
  }

  /** A request that has met a lost session has not run. It goes to a new one, unless it is a call that may count on the old state. */
  async #ask(
    request: McpMessage,
    signal: AbortSignal,
    toEditor: ToEditor,
    mayRepeat = true,
  ): Promise<Attempt<McpMessage>> {
    const isCall = request.method === 'tools/call'
    if (request.method === 'initialize' && this.#setUp.size > 0) this.#beginAnew()
    const used = isCall ? this.#used : undefined
    if (used?.loss !== undefined) return this.#tellLoss(used)
    const current = await this.#current()
    if (!current.ok) return current
    const session = current.value
    const result = await session.ask(request, this.#headersOf(request), signal, toEditor)
    if (result.ok || result.ran !== 'no' || result.code !== 'session_ended') {
      if (isCall && (result.ok || result.ran === 'maybe')) this.#used = session
      return result
    }
    if (used === session) return this.#tellLoss(session)
    return mayRepeat ? this.#ask(request, signal, toEditor, false) : result
  }

  #tellLoss(session: Session): CallFailure {
    if (this.#used === session) this.#used = undefined
    const next = 'This call has not run. If you repeat it, it runs in a new session'
    return notRun('session_ended', `the server has lost the state of your earlier calls (${session.loss}). ${next}`)
  }

  #current(): Promise<Attempt<Session>> {
    if (this.#session.loss === undefined) return Promise.resolve(ok(this.#session))
    this.#renewal ??= this.#renew(this.#session).finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #renew(lost: Session): Promise<Attempt<Session>> {
    const [session, { signal }] = [this.#newSession(), this.#stopping]
    for (const message of this.#setUp.values()) {
      const sent = await (isRequest(message) ? session.ask(message, {}, signal) : session.tell(message, signal))
      const refusal = sent.ok && message.method === 'initialize' && errorIn(sent.value as McpMessage)
      if (sent.ok && !refusal) continue
      await session.close()
      const cause = refusal ? refusal.message : (sent as Failure).message
      return notRun('agent_offline', `the session has ended, and no new one has begun, so nothing has run: ${cause}`)
    }
    this.#session = session
    void session.listen()
    this.#init.log(`began a new session: ${lost.loss}`)
    await this.#init.toEditor(TOOLS_CHANGED)
    return ok(session)
  }

  #newSession(): Session {
    const { nodes, toEditor, isOwnAddress } = this.#init
    return new Session(nodes, toEditor, isOwnAddress)
  }

  #beginAnew(): void {
    void this.#session.close()
    this.#setUp.clear()
    ;[this.#session, this.#used] = [this.#newSession(), undefined]
  }

  #onInitialized(message: McpMessage, session: Session): void {
    if (this.#setUp.has('initialized')) return
    this.#setUp.set('initialized', message)
    // Also at plain `/mcp`, because only the node knows whether the token is limited to a list that can change.
    void session.listen()
  }

  #remember(request: McpMessage, response: McpMessage): void {
    const [{ method = '', params }, { tools }] = [request, objectAt(response.value, 'result')]
    if (errorIn(response) !== undefined) return
    if (method === 'initialize' || method === 'logging/setLevel') this.#setUp.set(method, request)
    if (method === 'resources/subscribe' && this.#setUp.size < REMEMBERED_MAX)
      this.#setUp.set(`to ${params.uri}`, request)
    if (method === 'resources/unsubscribe') this.#setUp.delete(`to ${params.uri}`)
    if (method !== 'tools/list' || !isStateless(request) || !Array.isArray(tools)) return
    for (const { name, inputSchema = {} } of tools.map((tool) => objectAt(tool)))
      if (JSON.stringify(inputSchema).includes('x-mcp-header')) this.#schemas.set(String(name), objectAt(inputSchema))
      else this.#schemas.delete(String(name))
  }

  /** Without a handshake, Streamable HTTP repeats parts of each request in its headers. */
  #headersOf(request: McpMessage): HeaderMap {
    if (!isStateless(request)) return {}
    const { method = '', params, text } = request
    const name = method === 'resources/read' ? params.uri : method.startsWith('tasks/') ? params.taskId : params.name
    const schema = method === 'tools/call' ? this.#schemas.get(String(name)) : undefined
    return {
      'mcp-protocol-version': mcpHeaderOf(String(objectAt(params, '_meta')[`${MCP_META}protocolVersion`])),
      'mcp-method': mcpHeaderOf(method),
      ...(typeof name === 'string' && { 'mcp-name': mcpHeaderOf(name) }),
      ...Object.fromEntries(paramHeaders(schema, textAt(text, 'params', 'arguments') ?? '{}')),
    }
  }

  /** Many editors show a model only the errors that come as the result of a tool. */
  async #fail(message: McpMessage, { code, message: words, ran }: CallFailure): Promise<void> {
    const text = `${code}: ${words}`
    if (!this.#stopping.signal.aborted) this.#init.log(`${message.method ?? 'a response'} failed: ${text}`)
    if (!isRequest(message)) return
    const result = {
      content: [{ type: 'text', text }],
      isError: true,
      ...(isStateless(message) && { resultType: 'complete' }),
    }
    return this.#init.toEditor(
      message.method === 'tools/call'
        ? responseTo(message, 'result', JSON.stringify(result))
        : errorTo(message, RPC_CODE.internal, text, { error: code, ran }),
    )
  }
}
