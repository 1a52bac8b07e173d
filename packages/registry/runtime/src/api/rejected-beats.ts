/**
 * Keeps the last rejected heartbeat of each entity in memory. It explains why an entity whose process runs is inactive.
 *
 * A valid signature proves that the key of the entity made the heartbeat. Anyone can send one with an invalid signature,
 * so those say nothing about the owner: they have separate space and never replace a signed one.
 */
import type { BeatRejection, Log } from '@rollcall/core'
import type { Beat, EntityId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

const ENTITIES_MAX = 10_000
/** Time before the same rejection of an entity is logged again. */
const LOG_INTERVAL_MS = 3_600_000

export class RejectedBeats {
  readonly #signed = new LruMap<EntityId, BeatRejection>(ENTITIES_MAX)
  readonly #unsigned = new LruMap<EntityId, BeatRejection>(ENTITIES_MAX)
  readonly #loggedMs = new LruMap<string, number>(ENTITIES_MAX)
  readonly #log: Log

  constructor(log: Log) {
    this.#log = log
  }

  add(id: EntityId, rejection: BeatRejection): void {
    const { isSigned, error, message, atMs } = rejection
    ;(isSigned ? this.#signed : this.#unsigned).set(id, rejection)
    const key = `${error} ${id}`
    if (atMs - (this.#loggedMs.peek(key) ?? Number.NEGATIVE_INFINITY) < LOG_INTERVAL_MS) return
    this.#loggedMs.set(key, atMs)
    // The log limits lines with the same text, so forgeries must not use that of signed heartbeats.
    const text = isSigned ? 'rejected heartbeats of an entity' : 'rejected heartbeats with an invalid signature'
    this.#log.warn(text, { id, reason: message })
  }

  /** Returns the last rejection after `sinceMs`, preferably of a signed heartbeat. */
  lastSince(id: EntityId, sinceMs: number): BeatRejection | undefined {
    return [this.#signed.peek(id), this.#unsigned.peek(id)].find(
      (rejection) => rejection !== undefined && rejection.atMs > sinceMs,
    )
  }
}

export const unsignedRejection = (nowMs: number): BeatRejection => ({
  error: 'signature_invalid',
  message: 'a heartbeat for this instance was not signed by its key; anyone can send one',
  atMs: Math.round(nowMs),
  isSigned: false,
})

/** Describes a signed heartbeat whose time differs from `nowMs`, the time of this node, by more than `skewMs`. */
export const skewRejection = (beat: Beat, nowMs: number, skewMs: number): BeatRejection => {
  const seconds = Math.round(Math.abs(beat.timeMs - nowMs) / 1000)
  const direction = beat.timeMs < nowMs ? 'behind' : 'ahead of'
  // Only the native form is bound to its session. A copy of an old heartbeat in another form looks like a slow clock.
  const orCopy = beat.form !== 'native' && beat.timeMs < nowMs ? ', or it is a copy of an old heartbeat' : ''
  return {
    error: 'clock_skew',
    message: `the clock of the sender is ${seconds} s ${direction} the clock of this node (limit ${skewMs / 1000} s)${orCopy}`,
    atMs: Math.round(nowMs),
    isSigned: true,
  }
}
