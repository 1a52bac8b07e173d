import type { EntityId } from '@rollcall/protocol'

/** Nodes reject a heartbeat that is further ahead. A time beyond that came from a wrong clock, and no later one has to follow it. */
const AHEAD_MS_MAX = 60_000

/**
 * Generates strictly increasing heartbeat timestamps per entity. Otherwise two heartbeats in one millisecond would be
 * duplicates, and a small clock step back would make them stale (L2).
 */
export class BeatTimes {
  readonly #last = new Map<EntityId, number>()

  next(id: EntityId, wallMs: number): number {
    const last = this.#last.get(id) ?? 0
    const time = last - wallMs > AHEAD_MS_MAX ? Math.floor(wallMs) : Math.max(Math.floor(wallMs), last + 1)
    this.#last.set(id, time)
    return time
  }
}
