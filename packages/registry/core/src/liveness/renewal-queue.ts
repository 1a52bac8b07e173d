import type { EntityId } from '@rollcall/protocol'

/**
 * Collects the entities whose renewed leases are gossiped together at the end of a period (L3d). Each period has its own Set,
 * because a long-lived one with short-lived content makes the heap grow (decision 014).
 */
export class RenewalQueue {
  readonly #periodMs: number
  /** Oldest first. */
  #periods: { readonly endMs: number; readonly ids: Set<EntityId> }[] = []

  constructor(periodMs: number) {
    this.#periodMs = periodMs
  }

  /** Has no effect if the entity is already queued. */
  add(id: EntityId, monotonicMs: number): void {
    if (this.#periods.some(({ ids }) => ids.has(id))) return
    const endMs = (Math.floor(monotonicMs / this.#periodMs) + 1) * this.#periodMs
    const last = this.#periods.at(-1)
    if (last?.endMs === endMs) last.ids.add(id)
    else this.#periods.push({ endMs, ids: new Set([id]) })
  }

  /** Removes and returns at most `limit` entities whose period has ended. */
  takeUpTo(monotonicMs: number, limit: number): EntityId[] {
    const taken: EntityId[] = []
    for (const { endMs, ids } of this.#periods) {
      if (endMs > monotonicMs) break
      for (const id of ids) {
        if (taken.length >= limit) break
        taken.push(id)
        ids.delete(id)
      }
    }
    this.#periods = this.#periods.filter(({ ids }) => ids.size > 0)
    return taken
  }
}
