/** The own address of a service: passes each request of a client into the session that it belongs to (R12). */
import { randomBytes } from 'node:crypto'
import {
  CALL_LIMITS,
  type CarriedRequest,
  calledTool,
  errorIn,
  errorTo,
  type Failure,
  isListening,
  isRequest,
  isStateless,
  isTool,
  LIMITS,
  type McpMessage,
  mcpMessage,
  objectAt,
  RPC_CODE,
  textAt,
} from '@rollcall/protocol'
import {
  type Channel,
  following,
  IGNORE,
  LOST_ANSWER,
  NotSent,
  Unreachable,
  untilAborted,
} from '../channels/channel.ts'
import type { CalledServer, Link } from './called-server.ts'
import { failedStart, failureOf, isHeldByOther, lostProcess, NO_SESSION, NOT_APPROVED } from './failures.ts'
import { serveGuest } from './guest.ts'
import { methodRefusal, type Offer, toServer } from './offered.ts'
import { fingerprintOf } from './permitted.ts'
import { Reply } from './reply.ts'
import type { Seat, Seats, Wish } from './seats.ts'
import { windowOf } from './tool-calls.ts'
import type { IncomingRequest } from './tunnels.ts'

const CANCELED = new Error('the client has canceled')
const NEEDS_HANDSHAKE = 'the server needs the handshake of an earlier revision of MCP'

export class CarriedCalls {
  readonly #server: CalledServer
  readonly #seats: Seats
  /** Sessions whose first list of tools has passed. */
  readonly #listed = new WeakSet<Seat>()
  /** Under approval: the fingerprints of the tools that each session has listed last, by name. */
  readonly #fingerprints = new WeakMap<Seat, Map<string, string>>()

  constructor(server: CalledServer, seats: Seats) {
    this.#server = server
    this.#seats = seats
  }

  /** Names the session of a request. Undefined for one that begins a session. */
  wishOf({ caller, session, message, hasOthers }: CarriedRequest): Wish | undefined {
    if (session !== undefined) return { caller, name: `session ${session}`, isPinned: true }
    if (message === undefined || message.method === 'initialize') return undefined
    const isPlain = this.#needsGreeting(message) && !isStateless(message)
    return isPlain ? windowOf({ caller, hasOthers }) : { caller, name: 'no session', hasOthers }
  }

  /** Writes the answer, or returns the failure that ends it. Never rejects. */
  async serve(incoming: IncomingRequest, offer: () => Offer): Promise<Failure | undefined> {
    const { request: given, write } = incoming
    const request = { ...given, message: given.message && toServer(given.message, offer()) }
    const { verb, session, message } = request
    const reply = new Reply(request, offer, write)
    const wish = this.wishOf(request)
    const found = wish && this.#seats.find(wish)
    if (session !== undefined && found === undefined) return NO_SESSION
    if (message === undefined && found === undefined) return void reply.answer(405)
    if (verb === 'DELETE' && found !== undefined) {
      await this.#seats.end(found, 'was ended by its client')
      return void reply.answer(200)
    }
    const refusal = message && methodRefusal(message, session !== undefined, offer())
    if (message !== undefined && refusal !== undefined) return void refuse(reply, message, refusal)
    const withheld = this.#withheld(found, calledTool(message), offer())
    if (withheld !== undefined) return withheld
    if (message !== undefined && found === undefined && wish !== undefined && this.#needsGreeting(message)) {
      if (!isRequest(message)) return void reply.answer(202)
      if (isStateless(message) && this.#needsHandshake) return void refuse(reply, message, NEEDS_HANDSHAKE, 200)
    }
    const end =
      session === undefined && wish !== undefined && message?.method === 'tools/call'
        ? this.#seats.takeEnd(wish)
        : undefined
    const lost = lostProcess(this.#server, end, true)
    if (lost !== undefined) return lost
    const passed = { ...incoming, request }
    const failure = await this.#serveIn(found ?? this.#add(passed, wish, reply), passed, reply)
    const mayRetry =
      failure !== undefined && !reply.hasBegun && isHeldByOther(failure) && this.#seats.endAbandoned(request.caller)
    return mayRetry ? this.#serveIn(this.#add(passed, wish, reply), passed, reply) : failure
  }

  /** The node has checked the definition in the registry. That of this session can differ. */
  #withheld(seat: Seat | undefined, tool: string | undefined, { permit }: Offer): Failure | undefined {
    if (permit === undefined || tool === undefined) return undefined
    const listed = seat && this.#fingerprints.get(seat)?.get(tool)
    const verdict = permit.verdict(tool, () => listed)
    return verdict === 'passes' || (verdict === 'not_approved' && listed === undefined) ? undefined : NOT_APPROVED
  }

  /**
   * Without a session of the client, only a server over Streamable HTTP can take its requests as they are. Not even that holds
   * for a client that a node has greeted in place of the server, before its person had logged in.
   */
  #needsGreeting(message: McpMessage | undefined): boolean {
    const { isPipe, target } = this.#server
    const mayLackGreeting = target.callable?.login !== undefined && message !== undefined && !isStateless(message)
    return isPipe || target.isShared === true || mayLackGreeting
  }

  get #needsHandshake(): boolean {
    return this.#server.local?.needsHandshake ?? this.#server.isPipe
  }

  #add({ request, access }: IncomingRequest, wish: Wish | undefined, reply: Reply): Seat | Failure {
    const { caller, hasOthers, message } = request
    const visitor = { caller, identity: access }
    const server = this.#server
    const prefersStateless = message !== undefined && isStateless(message)
    const isGreeted = wish === undefined ? server.target.isShared === true : this.#needsGreeting(message)
    const open = (signal: AbortSignal): Promise<Link> =>
      isGreeted ? server.open(visitor, prefersStateless, signal) : server.connect(visitor)
    if (wish !== undefined) return this.#seats.add(wish, open)
    const id = randomBytes(16).toString('base64url')
    const seat = this.#seats.add({ caller, name: `session ${id}`, hasOthers }, open)
    // A server that keeps nothing gives no id, and its client then does not notice a restart of the watcher.
    if (!('code' in seat)) reply.newSession = () => (isGreeted || seat.opened?.channel.isStateful ? id : undefined)
    return seat
  }

  async #serveIn(seat: Seat | Failure, incoming: IncomingRequest, reply: Reply): Promise<Failure | undefined> {
    if ('code' in seat) return seat
    const { request, signal: left } = incoming
    const { message, session } = request
    const begins = session === undefined && message?.method === 'initialize'
    const failure = await this.#seats.use(seat, isListening(request) ? 'streams' : 'calls', async () => {
      try {
        await untilAborted(left, seat.link)
      } catch (error) {
        return left.aborted ? failureOf(error) : failedStart(this.#server, this.#seats, seat, error)
      }
      try {
        await following([left, seat.signal], (ending) => this.#exchange(seat, incoming, reply, ending))
        return undefined
      } catch (error) {
        if (error === CANCELED) return void reply.end('canceled')
        const cause: unknown = seat.opened?.channel.ended.reason ?? error
        if (begins && !left.aborted) return failedStart(this.#server, this.#seats, seat, cause)
        // The end of a stream that only listens loses nothing. The client's next request gets 404.
        if (message === undefined && !(error instanceof NotSent)) return void reply.end('ok')
        if (!(error instanceof NotSent)) return failureOf(cause)
        // If the server is gone, a new session can begin at another instance.
        if (error instanceof Unreachable) seat.opened?.forget?.()
        if (error instanceof Unreachable) void this.#seats.end(seat, error.message)
        return session !== undefined && seat.signal.aborted ? NO_SESSION : failureOf(error)
      }
    })
    const hasBegun =
      failure === undefined && !(reply.response && errorIn(reply.response)) && reply.newSession() !== undefined
    if (begins && !hasBegun) void this.#seats.end(seat, 'did not begin')
    return failure
  }

  async #exchange(
    seat: Seat,
    { request, access }: IncomingRequest,
    reply: Reply,
    ending: AbortController,
  ): Promise<void> {
    const { channel, own } = seat.opened as Link
    const { message, headers, session } = request
    const { signal } = ending
    const isShared = this.#server.target.isShared === true
    if (message !== undefined && own !== undefined && isStateless(message) && !own.greeting.isStateless) {
      // The client now begins a session, whose process must be the only one.
      await this.#seats.end(seat, 'is not needed')
      return refuse(reply, message, NEEDS_HANDSHAKE, 200)
    }
    const isAsking = message !== undefined && isRequest(message)
    // Without a session, two windows of a caller use the same ids.
    const id = isAsking && session !== undefined ? JSON.stringify(message.value.id) : undefined
    if (id !== undefined) seat.requests.set(id, ending)
    const isLateHead = channel.isPipe || own !== undefined
    if (isLateHead && message === undefined) reply.stream()
    // Proxies close a request whose answer does not begin.
    const mayStream = isLateHead && message?.method !== 'initialize' && headers.accept?.includes('text/event-stream')
    let timer = isAsking && mayStream ? setTimeout(() => reply.stream(), CALL_LIMITS.keepAliveMs / 2) : undefined
    const { local } = this.#server
    if (message?.method === 'initialize' && local !== undefined) timer = local.limitStart(ending)
    if (message?.method === 'tools/call' && session === undefined) seat.isNew = false
    try {
      if (own === undefined) await channel.send({ message, headers, signal }, reply)
      else
        await serveGuest(own, {
          request,
          reply,
          signal,
          isShared,
          callerHeaders: isShared ? access?.callerHeaders : undefined,
        })
    } catch (error) {
      if (signal.reason === CANCELED) throw CANCELED
      if (signal.aborted && isAsking && own === undefined && channel.isStateful && !reply.isResumable)
        cancel(channel, request, message)
      throw error
    } finally {
      clearTimeout(timer)
      if (id !== undefined && seat.requests.get(id) === ending) seat.requests.delete(id)
    }
    // A server does not answer a canceled request, which would stay open.
    if (message?.method === 'notifications/cancelled')
      seat.requests.get(JSON.stringify(message.params.requestId))?.abort(CANCELED)
    if (message?.method === 'tools/list') this.#onList(seat, message, reply, request.permit?.approved)
    if (isAsking && !reply.isOver && !reply.isResumable && !isListening(request)) throw new Error(LOST_ANSWER)
    reply.end(isAsking && reply.isResumable ? 'resumable' : 'ok')
  }

  #onList(seat: Seat, { params }: McpMessage, { response }: Reply, approved: readonly string[] | undefined): void {
    const { local, target, agent } = this.#server
    const { tools } = objectAt(response?.value, 'result')
    if (approved !== undefined && agent === undefined && Array.isArray(tools)) {
      const known = (params.cursor !== undefined && this.#fingerprints.get(seat)) || new Map<string, string>()
      for (const tool of tools.filter(isTool).slice(0, LIMITS.toolsMax - known.size))
        known.set(tool.name, fingerprintOf(tool, target.secrets))
      this.#fingerprints.set(seat, known)
      // An admin can only approve what the registry has.
      const passing = new Set(approved)
      if ([...known.values()].some((one) => !passing.has(one))) this.#server.onToolsChanged()
    }
    if (params.cursor !== undefined || this.#listed.has(seat) || target.isShared === true) return
    this.#listed.add(seat)
    local?.onFirstList(tools)
  }
}

/** The caller has left, its token was revoked or its time is over, so nobody can get the result. */
const cancel = (channel: Channel, { headers }: CarriedRequest, { text, method }: McpMessage): void => {
  if (method === 'initialize') return
  const message = mcpMessage(
    `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":${textAt(text, 'id')}}}`,
  )
  const { 'mcp-method': _method, 'mcp-name': _name, ...others } = headers
  void Promise.allSettled([
    channel.send({ message, headers: others, signal: AbortSignal.timeout(CALL_LIMITS.keepAliveMs) }, IGNORE),
  ])
}

/** Answers as a server does that lacks the method. */
const refuse = (reply: Reply, message: McpMessage, why: string, status = isStateless(message) ? 404 : 200): void => {
  if (!isRequest(message)) reply.answer(202)
  else reply.answer(status, errorTo(message, RPC_CODE.methodNotFound, `Method not found: ${why}`), 'forbidden')
}
