/** Recomputes all derived state from the entities and compares it. */
import assert from 'node:assert/strict'
import { claimsOf, compareKeys, type EntityState, itemOf, type RegistryState, type Shown } from '@rollcall/core'
import {
  type DeveloperId,
  developerIdOfProof,
  type EntityId,
  type EntityRecord,
  isDeveloperId,
} from '@rollcall/protocol'
import { referenceDigest } from './reference-digest.ts'

/** Throws if derived state does not match the entries. Valid between any two steps. */
export const audit = (state: RegistryState): void => {
  const byId = [...state.entities]
  const entities = byId.map(([, entity]) => entity)
  auditDigest(state, entities)
  auditCounts(state, entities)
  auditNames(state, entities)
  auditClaims(state, entities)
  auditOwned(state, entities)
  for (const [id, entity] of byId) auditHolding(state, id, entity)
  auditLeases(state, entities)
  auditMembers(state)
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

const auditDigest = (state: RegistryState, entities: readonly EntityState[]): void => {
  const hashes: Uint8Array[] = []
  for (const { entry, item } of entities) {
    const fresh = itemOf(entry)
    assert.equal(hex(item.hash), hex(fresh.hash), `item of ${entry.id}`)
    assert.equal(item.timeMs, fresh.timeMs, `item time of ${entry.id}`)
    hashes.push(fresh.hash)
  }
  assert.equal(state.items.count, hashes.length, 'count of the digest')
  assert.equal(hex(state.items.fingerprint()), referenceDigest(hashes), 'digest')
  const listed = [...state.items.range({ lower: undefined, upper: undefined })]
  const held = entities.map(({ item }) => item).sort(compareKeys)
  assert.ok(listed.length === held.length && listed.every((item, i) => item === held[i]), 'items are not in sync order')
}

const auditCounts = (state: RegistryState, entities: readonly EntityState[]): void => {
  const counts: Record<Shown, number> = { active: 0, inactive: 0, developer: 0, service: 0, tombstone: 0 }
  for (const { shown } of entities) counts[shown]++
  const { active, inactive, developer, tombstone } = counts
  assert.equal(state.developers, developer, 'live developers')
  assert.deepEqual(state.counts, { active, inactive, tombstones: tombstone }, 'counts')
}

const bearerKey = ({ profile }: EntityRecord): string | undefined =>
  profile.developerProof === undefined ? undefined : `${developerIdOfProof(profile.developerProof)} ${profile.name}`

const isEarlier = (a: EntityRecord, b: EntityRecord): boolean =>
  a.nameClaimMs < b.nameClaimMs || (a.nameClaimMs === b.nameClaimMs && a.id < b.id)

const auditNames = (state: RegistryState, entities: readonly EntityState[]): void => {
  const holders = new Map<string, EntityRecord>()
  const records = entities.flatMap(({ entry }) => (entry.kind === 'record' ? [entry] : []))
  for (const record of records) {
    const key = bearerKey(record)
    const holder = key === undefined ? undefined : holders.get(key)
    if (key === undefined) continue
    if (holder === undefined || isEarlier(record, holder)) holders.set(key, record)
  }
  for (const record of records) {
    assert.equal(
      state.claims.holder(bearerKey(record) ?? ''),
      holders.get(bearerKey(record) ?? '')?.id,
      'holder of a name',
    )
  }
}

/** The holder of each claim must be the live record with the earliest claim (N1). */
const auditClaims = (state: RegistryState, entities: readonly EntityState[]): void => {
  const claims = entities.flatMap(({ entry }) => claimsOf(entry).map((claim) => ({ id: entry.id, ...claim })))
  for (const { key } of claims) {
    const claimants = claims.filter((claim) => claim.key === key)
    claimants.sort((a, b) => a.timeMs - b.timeMs || (a.id < b.id ? -1 : 1))
    assert.equal(state.claims.holder(key), claimants[0]?.id, `holder of ${key}`)
    for (const { id } of claimants) assert.ok(state.claims.has(key, id), `claim of ${id} on ${key}`)
  }
}

/** Checks the index of developers against the proofs in live entities (N2). */
const auditOwned = (state: RegistryState, entities: readonly EntityState[]): void => {
  const owned = new Map<DeveloperId, EntityId[]>()
  for (const { entry } of entities) {
    const proof = entry.kind === 'record' ? entry.profile.developerProof : undefined
    if (proof === undefined) continue
    const id = developerIdOfProof(proof)
    owned.set(id, [...(owned.get(id) ?? []), entry.id])
  }
  for (const [id, ids] of owned) assert.deepEqual([...state.owned.entities(id)].sort(), ids.sort(), `owned by ${id}`)
  for (const { entry } of entities) {
    if (!isDeveloperId(entry.id)) continue
    if (!owned.has(entry.id))
      assert.equal(state.owned.entities(entry.id).size, 0, 'a developer without entities must not be in the index')
    assert.equal(state.leases.has(entry.id), false, 'a developer has no lease')
  }
}

const auditHolding = (state: RegistryState, id: EntityId, entity: EntityState): void => {
  const { entry, shown } = entity
  assert.equal(entry.id, id)
  assert.equal(shown, state.shownNow(entity), `shown of ${id}`)
  const { active, newest, gossiped, silenceMs } = entity.live
  if (entry.kind !== 'record') assert.ok(!active, 'a tombstone or developer must not be active')
  assert.ok((gossiped?.timeMs ?? -1) <= (newest?.timeMs ?? -1), 'the gossiped beat must be known')
  if (!active) return
  assert.ok(newest?.status === 'active' && newest.timeMs > silenceMs, `${id} is active by a beat that counts (L1)`)
}

/** Every active entity must have a lease or a deadline, and no other entity may have one (L4, L5). */
const auditLeases = (state: RegistryState, entities: readonly EntityState[]): void => {
  let [leases, deadlines] = [0, 0]
  for (const {
    entry: { id },
    live,
  } of entities) {
    const [isLeased, isDue] = [state.leases.has(id), state.deadlines.deadlineMs(id) !== undefined]
    assert.equal(isLeased || isDue, live.active, `${id} is ${live.active ? '' : 'not '}active`)
    leases += Number(isLeased)
    deadlines += Number(isDue)
  }
  assert.deepEqual(
    [state.leases.size, state.deadlines.size],
    [leases, deadlines],
    'leases and deadlines must belong to active entities',
  )
}

const auditMembers = (state: RegistryState): void => {
  assert.equal(state.members.get(state.self), undefined, 'a node must not be in its own member table')
}
