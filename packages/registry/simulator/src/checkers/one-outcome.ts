import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Compares the counted outcomes with the beats that reached each node. Beats lost in a crash may be uncounted. */
class OneOutcome implements Checker {
  readonly name = oneOutcome.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  interval(): void {
    for (const node of this.#world.nodes) {
      const { received, answered, lost } = this.#world.ledger.beatsOf(node)
      let counted = 0
      for (const count of node.metrics.beats.values()) counted += count
      if (counted > received)
        this.#world.fail(this.name, `${node.name} counted ${counted} beats but received ${received}`)
      if (counted >= answered) continue
      this.#world.fail(this.name, `${node.name} counted ${counted} beats but answered ${answered} (${lost} lost)`)
    }
  }
}

export const oneOutcome: CheckerKind = {
  name: 'one-outcome',
  rule: 'L9: every beat has exactly one counted outcome.',
  make: (world) => new OneOutcome(world),
}
