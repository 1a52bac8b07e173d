import type { EntityId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

/**
 * Deadlines of entities whose newest beat was accepted by this node (L5). All deadlines are one threshold after the
 * latest beat, so the entity without a beat for the longest time expires first. Renewal is O(1). A tick costs only as much
 * as the number of expired entries.
 *
 * A stall of the process extends all deadlines at once, by adding to a common offset.
 *
 * Alternatives considered: a heap needs O(log n) per beat. A timer wheel needs more code and helps only with deadlines
 * of different lengths. With a Map in order of insertion, each renewal deletes and inserts an entry, so V8 copies the whole
 * table again and again.
 *
 * Invariant: deadlines never decrease along the queue. `grant` raises an earlier deadline to that of its predecessor.
 */
export class DeadlineQueue {
  /** Each deadline is an object, so that a renewal changes it instead of creating a new number. */
  readonly #deadlines = new LruMap<EntityId, { ms: number }>(Number.MAX_SAFE_INTEGER)
  #latenessMs = 0
  #lastMs = Number.NEGATIVE_INFINITY

  /** Sets or renews a deadline, given as monotonic time. */
  grant(id: EntityId, deadlineMs: number): void {
    this.#lastMs = Math.max(this.#lastMs, deadlineMs - this.#latenessMs)
    const deadline = this.#deadlines.get(id)
    if (deadline === undefined) this.#deadlines.set(id, { ms: this.#lastMs })
    else deadline.ms = this.#lastMs
  }

  end(id: EntityId): void {
    this.#deadlines.delete(id)
  }

  /** Returns the deadline as monotonic time, or undefined if the entity has none. */
  deadlineMs(id: EntityId): number | undefined {
    const deadline = this.#deadlines.peek(id)
    return deadline === undefined ? undefined : deadline.ms + this.#latenessMs
  }

  /** Extends all deadlines by the duration of a stall. */
  extendAll(latenessMs: number): void {
    this.#latenessMs += latenessMs
  }

  /** Removes and yields at most `limit` entities whose deadline has passed, earliest first. */
  *expire(nowMs: number, limit: number): Generator<EntityId> {
    for (let left = limit; left > 0; left--) {
      const first = this.#deadlines.oldest
      if (first === undefined || first.value.ms + this.#latenessMs > nowMs) return
      this.#deadlines.delete(first.key)
      yield first.key
    }
  }

  get size(): number {
    return this.#deadlines.size
  }
}
