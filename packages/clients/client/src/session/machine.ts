/**
 * State machine of the heartbeat session, without clock, socket or timers. Inputs carry the time, outputs are actions.
 * `HeartbeatSession` performs the actions.
 *
 *   idle ─start─► connecting ─welcome─► beating ─stop─► leaving ─► stopped
 *                  ▲      │ lost          │ lost, no ack, moved
 *                  └── waiting ◄──────────┘
 *
 * Invariants:
 * 1. Connections without a welcome or with an unacknowledged heartbeat are dropped. An open socket proves nothing:
 * suspended nodes keep their sockets open.
 * 2. The session retries without limit. Only `stop`, a final close code or the removal of its last entity ends it.
 * 3. If this process stalled, its timeouts are extended. It then reads buffered answers before it considers the node
 * unresponsive.
 * 4. A goodbye is not lost between two nodes: `stop` then tries each node once, within the timeout of the goodbye.
 */
import {
  CLOSE_CODES,
  type CloseReason,
  cutText,
  type EntityId,
  type GoodbyeReason,
  type JsonObject,
  LIMITS,
  maskControls,
  PROTOCOL_VERSION,
  PROTOCOL_VERSION_MIN,
} from '@rollcall/protocol'
import { baseUrl } from '../roster.ts'
import {
  ActiveConnection,
  answerTimeoutMs,
  type FrameSender,
  HELLO_ENTITIES_MAX,
  isRetryable,
} from './active-connection.ts'
import { AddressBackoff } from './address-backoff.ts'
import { BeatTimes } from './beat-times.ts'
import type { Refusal, SessionEvent, StopReason } from './events.ts'
import {
  closeReason,
  goodbyeFrame,
  healthFits,
  heartbeatFrame,
  helloFrame,
  type NodeFrame,
  parseNodeFrame,
  type SessionEntity,
} from './frames.ts'
import {
  type Action,
  type Beating,
  type Challenge,
  type Change,
  type Input,
  type MachineInit,
  type Now,
  type State,
  wakeAtMs,
} from './states.ts'

/** Time from connecting to the welcome. */
const WELCOME_TIMEOUT_MS = 5_000
const GOODBYE_TIMEOUT_MS = 2_000
/** Timers that fire later than this indicate that this process stalled. */
const LATE_MS = 1_000

export class SessionMachine {
  readonly #init: MachineInit
  readonly #entities: Map<EntityId, SessionEntity>
  /** Entities that send goodbyes instead of heartbeats, with the time of the first one. */
  readonly #departing = new Map<EntityId, { readonly reason: GoodbyeReason; sinceMs?: number }>()
  readonly #times = new BeatTimes()
  #state: State = { name: 'idle' }
  readonly #backoff = new AddressBackoff()
  #actions: Action[] = []
  #wasActive = false
  /** Deadline of the goodbye. Set by `stop`. */
  #leaveByMs: number | undefined
  #reason: GoodbyeReason = 'stopped'

  constructor(init: MachineInit) {
    this.#init = init
    this.#entities = new Map(init.entities.map((entity) => [entity.id, entity]))
  }

  get stateName(): State['name'] {
    return this.#state.name
  }

  /** Entities that still send heartbeats. */
  get entityIds(): readonly EntityId[] {
    return [...this.#entities.keys()]
  }

  /** Monotonic time of the next `woken` input. Undefined if there is no deadline. */
  get wakeAtMs(): number | undefined {
    const dueMs = wakeAtMs(this.#state)
    return dueMs === undefined ? undefined : Math.min(dueMs, this.#leaveByMs ?? dueMs)
  }

  /** Handles one input and returns the resulting actions in order. */
  handle(input: Input, now: Now): readonly Action[] {
    this.#actions = []
    switch (input.kind) {
      case 'start':
        if (this.#state.name === 'idle') this.#connect(now)
        break
      case 'received':
        this.#received(input.text, now)
        break
      case 'lost':
        this.#lost(input, now)
        break
      case 'woken':
        this.#woken(now)
        break
      case 'stop':
        this.#stop(input, now)
        break
      case 'change':
        this.#change(input.changes, now)
        break
      case 'beat_now':
        if (this.#state.name === 'waiting') this.#connect(now)
        else if (this.#state.name === 'beating') this.#nextRound(this.#state, now)
        break
    }
    return this.#actions
  }

  #emit(event: SessionEvent): void {
    this.#actions.push({ kind: 'emit', event })
  }

  #error(code: string, message: string, entityId?: EntityId, final = false): void {
    this.#emit({ kind: 'error', code, message, entityId, final })
  }

  #change(changes: readonly Change[], now: Now): void {
    const state = this.#state
    if (state.name === 'stopped' || this.#leaveByMs !== undefined) return
    const ids = [...new Set(changes.map(({ entity }) => entity.id))]
    const added = ids.filter((id) => !this.#entities.has(id))
    for (const { entity, goodbye } of changes) {
      this.#entities.set(entity.id, entity)
      if (goodbye === undefined) this.#departing.delete(entity.id)
      else this.#departing.set(entity.id, { reason: goodbye })
    }
    if (state.name === 'beating') state.connection.changed(ids, added, this.#sender(state.challenge, now), now)
    else if (state.name === 'connecting') state.unannounced = [...state.unannounced, ...added]
  }

  #connect(now: Now): void {
    const deadlineMs = now.monotonicMs + WELCOME_TIMEOUT_MS
    this.#state = { name: 'connecting', deadlineMs, challenge: undefined, unannounced: [], rejected: new Set() }
    this.#actions.push({ kind: 'connect', url: this.#init.roster.current })
  }

  #received(text: string, now: Now): void {
    const { name } = this.#state
    if (name !== 'connecting' && name !== 'beating' && name !== 'leaving') return
    const frame = parseNodeFrame(text)
    switch (frame?.kind) {
      case undefined:
        this.#error('malformed', `invalid frame from the node: ${maskControls(cutText(text, 100))}`)
        break
      case 'challenge':
        this.#challenged(frame, now)
        break
      case 'welcome':
        this.#welcomed(frame, now)
        break
      case 'ack':
        this.#acked(frame, now)
        break
      case 'error':
        this.#rejected(frame, now)
        break
      case 'moved':
        this.#moved(frame.nodes, now)
        break
      case 'unknown':
        // Ignore frames of newer nodes.
        break
    }
  }

  #challenged(frame: Extract<NodeFrame, { kind: 'challenge' }>, now: Now): void {
    const state = this.#state
    if (state.name !== 'connecting') return
    const { node, nonce, protocol } = frame
    state.challenge = { node, nonce, protocol, clockOffsetMs: Math.round(frame.timeMs - now.wallMs) }
    this.#hello(state.challenge, this.entityIds.slice(0, HELLO_ENTITIES_MAX))
    state.unannounced = this.entityIds.slice(HELLO_ENTITIES_MAX)
  }

  #welcomed(frame: Extract<NodeFrame, { kind: 'welcome' }>, now: Now): void {
    const state = this.#state
    if (state.name === 'beating') {
      this.#served(state.connection.welcomedAgain(this.#sender(state.challenge, now), now), frame)
      return
    }
    if (state.name !== 'connecting' || state.challenge === undefined) return
    const { unannounced, rejected } = state
    const challenge = { ...state.challenge, goodbyeReasons: frame.goodbyeReasons }
    if (this.#leaveByMs !== undefined) {
      this.#sayGoodbye(challenge, this.#leaveByMs, now)
      return
    }
    this.#backoff.hurry([])
    const { intervalMs, thresholdMs } = frame
    const connection = new ActiveConnection({ intervalMs, now, unannounced, rejected })
    this.#state = { name: 'beating', challenge, intervalMs, connection }
    this.#init.roster.learn(frame.nodes)
    const url = this.#init.roster.current
    const { node, clockOffsetMs } = challenge
    this.#emit({ kind: 'connected', url, node, intervalMs, thresholdMs, clockOffsetMs })
    this.#served(connection.begin(this.entityIds, this.#sender(challenge, now), now), frame)
  }

  #served(ids: readonly EntityId[], { updatedMs }: Extract<NodeFrame, { kind: 'welcome' }>): void {
    const url = this.#init.roster.current
    for (const entityId of ids) {
      const timeMs = updatedMs?.[entityId]
      this.#emit({ kind: 'served', entityId, url, updatedAtMs: typeof timeMs === 'number' ? timeMs : undefined })
    }
  }

  #sender(challenge: Challenge, now: Now): FrameSender {
    return {
      hello: (ids) => this.#hello(challenge, ids),
      beat: (id) => this.#beat(challenge, id, now),
    }
  }

  #hello(challenge: Challenge, ids: readonly EntityId[]): void {
    // Use the newest common version. Nodes that are too old reject the hello.
    const protocol = Math.max(PROTOCOL_VERSION_MIN, Math.min(PROTOCOL_VERSION, challenge.protocol))
    this.#actions.push({ kind: 'send', text: helloFrame(ids, protocol, this.#init.client) })
  }

  #beat(challenge: Challenge, id: EntityId, now: Now): number {
    const timeMs = this.#times.next(id, now.wallMs)
    const entity = this.#entities.get(id)
    if (entity === undefined) throw new Error(`no entity ${id} in this session`)
    const health = this.#healthOf(id)
    const departure = this.#departing.get(id)
    if (departure !== undefined) departure.sinceMs ??= timeMs
    const init = { entity, timeMs, challenge, health, reason: offered(challenge, departure?.reason) }
    this.#actions.push({ kind: 'send', text: departure === undefined ? heartbeatFrame(init) : goodbyeFrame(init) })
    return timeMs
  }

  /** Returns the health data. Without valid data the heartbeat is sent anyway. */
  #healthOf(id: EntityId): JsonObject | undefined {
    try {
      const health = this.#init.healthOf(id)
      if (health === undefined || healthFits(health)) return health
      this.#error(
        'validation_failed',
        `health data exceeds ${LIMITS.healthBytesMax} bytes; sending the heartbeat without it`,
        id,
      )
    } catch (error) {
      this.#error('internal_error', `health callback failed; sending the heartbeat without it: ${String(error)}`, id)
    }
    return undefined
  }

  #acked(frame: Extract<NodeFrame, { kind: 'ack' }>, now: Now): void {
    const { entityId, beatMs, status, nextExpectedMs } = frame
    const clockOffsetMs = Math.round(frame.timeMs - now.wallMs)
    const state = this.#state
    if (state.name === 'leaving') {
      // An `active` acknowledgment belongs to a heartbeat before the goodbye.
      if (status === 'inactive') this.#left(state.awaited, entityId)
      return
    }
    if (state.name !== 'beating') return
    this.#wasActive = true
    state.connection.acknowledged(entityId, beatMs)
    this.#emit({ kind: 'acked', entityId, beatMs, status, nextExpectedMs, clockOffsetMs })
    if (beatMs >= (this.#departing.get(entityId)?.sinceMs ?? Infinity)) this.#endFor(entityId, undefined)
  }

  #rejected({ entityId, code, message, details }: Extract<NodeFrame, { kind: 'error' }>, now: Now): void {
    const state = this.#state
    const revocation = entityId === undefined ? undefined : FINAL_FOR_ENTITY[code]
    const ended = entityId && revocation && this.#isEnd({ code, details }, entityId) ? revocation : undefined
    this.#emit({ kind: 'error', code, message, entityId, final: ended !== undefined, ...(details && { details }) })
    if (entityId === undefined) {
      if (state.name === 'beating') state.connection.helloRejected()
      return
    }
    if (state.name === 'leaving') {
      if (isRetryable(code)) this.#giveUp('the node rejects the goodbye', now)
      else this.#left(state.awaited, entityId)
      return
    }
    if (state.name === 'connecting' && ended === undefined) {
      state.rejected.add(entityId)
      this.#putLast(entityId)
    }
    if (state.name === 'beating') state.connection.rejected(entityId, code)
    if (state.name === 'beating' && revocation !== undefined) state.connection.revoked(entityId)
    if (ended !== undefined || (code === 'entity_not_found' && this.#departing.has(entityId)))
      this.#endFor(entityId, ended)
  }

  #isEnd(refusal: Refusal, id: EntityId): boolean {
    return this.#departing.has(id) || (this.#init.isEnd?.(refusal, id) ?? true)
  }

  /** Removes an entity. The session continues with the others, if any. */
  #endFor(id: EntityId, reason: CloseReason | undefined): void {
    this.#entities.delete(id)
    this.#departing.delete(id)
    if (this.#state.name === 'beating') this.#state.connection.forget(id)
    if (this.#entities.size === 0) this.#end(reason === undefined ? undefined : stopReason(reason))
  }

  /**
   * Moves a rejected entity to the end. If a node rejects a whole hello, the next one must start with other entities.
   */
  #putLast(id: EntityId): void {
    const entity = this.#entities.get(id)
    if (entity === undefined) return
    this.#entities.delete(id)
    this.#entities.set(id, entity)
  }

  /** Handles the answer to a goodbye, whatever its type. */
  #left(awaited: Set<EntityId>, id: EntityId): void {
    awaited.delete(id)
    if (awaited.size === 0) this.#end(undefined)
  }

  #moved(nodes: readonly string[], now: Now): void {
    const { roster, random } = this.#init
    const url = roster.current
    if (this.#state.name === 'leaving') return
    this.#emit({ kind: 'moved', url, nodes })
    roster.learn(nodes)
    // Pick a random one: otherwise all clients of a stopping node would move to the same neighbor.
    const others = nodes.map(baseUrl).filter((node) => roster.urls.includes(node) && node !== url)
    const next = others[Math.floor(random() * others.length)]
    this.#actions.push({ kind: 'drop', code: 1000, reason: 'moved' })
    if (this.#state.name === 'beating') this.#backoff.hurry(roster.urls)
    this.#backoff.reset(url)
    this.#wait({ url, code: 1001, reason: 'moved', next }, now)
  }

  #lost(input: { readonly code: number; readonly reason: string }, now: Now): void {
    const { name } = this.#state
    if (name === 'idle' || name === 'stopped' || name === 'waiting') return
    const known = closeReason(input.code)
    if (this.#leaveByMs !== undefined && known?.final === true) {
      this.#end(undefined)
    } else if (
      known?.final === true &&
      this.entityIds.every((id) => this.#isEnd({ code: errorOfClose(known.name) }, id))
    ) {
      const error = stopReason(known.name)
      this.#error(error.code, error.message, undefined, true)
      this.#end(error)
    } else {
      this.#retry({ code: input.code, reason: input.reason }, now)
    }
  }

  /** Disconnects and schedules a retry at the next node. */
  #retry(why: { readonly code: number; readonly reason: string }, now: Now): void {
    const url = this.#init.roster.current
    const connection = this.#state.name === 'beating' ? this.#state.connection : undefined
    if (connection?.isStable(now)) this.#backoff.reset(url)
    // A node that accepts and closes again and again gets the normal backoff.
    if (connection?.hadAck && !this.#backoff.hasFailed(url)) this.#backoff.hurry(this.#init.roster.urls)
    this.#wait({ url, ...why, next: undefined }, now)
  }

  #wait(
    why: { readonly url: string; readonly code: number; readonly reason: string; readonly next: string | undefined },
    now: Now,
  ): void {
    const { roster, random } = this.#init
    if (this.#leaveByMs !== undefined && !this.#backoff.isInHurry) {
      this.#end(undefined)
      return
    }
    this.#backoff.failed(why.url, now.monotonicMs, random())
    if (why.next === undefined || !roster.goTo(why.next)) this.#backoff.advance(roster, now.monotonicMs)
    const retryInMs = this.#backoff.delayMs(roster.current, now.monotonicMs, random())
    this.#state = { name: 'waiting', untilMs: now.monotonicMs + retryInMs }
    this.#emit({ kind: 'closed', url: why.url, code: why.code, reason: why.reason, nextUrl: roster.current, retryInMs })
  }

  #woken(now: Now): void {
    const dueMs = this.wakeAtMs
    if (dueMs === undefined || now.monotonicMs < dueMs) return
    const lateMs = now.monotonicMs - dueMs
    if (lateMs > LATE_MS && this.#extendTimeouts(lateMs + LATE_MS)) return
    const state = this.#state
    if (now.monotonicMs >= (this.#leaveByMs ?? Infinity)) this.#end(undefined)
    else if (state.name === 'waiting') this.#connect(now)
    else if (state.name === 'connecting') this.#giveUp(`no welcome within ${WELCOME_TIMEOUT_MS / 1000} s`, now)
    else if (state.name === 'beating') this.#nextRound(state, now)
  }

  #nextRound({ connection, challenge, intervalMs }: Beating, now: Now): void {
    const hasChoice = this.#init.roster.urls.length > 1
    if (connection.isOverdue(now)) {
      this.#giveUp(`no answer to a heartbeat within ${answerTimeoutMs(intervalMs) / 1000} s`, now)
    } else if (connection.rejectsHeartbeats && hasChoice) {
      this.#giveUp('the node rejects all heartbeats', now)
    } else {
      connection.nextRound(this.entityIds, this.#sender(challenge, now), now)
    }
  }

  /** Extends timeouts after a stall of this process. Returns true if nothing is due anymore. */
  #extendTimeouts(byMs: number): boolean {
    const state = this.#state
    if (state.name === 'connecting' || state.name === 'leaving') {
      state.deadlineMs += byMs
      if (this.#leaveByMs !== undefined) this.#leaveByMs += byMs
      return true
    }
    if (state.name === 'beating') state.connection.extendTimeouts(byMs)
    return false
  }

  #giveUp(reason: string, now: Now): void {
    this.#actions.push({ kind: 'drop', code: 1000, reason })
    this.#retry({ code: 0, reason }, now)
  }

  #stop({ goodbye, reason = 'stopped', evenIfNeverActive }: Extract<Input, { kind: 'stop' }>, now: Now): void {
    const state = this.#state
    if (state.name === 'stopped' || this.#leaveByMs !== undefined) return
    if (!goodbye || (state.name !== 'beating' && !this.#wasActive && !evenIfNeverActive)) {
      this.#end(undefined)
      return
    }
    this.#reason = reason
    this.#leaveByMs = now.monotonicMs + GOODBYE_TIMEOUT_MS
    this.#backoff.hurry(this.#init.roster.urls)
    if (state.name === 'beating') this.#sayGoodbye(state.challenge, this.#leaveByMs, now)
    else if (state.name === 'waiting') this.#connect(now)
  }

  #sayGoodbye(challenge: Challenge, deadlineMs: number, now: Now): void {
    for (const entity of this.#entities.values()) {
      const reason = offered(challenge, this.#departing.get(entity.id)?.reason ?? this.#reason)
      const timeMs = this.#times.next(entity.id, now.wallMs)
      const health = this.#healthOf(entity.id)
      const text = goodbyeFrame({ entity, timeMs, challenge, health, reason })
      this.#actions.push({ kind: 'send', text })
    }
    this.#state = {
      name: 'leaving',
      awaited: new Set(this.#entities.keys()),
      deadlineMs,
    }
  }

  #end(error: StopReason | undefined): void {
    this.#actions.push({ kind: 'drop', code: 1000, reason: error?.code ?? 'stopped' })
    this.#state = { name: 'stopped' }
    this.#emit({ kind: 'stopped', error })
  }
}

const offered = ({ goodbyeReasons }: Challenge, reason: GoodbyeReason | undefined): GoodbyeReason | undefined =>
  reason !== undefined && goodbyeReasons?.includes(reason) ? reason : undefined

/** Errors that remove one entity from the session, with the equivalent close code. */
const FINAL_FOR_ENTITY: Readonly<Record<string, CloseReason>> = {
  superseded: 'superseded',
  entity_deregistered: 'deregistered',
  removed: 'removed',
  secret_revoked: 'revoked',
}

const errorOfClose = (reason: CloseReason): string =>
  Object.keys(FINAL_FOR_ENTITY).find((code) => FINAL_FOR_ENTITY[code] === reason) ?? reason

const stopReason = (code: CloseReason): StopReason => ({
  closeCode: CLOSE_CODES[code].code,
  code,
  message: CLOSE_CODES[code].meaning,
})
