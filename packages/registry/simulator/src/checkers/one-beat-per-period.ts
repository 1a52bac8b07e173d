import { type RegistryEvent, renewalPeriodMs, type Topic } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import { deltasOf } from '../byzantine/gossip-archive.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** One renewal, and one correction of a false silence or goodbye (L8). */
const BEATS_MAX = 2

/** Limits the volume of gossip: a node gossips one beat per renewal period of an active entity (L3). */
class OneBeatPerPeriod implements Checker {
  readonly name = oneBeatPerPeriod.name
  readonly #world: World
  /** Times at which a node gossiped beats of an entity since its last change of status. */
  readonly #sentMs = new Map<SimNode, Map<EntityId, number[]>>()

  constructor(world: World) {
    this.#world = world
  }

  /** The first beat of a new connection is gossiped too (U4). */
  connected(node: SimNode, id: EntityId): void {
    this.#sentMs.get(node)?.delete(id)
  }

  /** Each false report can cost a refutation (U3). */
  attacked(_id: EntityId, kind: string): void {
    if (kind === 'falseSuspicion') this.#sentMs.clear()
  }

  ended(node: SimNode): void {
    this.#sentMs.delete(node)
  }

  observed(node: SimNode, { type, entityId }: RegistryEvent): void {
    if (type !== 'updated' && entityId !== undefined) this.#sentMs.get(node)?.delete(entityId)
  }

  published(node: SimNode, topic: Topic, message: Uint8Array): void {
    if (topic !== 'rollcall/transitions/1') return
    const sentMs = this.#sentMs.get(node) ?? new Map<EntityId, number[]>()
    this.#sentMs.set(node, sentMs)
    const sinceMs = this.#world.nowMs() - renewalPeriodMs(this.#world.settings)
    for (const { kind, id } of deltasOf(message)) {
      if (kind !== 'beat') continue
      const times = [...(sentMs.get(id) ?? []).filter((atMs) => atMs > sinceMs), this.#world.nowMs()]
      sentMs.set(id, times)
      // The end of one period and the beginning of the next may lie within the window.
      if (times.length <= 2 * BEATS_MAX) continue
      this.#world.fail(
        this.name,
        `${node.name} gossiped ${times.length} beats of ${this.#world.trace.of(id)} within one renewal period`,
      )
    }
  }
}

export const oneBeatPerPeriod: CheckerKind = {
  name: 'one-beat-per-period',
  rule: 'L3: a node gossips one beat per entity and renewal period.',
  make: (world) => new OneBeatPerPeriod(world),
}
