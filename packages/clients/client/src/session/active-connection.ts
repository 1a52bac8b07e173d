/**
 * State of an accepted connection: the entities that the node serves, pending acknowledgments and the next deadline.
 * The session machine sends the frames through `FrameSender`.
 */
import { type EntityId, ERRORS } from '@rollcall/protocol'
import type { Now } from './states.ts'

/** Maximum entities per hello. The frame stays below the limit of 4 KiB. */
export const HELLO_ENTITIES_MAX = 64
/** Connections that last this long with an accepted heartbeat reset the backoff. */
const STABLE_MS = 10_000

/**
 * Timeout for acknowledgments: one interval, but at least 2 s for busy nodes and at most 10 s. This leaves time for
 * several other nodes before the default inactive threshold.
 */
export const answerTimeoutMs = (intervalMs: number): number => Math.min(10_000, Math.max(2_000, intervalMs))

export interface FrameSender {
  hello(ids: readonly EntityId[]): void
  /** Sends a heartbeat and returns its timestamp. */
  beat(id: EntityId): number
}

export interface ActiveConnectionInit {
  readonly intervalMs: number
  readonly now: Now
  /** Entities that did not fit into the first hello. */
  readonly unannounced: readonly EntityId[]
  /** Entities that the node rejected. */
  readonly rejected: Iterable<EntityId>
}

/** Oldest unacknowledged heartbeat of an entity. */
interface Unanswered {
  readonly beatMs: number
  readonly deadlineMs: number
}

export class ActiveConnection {
  readonly #intervalMs: number
  readonly #sinceMs: number
  #nextBeatMs: number
  readonly #unanswered = new Map<EntityId, Unanswered>()
  /** Entities that the node does not serve: rejected or not yet announced in a hello. */
  readonly #unserved: Set<EntityId>
  /** Entities for the next hellos. Refilled with all unserved ones in each round. */
  #unannounced: readonly EntityId[]
  /** Entities of the pending hello. */
  #announcing = new Set<EntityId>()
  #hadAck = false
  /** Results of the current round of heartbeats. */
  #accepted = 0
  #rejected = 0

  constructor(init: ActiveConnectionInit) {
    this.#intervalMs = init.intervalMs
    this.#sinceMs = init.now.monotonicMs
    this.#nextBeatMs = init.now.monotonicMs
    this.#unannounced = init.unannounced
    this.#unserved = new Set([...init.unannounced, ...init.rejected])
  }

  /** Monotonic time of the next heartbeat or acknowledgment timeout. */
  get wakeAtMs(): number {
    return Math.min(this.#nextBeatMs, ...[...this.#unanswered.values()].map(({ deadlineMs }) => deadlineMs))
  }

  get hadAck(): boolean {
    return this.#hadAck
  }

  /** Returns true if the connection worked long enough to reset the backoff. */
  isStable(now: Now): boolean {
    return this.#hadAck && now.monotonicMs - this.#sinceMs >= STABLE_MS
  }

  /** Returns true if an acknowledgment is overdue, although the socket may still be open. */
  isOverdue(now: Now): boolean {
    return [...this.#unanswered.values()].some(({ deadlineMs }) => deadlineMs <= now.monotonicMs)
  }

  /** Returns true if the node rejected all heartbeats of the last round with retryable errors. */
  get rejectsHeartbeats(): boolean {
    return this.#rejected > 0 && this.#accepted === 0
  }

  /** Sends the first heartbeats, and a hello for entities that did not fit into the first one. Returns the accepted ones. */
  begin(ids: readonly EntityId[], sender: FrameSender, now: Now): readonly EntityId[] {
    this.#round(ids, sender, now)
    this.#sendNextHello(sender)
    return ids.filter((id) => !this.#unserved.has(id))
  }

  /** Sends the heartbeats of one interval. Announces rejected entities again: they may be registered by now. */
  nextRound(ids: readonly EntityId[], sender: FrameSender, now: Now): void {
    this.#round(ids, sender, now)
    if (this.#announcing.size > 0) return
    this.#unannounced = [...this.#unserved]
    this.#sendNextHello(sender)
  }

  /** Handles the welcome of a later hello: its accepted entities send heartbeats from now on. Returns them. */
  welcomedAgain(sender: FrameSender, now: Now): readonly EntityId[] {
    const accepted: EntityId[] = []
    for (const id of this.#announcing) {
      if (this.#unserved.delete(id)) accepted.push(id)
      this.#beat(id, sender, now)
    }
    this.#sendNextHello(sender)
    return accepted
  }

  /** Sends the frames of these entities without waiting for the next round. Announces the new ones first. */
  changed(ids: readonly EntityId[], added: readonly EntityId[], sender: FrameSender, now: Now): void {
    const isGreeting = this.#announcing.size > 0
    for (const id of added) this.#unserved.add(id)
    for (const id of ids) {
      if (this.#unserved.has(id)) this.#unannounced = [...this.#unannounced.filter((other) => other !== id), id]
      // A node rejects heartbeats while it handles a hello.
      else if (isGreeting) this.#announcing.add(id)
      else this.#beat(id, sender, now)
    }
    if (!isGreeting) this.#sendNextHello(sender)
  }

  acknowledged(id: EntityId, beatMs: number): void {
    const oldest = this.#unanswered.get(id)
    if (oldest !== undefined && beatMs >= oldest.beatMs) this.#unanswered.delete(id)
    this.#hadAck = true
    this.#accepted++
  }

  /** Handles an error for an entity. Errors count as answers. */
  rejected(id: EntityId, code: string): void {
    this.#unanswered.delete(id)
    this.#announcing.delete(id)
    if (isRetryable(code)) this.#rejected++
  }

  /** Handles an error without an entity. It may refer to the pending hello, which is repeated in the next round. */
  helloRejected(): void {
    this.#announcing.clear()
  }

  /** Handles an entity that the node no longer serves. The next round announces it again. */
  revoked(id: EntityId): void {
    this.#unserved.add(id)
  }

  /** Removes an entity from the session. */
  forget(id: EntityId): void {
    this.#unserved.delete(id)
    this.#unanswered.delete(id)
    this.#announcing.delete(id)
    this.#unannounced = this.#unannounced.filter((other) => other !== id)
  }

  /** Extends the timeouts of pending acknowledgments. */
  extendTimeouts(byMs: number): void {
    for (const [id, beat] of this.#unanswered) {
      this.#unanswered.set(id, { ...beat, deadlineMs: beat.deadlineMs + byMs })
    }
  }

  #round(ids: readonly EntityId[], sender: FrameSender, now: Now): void {
    for (const id of ids) if (!this.#unserved.has(id)) this.#beat(id, sender, now)
    this.#nextBeatMs = now.monotonicMs + this.#intervalMs
    this.#accepted = 0
    this.#rejected = 0
  }

  /** Sends the next hello with as many entities as fit. Its welcome triggers the following one. */
  #sendNextHello(sender: FrameSender): void {
    this.#announcing = new Set(this.#unannounced.slice(0, HELLO_ENTITIES_MAX))
    this.#unannounced = this.#unannounced.slice(HELLO_ENTITIES_MAX)
    if (this.#announcing.size > 0) sender.hello([...this.#announcing])
  }

  #beat(id: EntityId, sender: FrameSender, now: Now): void {
    const beatMs = sender.beat(id)
    if (this.#unanswered.has(id)) return
    this.#unanswered.set(id, { beatMs, deadlineMs: now.monotonicMs + answerTimeoutMs(this.#intervalMs) })
  }
}

export const isRetryable = (code: string): boolean =>
  Object.hasOwn(ERRORS, code) && ERRORS[code as keyof typeof ERRORS].retryable
