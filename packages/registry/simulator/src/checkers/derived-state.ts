import {
  addSum,
  claimsOf,
  type EntityState,
  fingerprintOf,
  hashValue,
  itemOf,
  putDormant,
  type RegistryState,
  type Shown,
  sumOf,
  wrapped,
  zeroSum,
} from '@rollcall/core'
import {
  type DeveloperId,
  developerIdOfProof,
  type EntityId,
  type EntityRecord,
  equalBytes,
  recordIn,
} from '@rollcall/protocol'
import { allDormantOn } from '../world/entries.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Recomputes derived state (digest, counts, names, leases) from the entries and compares it, on one node per interval. */
class DerivedState implements Checker {
  readonly name = derivedState.name
  readonly #world: World
  /** Entries that changed since the last check. */
  readonly #changed = new Map<SimNode, Set<EntityId>>()
  #next = 0

  constructor(world: World) {
    this.#world = world
  }

  interval(): void {
    const node = this.#world.nodes[this.#next++ % this.#world.nodes.length]
    if (node !== undefined) this.#check(node)
  }

  settled(): void {
    for (const node of this.#world.nodes) {
      this.started(node)
      this.#check(node)
    }
  }

  started(node: SimNode): void {
    this.#changed.set(node, new Set(node.runtime?.inside.state.entities.keys()))
    const mismatch = dormantMismatch(node)
    if (mismatch !== undefined) this.#world.fail(this.name, `on ${node.name} ${this.#named(mismatch)}`)
  }

  changed(node: SimNode, id: EntityId): void {
    this.#changed.get(node)?.add(id)
  }

  #check(node: SimNode): void {
    const { runtime, name } = node
    const changed = this.#changed.get(node) ?? new Set<EntityId>()
    this.#changed.set(node, new Set())
    const mismatch = runtime === undefined ? undefined : findMismatch(runtime.inside.state, changed)
    if (mismatch !== undefined) this.#world.fail(this.name, `on ${name} ${this.#named(mismatch)}`)
  }

  #named({ what, id }: Mismatch): string {
    return id === undefined ? what : `${what} ${this.#world.trace.of(id)}`
  }
}

interface Mismatch {
  readonly what: string
  readonly id?: EntityId
}

const findMismatch = (state: RegistryState, changed: ReadonlySet<EntityId>): Mismatch | undefined =>
  itemMismatch(state, changed) ??
  digestMismatch(state) ??
  countMismatch(state) ??
  nameMismatch(state) ??
  claimMismatch(state) ??
  statusMismatch(state) ??
  leaseMismatch(state)

const itemMismatch = (state: RegistryState, changed: ReadonlySet<EntityId>): Mismatch | undefined => {
  for (const id of changed) {
    const entity = state.entities.get(id)
    if (entity === undefined) continue
    const recomputed = itemOf(entity.entry)
    const isSame = equalBytes(recomputed.hash, entity.item.hash) && recomputed.timeMs === entity.item.timeMs
    if (!isSame) return { what: 'wrong item for', id }
  }
  return undefined
}

const digestMismatch = (state: RegistryState): Mismatch | undefined => {
  const sum = zeroSum()
  for (const { item } of state.entities.values()) addSum(sum, sumOf(item.hash))
  if (state.items.count !== state.entities.size)
    return { what: `${state.items.count} items for ${state.entities.size} entries` }
  return equalBytes(state.items.fingerprint(), fingerprintOf(sum, state.entities.size))
    ? undefined
    : { what: 'the digest does not match the entries' }
}

/** Compares the dormant tombstones with their order and their total. No batch may be on its way to the disk. */
const dormantMismatch = (node: SimNode): Mismatch | undefined => {
  const tombstones = allDormantOn(node)
  let sum = 0n
  for (const tombstone of tombstones) {
    sum += hashValue(itemOf(tombstone).hash)
    const isStored = putDormant(tombstone).every(
      (row) => row.kind === 'put' && equalBytes(node.disk.get(row.table, row.key) ?? new Uint8Array(), row.value),
    )
    if (!isStored) return { what: 'the order of the dormant tombstones lacks', id: tombstone.id }
  }
  const total = node.runtime?.inside.state.dormant.total
  const counts = [total?.count, node.disk.scan('dormantOrder', {}).length]
  return total?.sum === wrapped(sum) && counts.every((count) => count === tombstones.length)
    ? undefined
    : { what: 'the total or the order of the dormant tombstones does not match them' }
}

const countMismatch = (state: RegistryState): Mismatch | undefined => {
  const counts: Record<Shown, number> = { active: 0, inactive: 0, developer: 0, service: 0, tombstone: 0 }
  for (const { shown } of state.entities.values()) counts[shown]++
  const { active, inactive, tombstones } = state.counts
  const agree = active === counts.active && inactive === counts.inactive && tombstones === counts.tombstone
  return agree ? undefined : { what: 'the counts do not match the entries' }
}

const isEarlier = (a: EntityRecord, b: EntityRecord): boolean =>
  a.nameClaimMs < b.nameClaimMs || (a.nameClaimMs === b.nameClaimMs && a.id < b.id)

const nameMismatch = (state: RegistryState): Mismatch | undefined => {
  const holders = new Map<string, EntityRecord>()
  const records = [...state.entities.values()].flatMap(({ entry }) => recordIn(entry) ?? [])
  for (const record of records) {
    const key = nameKey(record)
    const holder = key === undefined ? undefined : holders.get(key)
    if (key === undefined || (holder !== undefined && !isEarlier(record, holder))) continue
    holders.set(key, record)
  }
  const wrong = records.find(
    (record) => state.claims.holder(nameKey(record) ?? '') !== holders.get(nameKey(record) ?? '')?.id,
  )
  return wrong === undefined ? undefined : { what: 'wrong holder for the name of', id: wrong.id }
}

/** Checks that the earliest claim holds each handle and name, and that each developer owns the entities with its proof. */
const claimMismatch = (state: RegistryState): Mismatch | undefined => {
  const holders = new Map<string, { readonly timeMs: number; readonly id: EntityId }>()
  const owned = new Map<DeveloperId, number>()
  for (const [id, { entry }] of state.entities) {
    for (const { key, timeMs } of claimsOf(entry)) {
      const before = holders.get(key)
      const order = before === undefined ? -1 : timeMs - before.timeMs || (id < before.id ? -1 : 1)
      if (order < 0) holders.set(key, { timeMs, id })
    }
    const proof = recordIn(entry)?.profile.developerProof
    if (proof !== undefined) owned.set(developerIdOfProof(proof), (owned.get(developerIdOfProof(proof)) ?? 0) + 1)
  }
  for (const [key, { id }] of holders) {
    if (state.claims.holder(key) !== id) return { what: `wrong holder for ${key}, expected`, id }
  }
  for (const [developer, count] of owned) {
    if (state.owned.entities(developer).size !== count) return { what: `expected ${count} entities of`, id: developer }
  }
  return undefined
}

const nameKey = ({ profile }: EntityRecord): string | undefined =>
  profile.developerProof === undefined ? undefined : `${developerIdOfProof(profile.developerProof)} ${profile.name}`

const statusMismatch = (state: RegistryState): Mismatch | undefined => {
  for (const [id, entity] of state.entities) {
    const what = statusProblem(state, entity)
    if (what !== undefined) return { what, id }
  }
  return undefined
}

const statusProblem = (state: RegistryState, entity: EntityState): string | undefined => {
  const { entry, shown, live } = entity
  if (shown !== state.shownNow(entity)) return `status ${shown} instead of ${state.shownNow(entity)} for`
  if (!live.active) return undefined
  if (recordIn(entry) === undefined) return 'active although deregistered:'
  return (live.newest?.timeMs ?? -1) > live.silenceMs ? undefined : 'active without a beat:'
}

const leaseMismatch = (state: RegistryState): Mismatch | undefined => {
  let [leases, deadlines] = [0, 0]
  for (const [id, { live }] of state.entities) {
    const [isLeased, isDue] = [state.leases.has(id), state.deadlines.deadlineMs(id) !== undefined]
    leases += Number(isLeased)
    deadlines += Number(isDue)
    if ((isLeased || isDue) !== live.active) return { what: 'active without a lease or deadline, or the reverse:', id }
  }
  return state.leases.size === leases && state.deadlines.size === deadlines
    ? undefined
    : { what: 'leases or deadlines exist for unknown entities' }
}

export const derivedState: CheckerKind = {
  name: 'derived-state',
  rule: 'S1a, S2, L4, L5, T6: digest, counts, names, leases, deadlines and sums of a node match its entries.',
  make: (world) => new DerivedState(world),
}
