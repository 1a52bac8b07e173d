import { leaseMs } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Tolerance for the end of a lease: one second, plus late ticks. */
const LATE_MAX_MS = 3_000

/**
 * Checks that no node shows a silent entity as active for longer than its lease and twice the clock skew. This holds even if the
 * home node crashed, is partitioned or is malicious. Nodes that stalled meanwhile are exempt (L5).
 */
class NoFalseActive implements Checker {
  readonly name = noFalseActive.name
  readonly #world: World
  readonly #maxMs: number
  /** Time at which each node was last impaired or started. */
  readonly #impairedMs = new Map<SimNode, number>()

  constructor(world: World) {
    this.#world = world
    const { settings } = world
    this.#maxMs = leaseMs(settings) + 2 * settings.skewMs + LATE_MAX_MS
  }

  /** A node ends no lease just after a start (L5a). `second` would miss a restart that takes less than a second. */
  started(node: SimNode): void {
    this.#impairedMs.set(node, this.#world.nowMs())
  }

  second(): void {
    for (const node of this.#world.nodes) {
      if (node.mayDetectLate) this.#impairedMs.set(node, this.#world.nowMs())
    }
  }

  interval(): void {
    for (const { id, name } of this.#world.entities()) {
      const silenceMs = this.#world.nowMs() - this.#world.ledger.heardMs(id)
      if (silenceMs <= this.#maxMs) continue
      for (const node of this.#world.nodes) this.#check(node, { id, name, silenceMs })
    }
  }

  #check(
    node: SimNode,
    { id, name, silenceMs }: { readonly id: EntityId; readonly name: string; readonly silenceMs: number },
  ): void {
    const state = node.runtime?.inside.state
    const entity = state?.entities.get(id)
    const impairedMs = this.#impairedMs.get(node) ?? Number.NEGATIVE_INFINITY
    if (state === undefined || entity === undefined || this.#world.nowMs() - impairedMs <= this.#maxMs) return
    if (state.shownNow(entity) !== 'active') return
    this.#world.fail(
      this.name,
      `${node.name} shows ${name} as active after ${Math.round(silenceMs / 1000)} s of silence`,
    )
  }
}

export const noFalseActive: CheckerKind = {
  name: 'no-false-active',
  rule: 'L4, L6: no node shows an entity as active that has been silent for its lease and twice the clock skew.',
  make: (world) => new NoFalseActive(world),
}
