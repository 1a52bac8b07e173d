import {
  type EntityState,
  isSuspect,
  type RegistryEvent,
  type RegistryState,
  renewalPeriodMs,
  routable,
} from '@rollcall/core'
import { type EntityId, recordIn } from '@rollcall/protocol'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/**
 * Checks that no report, true or false, takes the last route to an entity or changes its status, and that a false one does
 * not last while a reachable node has the connection.
 */
class HarmlessSuspicion implements Checker {
  readonly name = harmlessSuspicion.name
  readonly #world: World
  readonly #refutedMs: number
  /** Time since which a process has shown an entity as suspect although a reachable node has its connection. */
  readonly #wrongSinceMs = new Map<SimNode, Map<EntityId, number>>()

  constructor(world: World) {
    this.#world = world
    const { settings, plan } = world
    const { faults } = plan
    const isLossy = faults.requestLossRatio > 0 || faults.gossipBlocked.everyMs > 0 || faults.lossRatio > 0
    // A lie that misses the node with the connection lasts until a beat after the time that it names is gossiped.
    const outlivedMs =
      2 * settings.skewMs + renewalPeriodMs(settings) + settings.intervalMs + 6 * settings.syncIntervalMs
    this.#refutedMs =
      10 * (settings.batchWindowMs + faults.delayMaxMs) + settings.suspectMs + (isLossy ? outlivedMs : 0)
  }

  ended(node: SimNode): void {
    this.#wrongSinceMs.delete(node)
  }

  observed(node: SimNode, { type, entityId }: RegistryEvent): void {
    if (type !== 'suspect' || entityId === undefined) return
    const entity = node.runtime?.inside.state.entities.get(entityId)
    const found = node.runtime?.registry.entities.list({ idPrefix: entityId, limit: 1, offset: 0 }).entities ?? []
    if (entity !== undefined && isSuspect(entity.live) && routable(found).length < found.length)
      this.#world.fail(this.name, `${node.name} has no route to ${this.#world.trace.of(entityId)} after a suspicion`)
  }

  second(): void {
    const nowMs = this.#world.nowMs()
    for (const node of this.#world.nodes) {
      const before = this.#wrongSinceMs.get(node)
      const wrong = node.isHealthy ? this.#wronglySuspected(node) : []
      const since = new Map(wrong.map((id) => [id, before?.get(id) ?? nowMs]))
      this.#wrongSinceMs.set(node, since)
      for (const [id, sinceMs] of since) {
        if (nowMs - sinceMs <= this.#refutedMs) continue
        const seconds = Math.round((nowMs - sinceMs) / 1000)
        this.#world.fail(
          this.name,
          `${node.name} has suspected the connected ${this.#world.trace.of(id)} for ${seconds} s`,
        )
      }
    }
  }

  #wronglySuspected(node: SimNode): EntityId[] {
    const { nodes, paths, settings } = this.#world
    const state = node.runtime?.inside.state
    if (state === undefined || state.suspects.size === 0) return []
    // A node whose statuses do not arrive counts as unreachable, even if it answers requests (U5).
    const reachable = nodes.filter(
      (other) =>
        other.isHealthy &&
        !state.orphans.unreachable.has(other.id) &&
        (paths.connectedMs(node, other) ?? 0) >= 2 * settings.syncIntervalMs,
    )
    return [...state.suspects].filter((id) =>
      reachable.some(
        ({ runtime }) => runtime !== undefined && hasConnection(runtime.inside.state, state.entities.get(id)),
      ),
    )
  }
}

/** Returns true if the newest beat known to both nodes came over a session of `home` that is still open. */
const hasConnection = (home: RegistryState, suspect: EntityState | undefined): boolean => {
  const there = suspect && home.entities.get(suspect.entry.id)
  if (suspect === undefined || there === undefined || recordIn(there.entry) === undefined) return false
  const { accepted, newest } = there.live
  const isNewest = (newest?.timeMs ?? -1) >= (suspect.live.newest?.timeMs ?? 0)
  return accepted?.isConnected === true && isNewest && home.deadlines.deadlineMs(there.entry.id) !== undefined
}

export const harmlessSuspicion: CheckerKind = {
  name: 'harmless-suspicion',
  rule: 'U1, U3: a suspicion leaves status and route, and a false one is refuted by the node that has the connection.',
  make: (world) => new HarmlessSuspicion(world),
}
