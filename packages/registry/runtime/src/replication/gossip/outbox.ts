/**
 * Collects the transitions of a batch window (G1), keeping the newest state per entity, and splits them into messages
 * of bounded size. Needs no limit of its own: a step adds only what it decided, and the end of the window empties it.
 */
import { type Delta, deltaLayout, encode } from '@rollcall/protocol'

export class Outbox {
  #waiting = new Map<string, { readonly delta: Delta; readonly bytes: number }>()
  readonly #bytesMax: number
  readonly #countMax: number
  #bytes = 0

  /** A group encodes to at most `bytesMax`, unless it is a single delta, and contains at most `countMax` deltas. */
  constructor(init: { readonly bytesMax: number; readonly countMax: number }) {
    this.#bytesMax = init.bytesMax
    this.#countMax = init.countMax
  }

  add(delta: Delta): void {
    const key = keyOf(delta)
    const before = this.#waiting.get(key)
    this.#waiting.delete(key)
    const bytes = encode(deltaLayout(delta)).length
    this.#waiting.set(key, { delta, bytes })
    this.#bytes += bytes - (before?.bytes ?? 0)
  }

  get size(): number {
    return this.#waiting.size
  }

  /** Returns true if more deltas wait than fit into one group. */
  get exceedsGroup(): boolean {
    return this.#waiting.size > this.#countMax || (this.#waiting.size > 1 && this.#bytes > this.#bytesMax)
  }

  /** Removes and returns the oldest deltas that fit into one group; empty if none wait. */
  takeGroup(): Delta[] {
    const group: Delta[] = []
    let room = this.#bytesMax
    for (const [key, { delta, bytes }] of this.#waiting) {
      if (group.length > 0 && (bytes > room || group.length >= this.#countMax)) break
      this.#waiting.delete(key)
      this.#bytes -= bytes
      group.push(delta)
      room -= bytes
    }
    // V8 keeps what the earlier tables of an old map contained until the next full collection.
    if (this.#waiting.size === 0) this.#waiting = new Map()
    return group
  }
}

/** A delta replaces the waiting one of its entity and kind. Heartbeats and silences count as one kind. */
const keyOf = ({ kind, id }: Delta): string => (kind === 'entry' ? id : `${kind === 'silence' ? 'beat' : kind} ${id}`)
