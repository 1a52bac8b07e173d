/**
 * Accepts WebSocket upgrades. Rejections are sent over HTTP before the upgrade in the common error format, so that
 * clients see a 404 instead of a broken socket.
 *
 * Order of checks: stopping → rate limit → turn → path → access → entity, setting or readiness → sockets per address → handshake.
 */

import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import type { RouteRules } from '@rollcall/http'
import {
  addressOf,
  idOfPath,
  limitKeyOf,
  listenForErrors,
  mapResult,
  noteRefusal,
  pathOfRoute,
  rateLimited,
  readyOr503,
  requestIdOf,
  routeDenial,
  type Transport,
  takeUrlToken,
  watchAccess,
  writeFailure,
} from '@rollcall/http'
import { type EntityId, ERRORS, type Failure, fail, ok, type Result } from '@rollcall/protocol'
import { type Server as SocketServer, WebSocketServer } from 'ws'
import { zyndSignaturesDisabled } from '../api/entity-operations.ts'
import type { GatewayContext } from '../context.ts'
import type { EventFeeds } from '../feeds/event-feeds.ts'
import type { Route } from '../route.ts'
import { ActivitySocket } from './activity-socket.ts'
import { DocumentedSocket } from './documented-socket.ts'
import { GatewaySocket } from './gateway-socket.ts'
import { NativeSocket } from './native-socket.ts'
import type { Caller, SocketContext } from './server-socket.ts'
import { parseUpgradeRoute, type UpgradeRoute } from './upgrade-route.ts'
import { ZyndSocket } from './zynd-socket.ts'

/** Time limit for the client's close frame, milliseconds. */
const CLOSE_TIMEOUT_MS = 5_000
interface UpgradeContext
  extends GatewayContext,
    Pick<Transport, 'unread' | 'queue'>,
    Pick<SocketContext, 'table' | 'sweeper'> {
  readonly routes: readonly RouteRules[]
  readonly feeds: EventFeeds
}

interface Admitted {
  readonly context: SocketContext
  /** Entity id, for paths that contain one. */
  readonly id?: EntityId
  /** Present if the socket closes when its reader is no longer admitted. Returns a function that cancels this. */
  readonly watchReader?: (onEnd: () => void) => () => void
  /** Present if a module speaks on the socket. */
  readonly takeOver?: Route['upgrade']
}

interface UpgradeRequest {
  readonly request: IncomingMessage
  readonly socket: Duplex
  readonly head: Buffer
  readonly caller: Caller
  readonly route: UpgradeRoute | undefined
  readonly startedMs: number
}

export class UpgradeHandler {
  readonly #context: UpgradeContext
  readonly #modulePaths: readonly string[]
  readonly #websockets: SocketServer<typeof GatewaySocket>
  /** Connections that are owned neither by the HTTP server nor by a WebSocket yet. */
  readonly #pending = new Set<Duplex>()

  constructor(context: UpgradeContext, server: Server) {
    this.#context = context
    this.#modulePaths = context.routes.filter(({ upgrade }) => upgrade !== undefined).map(pathOfRoute)
    const options = {
      noServer: true,
      clientTracking: false,
      // Compression increases the memory per connection from 10 to 254 KiB.
      perMessageDeflate: false,
      maxPayload: context.settings.limits.frameBytes,
      closeTimeout: CLOSE_TIMEOUT_MS,
      WebSocket: GatewaySocket,
    }
    this.#websockets = new WebSocketServer(options)
    this.#websockets.on('headers', (headers, request) => {
      headers.push(`X-Request-Id: ${String(request.headers['x-request-id'])}`)
    })
    this.#websockets.on('wsClientError', (error, socket, request) => this.#rejectHandshake(error, socket, request))
    server.on('upgrade', (request, socket, head) => this.#onUpgrade(request, socket, head))
  }

  /** Does as little as possible before the turn: when a node dies, thousands of upgrades arrive in one iteration of the event loop. */
  #onUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    listenForErrors(socket)
    this.#pending.add(socket)
    const { clock, random, settings, queue, unread } = this.#context
    const address = addressOf(request, settings.http.trustProxy)
    const startedMs = clock.monotonicMs()
    const start = (refusal?: Failure): void => {
      if (socket.destroyed) return void this.#pending.delete(socket)
      unread.add(socket, address)
      const caller = { address, requestId: requestIdOf(request, random) }
      // Replaces the header, so that it always holds the id of this request.
      request.headers['x-request-id'] = caller.requestId
      const route = parseUpgradeRoute(takeUrlToken(request), this.#modulePaths)
      const upgrade = { request, socket, head, caller, route, startedMs }
      void this.#handle(upgrade, refusal).finally(() => this.#pending.delete(socket))
    }
    const refusal = this.#refusalOfTurn(address)
    if (refusal !== undefined) start(refusal)
    else if (!queue.enterUpgrade(start)) start(fail('overloaded', 'too many sockets wait at this node'))
  }

  /** The rate limit comes before the turn, so that one address cannot fill the line. */
  #refusalOfTurn(address: string): Failure | undefined {
    if (this.#context.isStopping()) return fail('node_not_ready', 'the node is stopping')
    const waitSeconds = this.#context.limits.reads.take(limitKeyOf(address))
    if (waitSeconds > 0) return this.#countRejected(rateLimited('too many requests from your address', waitSeconds))
    return undefined
  }

  /** Terminates the pending upgrades. */
  terminate(): void {
    for (const socket of this.#pending) socket.destroy()
  }

  async #handle(upgrade: UpgradeRequest, refusal: Failure | undefined): Promise<void> {
    try {
      const admitted = refusal ?? (await this.#admit(upgrade))
      if (admitted.ok) this.#open(upgrade, admitted.value)
      else this.#reject(upgrade, admitted)
    } catch (error) {
      this.#context.log.error('WebSocket upgrade failed', { requestId: upgrade.caller.requestId, error })
      this.#reject(upgrade, fail('internal_error', 'internal error; see the node log for this request id'))
    }
  }

  /** Checks if the upgrade is permitted. */
  async #admit({ request, caller, route }: UpgradeRequest): Promise<Result<Admitted>> {
    const { feeds, settings, routes, authenticator } = this.#context
    const declared = routes.find((one) => pathOfRoute(one) === route?.pattern)
    if (route === undefined || declared === undefined) return fail('not_found', 'no WebSocket endpoint at this path')
    const principal = await authenticator.principalOf(request)
    const arrival = { raw: request, principal, forwarded: undefined }
    const denial = routeDenial(this.#context, arrival, declared)
    if (denial !== undefined) return noteRefusal(this.#context, caller.address, principal, denial)
    const context = this.#context
    if (route.kind === 'activity') {
      const rejection = feeds.limitFailure(caller.address)
      if (rejection !== undefined) return this.#countRejected(rejection)
      return (
        context.readAccess.streamDenial(principal) ??
        ok({ context, watchReader: (onEnd) => watchAccess(context, arrival, declared, onEnd) })
      )
    }
    const isZynd = route.kind === 'zynd' || route.kind === 'documented'
    if (isZynd && !settings.security.zyndSignatures) return zyndSignaturesDisabled('this form of heartbeat')
    if (route.kind !== 'zynd')
      return mapResult(readyOr503(context, 'sessions'), () => ({ context, takeOver: declared.upgrade }))
    const id = idOfPath(route.id)
    if (!id.ok) return id
    return mapResult(await context.lookup.find(id.value, 'local'), () => ({ context, id: id.value }))
  }

  #open(upgrade: UpgradeRequest, admitted: Admitted): void {
    const { request, socket, head, caller, route } = upgrade
    const { table, isStopping } = this.#context
    if (isStopping()) return this.#reject(upgrade, fail('node_not_ready', 'the node is stopping'))
    if (admitted.takeOver !== undefined) {
      const failure = admitted.takeOver(request, socket, head, caller.address)
      return failure === undefined ? this.#observe(upgrade, 101) : this.#reject(upgrade, failure)
    }
    if (!table.hasRoomFor(caller.address)) {
      return this.#reject(upgrade, this.#countRejected(rateLimited('too many sockets from your address', 30)))
    }
    this.#websockets.handleUpgrade(request, socket, head, (ws) => {
      this.#observe(upgrade, 101)
      if (route !== undefined) this.#createSocket(ws, caller, route, admitted)
      if (admitted.watchReader === undefined) return
      ws.once(
        'close',
        admitted.watchReader(() => ws.closeAs('token_ended')),
      )
    })
  }

  #createSocket(ws: GatewaySocket, caller: Caller, route: UpgradeRoute, { context, id }: Admitted): void {
    if (route.kind === 'native') new NativeSocket(ws, caller, context)
    else if (route.kind === 'documented') new DocumentedSocket(ws, caller, context)
    else if (route.kind === 'activity') new ActivitySocket(ws, caller, context, this.#context.feeds)
    else if (id !== undefined) new ZyndSocket(ws, caller, context, { id, isAnswered: route.query.get('ack') === '1' })
  }

  #reject(upgrade: UpgradeRequest, failure: Failure): void {
    const { socket, caller } = upgrade
    this.#observe(upgrade, ERRORS[failure.code].http)
    if (!socket.writable) socket.destroy()
    else writeFailure(socket, failure, { requestId: caller.requestId, nowMs: this.#context.clock.wallMs() })
  }

  /** Rejects handshakes that the library does not support: a missing key or another version. */
  #rejectHandshake(error: Error, socket: Duplex, request: IncomingMessage): void {
    const answer = { requestId: String(request.headers['x-request-id']), nowMs: this.#context.clock.wallMs() }
    if (error.message.includes('Sec-WebSocket-Version')) {
      const headers = { 'Sec-WebSocket-Version': '13', Upgrade: 'websocket' }
      writeFailure(socket, fail('protocol_incompatible', error.message), { ...answer, headers })
    } else writeFailure(socket, fail('malformed', error.message), answer)
  }

  #countRejected(failure: Failure): Failure {
    this.#context.metrics.count('dropped_total', { queue: 'sockets', reason: 'rate_limited' })
    return failure
  }

  #observe({ route, startedMs }: UpgradeRequest, code: number): void {
    const { metrics, clock } = this.#context
    const labels = { route: route?.pattern ?? 'unknown', code: String(code) }
    metrics.observe('http_request_seconds', (clock.monotonicMs() - startedMs) / 1000, labels)
  }
}
