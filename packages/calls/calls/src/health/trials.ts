/** Lets a failing instance have one call when its wait is over, so that it can show that it works again (H9). */
import type { Clock, EntityView } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import { LruMap, TRIAL_WAIT_MS } from '@rollcall/utils'

/** A trial may say nothing, for example because its arguments are invalid. The next one then follows after this time. */
const GAP_MS = 5_000
const INSTANCES_MAX = 10_000

export class Trials {
  readonly #clock: Clock
  readonly #last = new LruMap<EntityId, { readonly party: string; readonly atMs: number }>(INSTANCES_MAX)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Returns the instance that gets this call on trial, if one does. The party of the last trial lets others go first, because one
   * that sends only bad input could otherwise spoil every trial.
   */
  take(failing: readonly EntityView[], party: string, fits: (entity: EntityView) => boolean): EntityView | undefined {
    const nowMs = this.#clock.monotonicMs()
    const isDue = ({ id, record }: EntityView): boolean => {
      const trialMs = record.profile.verdict?.trial_ms ?? Number.POSITIVE_INFINITY
      const last = this.#last.get(id)
      if (last !== undefined && nowMs - last.atMs < GAP_MS) return false
      return this.#clock.wallMs() >= trialMs + (last?.party === party ? TRIAL_WAIT_MS.min : 0)
    }
    const chosen = failing.find((entity) => isDue(entity) && fits(entity))
    if (chosen !== undefined) this.#last.set(chosen.id, { party, atMs: nowMs })
    return chosen
  }
}
