/** Tells the engine which entities lost their session, after a time in which they may return (U2). */
import type { Clock, ConnectionChange, RegistryInput } from '@rollcall/core'
import type { Timers } from '../engine/timers.ts'

export interface LostConnectionsInit {
  readonly clock: Clock
  readonly timers: Timers
  readonly submit: (event: RegistryInput) => boolean
}

/** Changes per event. A step takes no more deltas. */
const BATCH = 32
/** Changes that are due within this time share a message. */
const POLL_MS = 50

export class LostConnections {
  readonly #init: LostConnectionsInit
  /** Waiting changes by their delay, each list in order of time. Only a session that was open adds to them. */
  readonly #queues = new Map<number, { readonly dueMs: number; readonly change: ConnectionChange }[]>()

  constructor(init: LostConnectionsInit) {
    this.#init = init
  }

  add(change: ConnectionChange, delayMs: number): void {
    const queue = this.#queues.get(delayMs) ?? []
    this.#queues.set(delayMs, queue)
    queue.push({ dueMs: this.#init.clock.monotonicMs() + delayMs, change })
    if (queue.length === 1) this.#submitLater(delayMs, delayMs)
  }

  #submitLater(delayMs: number, inMs: number): void {
    this.#init.timers.once(`connections ${delayMs}`, inMs, () => this.#submitDue(delayMs))
  }

  #submitDue(delayMs: number): void {
    const { clock, submit } = this.#init
    const queue = this.#queues.get(delayMs) ?? []
    const nowMs = clock.monotonicMs()
    let taken = 0
    for (;;) {
      const due = queue.slice(taken, taken + BATCH).filter(({ dueMs }) => dueMs <= nowMs)
      // What a full inbox refuses is offered again.
      if (due.length === 0 || !submit({ type: 'connections', changes: due.map(({ change }) => change) })) break
      taken += due.length
    }
    queue.splice(0, taken)
    const [next] = queue
    if (next !== undefined) this.#submitLater(delayMs, Math.max(POLL_MS, next.dueMs - nowMs))
  }
}
