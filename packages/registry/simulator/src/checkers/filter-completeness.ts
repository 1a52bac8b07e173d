import type { Runtime } from '@rollcall/runtime'
import { documentTerms } from '@rollcall/search'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

const MOMENT_MS = 10

/** Checks that the Bloom filter of a node contains the id and every term of all its entities (F2). */
class FilterCompleteness implements Checker {
  readonly name = filterCompleteness.name
  readonly #world: World
  #next = 0

  constructor(world: World) {
    this.#world = world
  }

  interval(): void {
    const node = this.#world.nodes[this.#next++ % this.#world.nodes.length]
    if (node !== undefined) this.#check(node)
  }

  settled(): void {
    for (const node of this.#world.nodes) this.#check(node)
  }

  /** Checks twice, because effects of the current step may not have been applied yet. */
  #check(node: SimNode): void {
    const missing = missingTerms(node)
    if (missing.length === 0) return
    this.#world.after(MOMENT_MS, () => {
      const still = missingTerms(node).find((term) => missing.includes(term))
      if (still !== undefined) this.#world.fail(this.name, `the filter of ${node.name} lacks ${still}`)
    })
  }
}

const missingTerms = ({ runtime, diskDelayMaxMs, isHealthy }: SimNode): readonly string[] => {
  if (runtime === undefined || !isHealthy || diskDelayMaxMs > 0) return []
  const { own } = runtime.inside.filters
  return own === undefined ? [] : termsToHold(runtime).filter((term) => !own.mayContain(term))
}

const termsToHold = ({ inside: { state, projection } }: Runtime): string[] =>
  [...state.entities.values()].flatMap((entity) => {
    const document = projection.index.document(entity.entry.id)
    return document === undefined ? [] : [document.id, ...documentTerms(document)]
  })

export const filterCompleteness: CheckerKind = {
  name: 'filter-completeness',
  rule: 'F2: the Bloom filter of a node never has false negatives.',
  make: (world) => new FilterCompleteness(world),
}
