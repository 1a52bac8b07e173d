/**
 * `WS /v1/session`, the native heartbeat socket (api.md): challenge → hello → welcome, then signed heartbeats. Each
 * heartbeat is bound to this session and node (L10), and gets an ack or an error.
 *
 *   challenged ──hello──► greeting ──known entities──► open ──last entity revoked──► closed 4409 / 4410
 *       │ 10 s                └──no known entity──► closed 4404 / 4410
 *       └──► closed 4408
 *
 * Another hello adds entities to an open session.
 *
 * A session takes over an entity only after a valid heartbeat (L8c). A hello is not signed, so acting on it would let
 * anyone end the sessions of others.
 */
import type { BeatAnswer, EntityView, RevocationReason } from '@rollcall/core'
import {
  type Beat,
  base64Url,
  bindBeat,
  type ClientFrame,
  type EntityId,
  type Failure,
  GOODBYE_REASONS,
  LIMITS,
  PROTOCOL_VERSION,
  parseClientFrame,
  type Result,
  type ServerFrame,
} from '@rollcall/protocol'
import { HELLO_SECONDS } from '../settings.ts'
import type { GatewaySocket } from './gateway-socket.ts'
import { type BeatError, HeartbeatSocket, REVOKED } from './heartbeat-socket.ts'
import { Probe } from './probe.ts'
import type { Caller, SocketContext } from './server-socket.ts'
import type { SweepLimits } from './sweeper.ts'

const NONCE_BYTES = 12
type BeatFrame = Exclude<ClientFrame, { type: 'hello' }>

export class NativeSocket extends HeartbeatSocket {
  readonly #nonce: string
  readonly #openedAt: number
  #stage: 'challenged' | 'greeting' | 'open' = 'challenged'
  readonly #entities = new Set<EntityId>()
  /** Created on demand, because most sessions never lose an entity. */
  #revoked: Map<EntityId, RevocationReason> | undefined
  #isMovedSent = false
  readonly #probe = new Probe()

  constructor(ws: GatewaySocket, caller: Caller, context: SocketContext) {
    super('native', ws, caller, context)
    this.#nonce = base64Url(context.random.bytes(NONCE_BYTES))
    this.#openedAt = context.sweeper.sweeps
    this.#sendFrame({
      type: 'challenge',
      nonce: this.#nonce,
      node_id: context.registry.cluster.nodeId,
      server_time: context.clock.wallMs(),
      protocol: PROTOCOL_VERSION,
    })
  }

  /** Sends the URLs of other nodes, at most once. */
  sendMoved(nodes: readonly string[]): void {
    if (this.#isMovedSent) return
    this.#isMovedSent = true
    this.#sendFrame({ type: 'moved', nodes })
  }

  override onSweep(sweep: number, limits: SweepLimits): void {
    if (this.#stage === 'challenged' && sweep - this.#openedAt >= limits.hello) {
      this.sendError('timeout', `no hello received within ${HELLO_SECONDS} s`)
      this.close('idle')
      return
    }
    super.onSweep(sweep, limits)
    if (!this.isOpen || this.session === undefined) return
    const due = this.#probe.onSweep(sweep, this.lastActiveSweep, limits)
    if (due === 'ping') this.ping()
    else if (due === 'stall') this.session.stall()
  }

  protected override onPong(): void {
    if (this.#probe.onLife('pong')) this.session?.resume()
  }

  protected override onText(text: string): void {
    if (this.#probe.onLife('frame')) this.session?.resume()
    const frame = parseClientFrame(text)
    if (!frame.ok) {
      if (frame.code !== 'protocol_incompatible') this.rejectFrame(frame.message)
      else {
        this.sendError('protocol_incompatible', frame.message)
        this.close('protocol_incompatible')
      }
      return
    }
    if (frame.value.type !== 'hello') this.#onBeat(frame.value)
    else if (this.#stage === 'greeting') this.rejectFrame('unexpected hello: the previous one is still in progress')
    else {
      this.resetMalformedCount()
      void this.#onHello(frame.value.entities)
    }
  }

  #onBeat(frame: BeatFrame): void {
    if (this.#stage !== 'open') {
      this.rejectFrame('unexpected heartbeat: expected hello first, then wait for welcome')
      return
    }
    this.resetMalformedCount()
    const { entityId, type } = frame
    if (!this.#entities.has(entityId)) {
      this.#rejectUnknown(entityId)
      return
    }
    const status = type === 'goodbye' ? 'inactive' : 'active'
    const beat = bindBeat(frame.beat, { node: this.context.registry.cluster.nodeId, nonce: this.#nonce, status })
    void this.processBeat(entityId, beat, frame.health === undefined ? {} : { health: frame.health })
  }

  /** Rejects a heartbeat for an entity that is not, or no longer, part of this session. */
  #rejectUnknown(id: EntityId): void {
    const revocation = this.#revoked?.get(id)
    if (revocation === undefined) {
      this.countBeat('malformed')
      this.sendError('malformed', 'the entity was not named in a hello of this session', id)
      return
    }
    this.countBeat(revocation === 'deregistered' ? 'deregistered' : 'stale')
    this.#sendRevoked(id, revocation)
  }

  async #onHello(ids: readonly EntityId[]): Promise<void> {
    const stageBefore = this.#stage
    this.#stage = 'greeting'
    try {
      const room = LIMITS.sessionEntitiesMax - this.#entities.size
      const requested = ids.filter((id) => !this.#entities.has(id))
      for (const id of requested.slice(room)) {
        this.sendError('rate_limited', `too many instances in this session (limit ${LIMITS.sessionEntitiesMax})`, id)
      }
      const found = await Promise.all(
        requested.slice(0, room).map(async (id) => ({ id, result: await this.locate(id) })),
      )
      if (!this.isOpen) return
      this.#addEntities(found)
      if (this.#entities.size === 0) this.#closeWithoutEntities(found)
      else this.#sendWelcome(found.flatMap(({ result }) => (result.ok ? [result.value] : [])))
    } catch (error) {
      this.#stage = stageBefore
      this.context.log.error('hello processing failed', { requestId: this.requestId, error })
      this.sendError('internal_error', 'internal error; see the node log')
      this.close('internal')
    }
  }

  #addEntities(found: readonly { readonly id: EntityId; readonly result: Result<EntityView> }[]): void {
    const known = found.filter(({ result }) => result.ok).map(({ id }) => id)
    for (const { id, result } of found) if (!result.ok) this.sendError(result.code, result.message, id)
    for (const id of known) {
      this.#entities.add(id)
      this.#revoked?.delete(id)
    }
    if (known.length > 0 && this.session === undefined) this.openSession('native', [])
  }

  #closeWithoutEntities(found: readonly { readonly result: Result<EntityView> }[]): void {
    const codes = new Set(found.map(({ result }) => (result.ok ? undefined : result.code)))
    if (codes.size === 1 && codes.has('entity_deregistered')) this.close('deregistered')
    else if (codes.has('entity_not_found') || codes.has('entity_deregistered')) this.close('entity_not_found')
    else if (codes.has('rate_limited')) this.close('rate_limited')
    // The lookup failed on this node, so the client should try another one.
    else this.close('going_away')
  }

  #sendWelcome(added: readonly EntityView[]): void {
    this.#stage = 'open'
    const { settings, registry } = this.context
    this.#sendFrame({
      type: 'welcome',
      interval_seconds: settings.heartbeat.intervalSeconds,
      inactive_threshold_seconds: settings.heartbeat.inactiveThresholdSeconds,
      limits: {
        frame_bytes: settings.limits.frameBytes,
        entities: LIMITS.sessionEntitiesMax,
        health_bytes: LIMITS.healthBytesMax,
      },
      nodes: registry.cluster.urls(),
      goodbye_reasons: GOODBYE_REASONS,
      updated_ms: Object.fromEntries(added.map(({ id, record }) => [id, record.updatedAtMs])),
    })
  }

  protected override sendAck(id: EntityId, beat: Beat, answer: BeatAnswer): void {
    if (this.#entities.has(id)) this.session?.add(id)
    this.#sendFrame({
      type: 'ack',
      entity_id: id,
      timestamp_ms: beat.timeMs,
      server_time: this.context.clock.wallMs(),
      next_expected_ms: answer.nextExpectedMs,
      status: answer.status,
    })
  }

  protected override sendError(error: BeatError, message: string, id?: EntityId): void {
    this.#sendFrame({ type: 'error', ...(id === undefined ? {} : { entity_id: id }), error, message })
  }

  protected override onRevoked(id: EntityId, reason: RevocationReason, details?: Failure['details']): void {
    if (!this.#entities.delete(id)) return
    this.#revoked ??= new Map()
    this.#revoked.set(id, reason)
    this.#sendRevoked(id, reason, details)
    if (this.#entities.size === 0) this.close(reason)
  }

  protected override onMoved(nodes: readonly string[]): void {
    this.sendMoved(nodes)
  }

  #sendRevoked(id: EntityId, reason: RevocationReason, details?: Failure['details']): void {
    const [error, message] = REVOKED[reason]
    this.#sendFrame({ type: 'error', entity_id: id, error, message, ...(details && { details }) })
  }

  #sendFrame(frame: ServerFrame): void {
    this.send(frame)
  }
}
