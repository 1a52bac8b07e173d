import { newestOperationMs, type RegistryState, standing } from '@rollcall/core'
import { base16, type Entry, entryBytes } from '@rollcall/protocol'
import type { Runtime } from '@rollcall/runtime'
import { HANDLES, NAMES } from '../workload/developer-workload.ts'
import { allDormantOn, entryOn } from '../world/entries.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'
import { isAhead, isPurgedAhead } from './no-resurrection.ts'

/** Number of sync rounds after the fault phase within which all nodes must converge. */
const ROUNDS = 4

/**
 * Checks that all nodes hold the same items within a few sync rounds after the faults end. At the end, statuses and names must be
 * equal too. Ongoing changes, such as an entity that falls silent, may cause short differences in between.
 */
class Convergence implements Checker {
  readonly name = convergence.name
  readonly #world: World
  #faultsEndedMs: number | undefined
  #hasConverged = false

  constructor(world: World) {
    this.#world = world
  }

  faultsEnded(): void {
    this.#faultsEndedMs = this.#world.nowMs()
    this.#hasConverged = false
  }

  second(): void {
    if (this.#faultsEndedMs === undefined || this.#hasConverged) return
    // A node removes what it accepted with a fast clock one threshold after the correction (C7a), and then syncs.
    if (this.#world.nodes.some(holdsFuture)) this.#faultsEndedMs = this.#world.nowMs()
    const { syncIntervalMs, thresholdMs } = this.#world.settings
    const elapsedMs = this.#world.nowMs() - this.#faultsEndedMs
    // Allow time to detect dead connections and to dial again.
    const limitMs = ROUNDS * syncIntervalMs + Math.min(30_000, thresholdMs)
    if (this.#itemDifference() === undefined) {
      this.#hasConverged = true
      this.#world.tally.longest('convergence_ms', elapsedMs)
    } else if (elapsedMs > limitMs) {
      this.#world.fail(
        this.name,
        `nodes differ ${Math.round(elapsedMs / 1000)} s after the faults ended: ${this.#itemDifference()}`,
      )
    }
  }

  settled(): void {
    const difference = this.#entryDifference() ?? this.#statusDifference() ?? this.#nameDifference()
    if (difference !== undefined) this.#world.fail(this.name, difference)
  }

  #states(): readonly (readonly [SimNode, RegistryState])[] {
    return this.#world.nodes.map((node) => {
      const state = node.runtime?.inside.state
      if (state === undefined) throw new Error(`${node.name} is down after the faults ended`)
      return [node, state] as const
    })
  }

  #itemDifference(): string | undefined {
    const [first, ...others] = this.#world.nodes.every((node) => node.isUp) ? this.#states() : []
    if (first === undefined) return 'some nodes are down'
    const digest = base16(first[1].items.fingerprint())
    for (const other of others) {
      if (base16(other[1].items.fingerprint()) === digest) continue
      return `${first[0].name} and ${other[0].name} hold different items: ${this.#explain(first[1], other[1])}`
    }
    return undefined
  }

  /** Includes the dormant tombstones (T6). Digests may differ at this moment, because nodes purge one after another. */
  #entryDifference(): string | undefined {
    const states = this.#states()
    const ids = states.flatMap(([node, state]) => [...state.entities.keys(), ...allDormantOn(node).map(({ id }) => id)])
    for (const id of new Set(ids)) {
      if (isPurgedAhead(this.#world.nodes, id)) continue
      const entries = states.map(([node]) => entryOn(node, id))
      if (new Set(entries.map((entry) => entry && base16(entryBytes(entry)))).size > 1)
        return `the nodes differ in ${this.#world.trace.of(id)}: ${entries.map(describe).join('; ')}`
    }
    return undefined
  }

  #explain(a: RegistryState, b: RegistryState): string {
    for (const id of new Set([...a.entities.keys(), ...b.entities.keys()])) {
      const [one, other] = [a, b].map(({ entities }) => describe(entities.get(id)?.entry))
      if (one !== other) return `${this.#world.trace.of(id)} is ${one} on one node and ${other} on the other`
    }
    return 'equal entries with unequal digests'
  }

  #statusDifference(): string | undefined {
    const [first, ...others] = this.#states()
    for (const [node, state] of others) {
      for (const [id, entity] of state.entities) {
        const there = first?.[1].entities.get(id)
        if (there === undefined || first === undefined || there.shown === entity.shown) continue
        return `${this.#world.trace.of(id)} is ${entity.shown} on ${node.name} and ${there.shown} on ${first[0].name}`
      }
    }
    return undefined
  }

  /** Compares the holders of handles and names. */
  #nameDifference(): string | undefined {
    const [first, ...others] = this.#world.nodes
    for (const handle of HANDLES) {
      for (const other of others) {
        const [one, two] = [first, other].map((node) => namesUnder(node?.runtime, handle))
        if (one !== two) return `${handle} belongs to ${one} on ${first?.name} and to ${two} on ${other.name}`
      }
    }
    return undefined
  }
}

const holdsFuture = (node: SimNode): boolean => {
  for (const { item } of node.runtime?.inside.state.entities.values() ?? []) if (isAhead(node, item.timeMs)) return true
  return false
}

const namesUnder = (runtime: Runtime | undefined, handle: string): string => {
  const holder = runtime?.registry.names.holderOf(handle)
  const names = NAMES.map((name) => runtime?.registry.catalog.resolve({ handle, name }).bound?.id ?? 'nobody')
  return `${holder?.id ?? 'nobody'} (${names.join(', ')})`
}

const describe = (entry: Entry | undefined): string =>
  entry === undefined ? 'not held' : `a ${entry.kind} of ${standing(entry).timeMs}, updated ${newestOperationMs(entry)}`

export const convergence: CheckerKind = {
  name: 'convergence',
  rule: `S1, S3: all nodes hold the same items within ${ROUNDS} sync rounds after the faults end, and show the same statuses.`,
  make: (world) => new Convergence(world),
}
