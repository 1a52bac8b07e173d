import { compareStandings, newestOperationMs } from '@rollcall/core'
import { type EntityId, type Entry, isDeregistration } from '@rollcall/protocol'
import { dormantOn, entryOnDisk } from '../world/entries.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/**
 * Checks that a node never returns to an earlier registration or deregistration of an entity, also after a purge.
 * Exceptions are crashes that lost writes, wiped disks and restored backups.
 */
class NoResurrection implements Checker {
  readonly name = noResurrection.name
  readonly #world: World
  /** Latest registration or deregistration of each entity seen on each node. */
  readonly #latest = new Map<SimNode, Map<EntityId, Entry>>()
  /**
   * Registrations that a node dated before their entity's purged tombstone, because its clock was behind (C7a). They were made
   * after that tombstone, so their updates bring nothing back. Sync restores their time.
   */
  readonly #backdated: { readonly node: SimNode; readonly entry: Entry }[] = []

  constructor(world: World) {
    this.#world = world
  }

  started(node: SimNode): void {
    for (const [id, { entry }] of node.runtime?.inside.state.entities ?? []) this.#update(node, id, entry)
  }

  /** Resets to the entries on disk: writes that were not durable are lost with the process. */
  ended(node: SimNode): void {
    const ids = this.#latest.get(node)?.keys() ?? []
    const remaining = new Map<EntityId, Entry>()
    for (const id of ids) {
      const entry = entryOnDisk(node, id)
      if (entry !== undefined) remaining.set(id, entry)
    }
    this.#latest.set(node, remaining)
  }

  diskReplaced(node: SimNode): void {
    this.#latest.delete(node)
  }

  changed(node: SimNode, id: EntityId, _before: Entry | undefined, after: Entry): void {
    this.#update(node, id, after)
  }

  /** A node whose clock is far behind removes its tombstones as from the future (C7a). Sync must bring them back in the end. */
  removed(node: SimNode, id: EntityId): void {
    const before = this.#latest.get(node)?.get(id)
    if (before !== undefined && isAhead(node, newestOperationMs(before))) this.#latest.get(node)?.delete(id)
  }

  settled(): void {
    for (const [id, operations] of this.#world.ledger.operations()) {
      for (const operation of operations) {
        if (!isDeregistration(operation.kind) || operation.isExempt) continue
        for (const node of this.#world.nodes) {
          const entry = node.runtime?.inside.state.entities.get(id)?.entry
          if (entry === undefined || compareStandings(entry, operation.entry) >= 0) continue
          this.#world.fail(
            this.name,
            `${this.#world.trace.of(id)} was deregistered on ${operation.node.name}, but ${node.name} has an earlier ${entry.kind}`,
          )
        }
      }
    }
  }

  #update(node: SimNode, id: EntityId, entry: Entry): void {
    const latest = this.#latest.get(node) ?? new Map<EntityId, Entry>()
    this.#latest.set(node, latest)
    // A tombstone from a peer may have become dormant without ever being in memory.
    const dormant = dormantOn(node, id)
    if (dormant !== undefined && compareStandings(entry, dormant) < 0 && isAhead(node, newestOperationMs(dormant)))
      this.#backdated.push({ node, entry })
    const isBackdated = this.#backdated.some(
      (one) => one.node === node && one.entry.id === id && compareStandings(one.entry, entry) === 0,
    )
    const later = [latest.get(id), isBackdated ? undefined : dormant].find(
      (before) =>
        before !== undefined && compareStandings(entry, before) < 0 && !isAhead(node, newestOperationMs(before)),
    )
    if (later === undefined) latest.set(id, entry)
    else this.#world.fail(this.name, `${node.name} replaced a later ${later.kind} of ${this.#world.trace.of(id)}`)
  }
}

/** Returns true if a time is ahead of the clock of a node. Nodes remove such operations, and peers ignore them (M6, C7). */
export const isAhead = (node: SimNode, timeMs: number): boolean => {
  const state = node.runtime?.inside.state
  return state !== undefined && timeMs > node.machine.wallMs() + state.settings.skewMs
}

/** Nodes whose clocks were all far ahead have dated and purged its tombstone. The others take it only when its time has come (T6). */
export const isPurgedAhead = (nodes: readonly SimNode[], id: EntityId): boolean =>
  nodes.some((node) => isAhead(node, dormantOn(node, id)?.deregisteredAtMs ?? 0))

export const noResurrection: CheckerKind = {
  name: 'no-resurrection',
  rule: 'T2, T5, M1: a deregistered entity never reappears on a node that deregistered it, nor on any node after recovery.',
  make: (world) => new NoResurrection(world),
}
