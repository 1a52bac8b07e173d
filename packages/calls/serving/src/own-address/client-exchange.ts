/** The own address of a service: a request of a client that speaks with the server itself (R12). */
import { randomBytes } from 'node:crypto'
import {
  CALL_LIMITS,
  type CallEnvelope,
  type ClientSession,
  calledTool,
  errorIn,
  errorTo,
  type Frame,
  isListening,
  isRequest,
  isStateless,
  isTool,
  LIMITS,
  type McpMessage,
  methodHas,
  objectAt,
  RPC_CODE,
  type Tool,
} from '@rollcall/protocol'
import { cancellationOf, IGNORE, LOST_ANSWER, NotSent } from '@rollcall/upstream'
import type { Admitted, Exchange, Served } from '../exchange.ts'
import { toServer } from '../offer/offered.ts'
import { fingerprintOf } from '../offer/permitted.ts'
import type { Link } from '../sessions/called-server.ts'
import type { Session } from '../sessions/session.ts'
import { begunBy, openTaskIn } from '../tasks/task-ends.ts'
import { SessionTools } from '../tool-calls/session-tools.ts'
import { clientTaskIn } from './client-task.ts'
import { isOlderThan, serveGuest } from './guest.ts'
import { Reply } from './reply.ts'

const CANCELED = new Error('the client has canceled')
const NEEDS_HANDSHAKE = 'the server needs the handshake of an earlier revision of MCP'

export class ClientExchange implements Exchange {
  readonly sessionName: string
  readonly #request: Admitted
  readonly #message: McpMessage | undefined
  readonly #reply: Reply
  readonly #isPinned: boolean
  /** Present if the request begins a session. */
  readonly #newId: string | undefined
  /** The watcher greets the server in place of the client. */
  readonly #isGuest: boolean
  /** The session belongs to this client alone, although the server has given it no id. */
  readonly #hasWindow: boolean
  /** The called tool, if the watcher must write its arguments into headers and adapt its result. */
  #tool: Tool | undefined

  constructor(request: Admitted, { id, window = '' }: ClientSession) {
    const { envelope, server, offer, write } = request
    const message = envelope.message && toServer(envelope.message, offer())
    const lacksGreeting = message !== undefined && !isStateless(message)
    this.#request = request
    this.#message = message
    this.#reply = new Reply(message, offer, write)
    this.#isPinned = id !== undefined
    this.#newId = !id && message?.method === 'initialize' ? randomBytes(16).toString('base64url') : undefined
    // Without a session of the client, only a server over Streamable HTTP can take its requests as they are. Not even that holds
    // for a client that a node has greeted in place of the server, before its person had logged in.
    const needsGreeting = server.isPipe || (lacksGreeting && server.target.callable?.login !== undefined)
    this.#isGuest = server.target.isShared === true || (this.#newId === undefined && needsGreeting)
    const named = id ?? this.#newId
    this.#hasWindow = this.#isGuest && window !== ''
    const unnamed = this.#hasWindow || (this.#isGuest && lacksGreeting) ? `window ${window}` : 'no session'
    this.sessionName = named ? `session ${named}` : unnamed
  }

  /** Answers as a server does that lacks the method. */
  refuse(why: string, status?: number): Served {
    const message = this.#message as McpMessage
    if (!isRequest(message)) return this.#reply.answer(202)
    const error = errorTo(message, RPC_CODE.methodNotFound, `Method not found: ${why}`)
    return this.#reply.answer(status ?? (isStateless(message) ? 404 : 200), error, 'forbidden')
  }

  shortcut(session: Session | undefined): Served | undefined {
    const [message, { local, isPipe }] = [this.#message, this.#request.server]
    const endsWindow = this.#hasWindow && session !== undefined && this.#request.envelope.verb === 'DELETE'
    if (message === undefined) return this.#isPinned || endsWindow ? undefined : this.#reply.answer(405)
    if (session !== undefined || this.#newId !== undefined || !this.#isGuest) return undefined
    if (!isRequest(message)) return this.#reply.answer(202)
    return isStateless(message) && (local?.needsHandshake ?? isPipe) ? this.refuse(NEEDS_HANDSHAKE, 200) : undefined
  }

  open(signal: AbortSignal): Promise<Link> {
    const { server, envelope, access } = this.#request
    const visitor = { caller: envelope.caller, identity: access }
    return this.#isGuest
      ? server.open(visitor, isStateless(this.#message as McpMessage), signal)
      : server.connect(visitor)
  }

  async fingerprintIn({ listed }: Session, { client }: Link, signal: AbortSignal): Promise<string | undefined> {
    const { server, envelope } = this.#request
    const name = calledTool(this.#message) ?? ''
    if (client !== undefined && isOlderThan(client, this.#message as McpMessage))
      this.#tool = (await SessionTools.of(client, this.#request).find(name, undefined, signal))?.live
    // A call of an API follows its latest document, whatever the client has listed.
    const operation = envelope.permit && server.api?.tools.find((tool) => tool.name === name)
    return operation ? fingerprintOf(operation, server.target.secrets) : listed?.get(name)
  }

  async send(session: Session, link: Link, ending: AbortController): Promise<Served> {
    const [message, reply, { envelope }] = [this.#message, this.#reply, this.#request]
    if (envelope.verb === 'DELETE') return session.close('was ended by its client').then(() => reply.answer(200))
    // The client now begins a session, whose process must be the only one.
    if (message !== undefined && isStateless(message) && link.client?.greeting.isStateless === false)
      return session.close('is not needed').then(() => this.refuse(NEEDS_HANDSHAKE, 200))
    // A server that keeps nothing gives no id, and its client then does not notice a restart of the watcher.
    reply.newSession = () => (this.#isGuest || link.channel.isStateful ? this.#newId : undefined)
    if (message?.method === 'tools/call' && !this.#isPinned && link.channel.isStateful)
      session.on({ kind: 'call_sent' })
    const startedMs = this.#request.server.clock.monotonicMs()
    if (message?.method === 'tools/call') reply.openTask = (response) => this.#openTask(response, link, startedMs)
    const isAsking = message !== undefined && isRequest(message)
    if (envelope.permit?.approved !== undefined && methodHas(message?.method, 'showsSkills'))
      await this.#request.offer().skills.readOnce(this.#request.server)
    try {
      await this.#pass(session, link, ending)
    } catch (error) {
      if (ending.signal.reason === CANCELED) return reply.end('canceled')
      // The end of a stream that only listens loses nothing. The client's next request gets 404.
      if (message === undefined && !(error instanceof NotSent)) return reply.end('ok')
      if (ending.signal.aborted && isAsking && !reply.isResumable) cancel(link, envelope, message)
      throw error
    }
    // A server does not answer a canceled request, which would stay open.
    if (message?.method === 'notifications/cancelled')
      session.requests.get(JSON.stringify(message.params.requestId))?.abort(CANCELED)
    if (this.#newId !== undefined && !this.#isGuest)
      this.#request.server.onGreeting(objectAt(reply.response?.value, 'result', 'serverInfo'))
    if (message?.method === 'tools/list') this.#onList(session, message.params.cursor === undefined)
    if (isAsking && !reply.isOver && !reply.isResumable && !isListening(envelope)) throw new Error(LOST_ANSWER)
    const isRefused = reply.response !== undefined && errorIn(reply.response) !== undefined
    if (this.#newId !== undefined && (isRefused || !reply.newSession())) void session.close('did not begin')
    return reply.end(isAsking && reply.isResumable ? 'resumable' : 'ok')
  }

  async #pass({ requests }: Session, { channel, client }: Link, ending: AbortController): Promise<void> {
    const [message, reply, { envelope, server, access }] = [this.#message, this.#reply, this.#request]
    const { seen } = this.#request
    const onStatus = (status: number): void => void Object.assign(seen, { status })
    const outgoing = { message, headers: envelope.headers, signal: ending.signal, onStatus }
    // Without a session, two windows of a caller use the same ids.
    const id = message && isRequest(message) && this.#isPinned ? JSON.stringify(message.value.id) : undefined
    if (id !== undefined) requests.set(id, ending)
    if (message === undefined && (channel.isPipe || client !== undefined)) reply.stream()
    const cancelTimer = message?.method === 'initialize' ? server.local?.limitStart(ending) : this.#streamSoon()
    try {
      if (client === undefined) return await channel.send(outgoing, reply)
      const isShared = server.target.isShared === true
      const callerHeaders = isShared ? access?.callerHeaders : undefined
      await serveGuest(client, { ...outgoing, callerHeaders }, reply, isShared, this.#tool)
    } finally {
      seen.code = reply.errorCode
      cancelTimer?.()
      if (id !== undefined && requests.get(id) === ending) requests.delete(id)
    }
  }

  #openTask(response: McpMessage, link: Link, startedMs: number): Frame['open'] {
    const { envelope, server, taskIds, taskEnds } = this.#request
    if (server.agent !== undefined) return openTaskIn(objectAt(response.value, 'result'), envelope)
    const task = clientTaskIn(response, this.#request, link)
    if (task === undefined) return undefined
    const key = taskIds.newOwn()
    taskEnds.follow(key, task, begunBy(envelope, startedMs))
    return { key, isNew: true }
  }

  /** Proxies close a request whose answer does not begin. Until it does, the node can still try another instance. */
  #streamSoon(): (() => void) | undefined {
    const [message, { envelope, server }] = [this.#message, this.#request]
    if (!message || !isRequest(message) || !envelope.headers.accept?.includes('text/event-stream')) return undefined
    // A server over HTTP gets more time, because it may still send a status and headers of its own.
    const delayMs = CALL_LIMITS.keepAliveMs / (server.isPipe || this.#isGuest ? 2 : 1)
    return server.clock.schedule(delayMs, () => this.#reply.stream())
  }

  #onList(session: Session, isFirstPage: boolean): void {
    const { server, envelope } = this.#request
    const { tools } = objectAt(this.#reply.response?.value, 'result')
    if (isFirstPage && !session.listed && server.target.isShared !== true) server.local?.onFirstList(tools)
    session.listed ??= new Map()
    if (envelope.permit?.approved === undefined || server.agent !== undefined || !Array.isArray(tools)) return
    if (isFirstPage) session.listed.clear()
    for (const tool of tools.filter(isTool).slice(0, LIMITS.toolsMax - session.listed.size))
      session.listed.set(tool.name, fingerprintOf(tool, server.target.secrets))
    // An admin can only approve what the registry has.
    const approved = new Set(envelope.permit.approved)
    if ([...session.listed.values()].some((one) => !approved.has(one))) server.onToolsChanged()
  }
}

/** The caller has left, its token was revoked or its time is over, so nobody can get the result. Our own client says so itself. */
const cancel = ({ channel, client }: Link, envelope: CallEnvelope, request: McpMessage): void => {
  if (client !== undefined || !channel.isStateful || request.method === 'initialize') return
  const { 'mcp-method': _method, 'mcp-name': _name, ...headers } = envelope.headers
  const signal = AbortSignal.timeout(CALL_LIMITS.keepAliveMs)
  void Promise.allSettled([channel.send({ message: cancellationOf(request), headers, signal }, IGNORE)])
}
