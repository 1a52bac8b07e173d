import { entryOn, entryOnDisk } from '../world/entries.ts'
import { type Acknowledged, contains, isAfter } from '../world/ledger.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'
import { isPurgedAhead } from './no-resurrection.ts'

/**
 * Checks that every acknowledged operation survives on the disk of the node that acknowledged it. It must finally reach every node
 * unless a later operation supersedes it. After a purge, the dormant tombstone stands for it. Operations are exempt if
 * all disks that stored them were replaced.
 */
class NoLostWrites implements Checker {
  readonly name = noLostWrites.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  ended(node: SimNode): void {
    for (const [id, operations] of this.#world.ledger.operations()) {
      const onDisk = entryOnDisk(node, id)
      for (const operation of operations) {
        if (!operation.isExempt && operation.storedOn.has(node) && !contains(onDisk, operation))
          this.#fail(operation, `is not on the disk of ${node.name}`)
      }
    }
  }

  settled(): void {
    for (const [id, operations] of this.#world.ledger.operations()) {
      for (const [i, operation] of operations.entries()) {
        this.#checkOrder(operations[i - 1], operation)
        if (operation.isExempt || isPurgedAhead(this.#world.nodes, id)) continue
        const without = this.#world.nodes.find((node) => !contains(entryOn(node, id), operation))
        if (without !== undefined) this.#fail(operation, `is missing on ${without.name} after recovery`)
      }
    }
  }

  /** Checks the order of registrations and deregistrations whose distance in time exceeds the clock skew. */
  #checkOrder(earlier: Acknowledged | undefined, later: Acknowledged): void {
    // An update applies to the registration known to its node.
    if (!/^(de)?register/.test(later.kind)) return
    if (earlier === undefined || later.submittedMs - earlier.atMs <= 2 * this.#world.settings.skewMs) return
    // The node dates it, and may have removed the earlier one as being from the future (M4, C7a).
    if (later.hadSlowClock) return
    // A deregistration by the developer applies only to the registration known to its node (T1).
    if (earlier.isExempt || later.isExempt || later.by === 'developer' || isAfter(later, earlier)) return
    this.#fail(later, `is ordered before an earlier ${earlier.kind}`)
  }

  #fail(operation: Acknowledged, what: string): void {
    const entity = this.#world.trace.of(operation.id)
    const at = `acknowledged by ${operation.node.name} at ${(operation.atMs / 1000).toFixed(3)} s`
    this.#world.fail(this.name, `${operation.kind} of ${entity}, ${at}, ${what}`)
  }
}

export const noLostWrites: CheckerKind = {
  name: 'no-lost-writes',
  rule: 'S5, T1, M2: no acknowledged operation is lost unless every disk that stored it is lost.',
  make: (world) => new NoLostWrites(world),
}
