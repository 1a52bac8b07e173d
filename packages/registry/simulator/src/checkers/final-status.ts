import { recordIn } from '@rollcall/protocol'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Checks the status of every entity on every node after the recovery phase. */
class FinalStatus implements Checker {
  readonly name = finalStatus.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  settled(): void {
    const { intervalMs, thresholdMs } = this.#world.settings
    for (const { id, name, isBeating } of this.#world.entities()) {
      const newest = this.#world.ledger.newest(id)
      const silentMs = newest === undefined ? Number.POSITIVE_INFINITY : this.#world.nowMs() - newest.atMs
      for (const node of this.#world.nodes) {
        const state = node.runtime?.inside.state
        const entity = state?.entities.get(id)
        if (state === undefined || entity === undefined || recordIn(entity.entry) === undefined) continue
        const shown = state.shownNow(entity)
        const observation = `${node.name} shows ${name} as ${shown}`
        if (isBeating && silentMs > 2.5 * intervalMs) {
          this.#world.fail(
            this.name,
            `no node accepted a beat of ${name} for ${Math.round(silentMs / 1000)} s although it sends beats`,
          )
        } else if (isBeating && shown !== 'active')
          this.#world.fail(this.name, `${observation} although it sends beats`)
        else if (!isBeating && silentMs > 2 * thresholdMs && shown === 'active') {
          this.#world.fail(this.name, `${observation} although it has been silent for ${Math.round(silentMs / 1000)} s`)
        }
      }
    }
  }
}

export const finalStatus: CheckerKind = {
  name: 'final-status',
  rule: 'L1, L4, L5: after recovery, all nodes show beating entities as active and silent ones as inactive.',
  make: (world) => new FinalStatus(world),
}
