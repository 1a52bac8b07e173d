/** Counts the active entities at each home node. Counting all entities takes milliseconds, so a result is used for a while. */
import type { Clock, RegistryState } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { inSlices } from '../engine/slices.ts'

const REUSE_MS = 4_000

export class HomeCounts {
  readonly #state: RegistryState
  readonly #clock: Clock
  #counts: ReadonlyMap<NodeId, number> | undefined
  #startedMs = Number.NEGATIVE_INFINITY

  constructor({ state, clock }: { readonly state: RegistryState; readonly clock: Clock }) {
    this.#state = state
    this.#clock = clock
  }

  /** Returns the latest counts and starts another count if they are old. Undefined until the first one is complete. */
  latest(): ReadonlyMap<NodeId, number> | undefined {
    if (this.#clock.monotonicMs() - this.#startedMs >= REUSE_MS) void this.#count()
    return this.#counts
  }

  async #count(): Promise<void> {
    this.#startedMs = this.#clock.monotonicMs()
    const counts = new Map<NodeId, number>()
    await inSlices(this.#clock, this.#state.entities.values(), ({ shown, live: { home } }) => {
      if (shown === 'active' && home !== undefined) counts.set(home, (counts.get(home) ?? 0) + 1)
    })
    this.#counts = counts
  }
}
