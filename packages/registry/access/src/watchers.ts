/** Tells which watcher a rule names. It has two ids: that of its entity, and a lasting one that stays when its files move. */
import type { EntityView } from '@rollcall/core'
import { nobleVerify } from '@rollcall/identity'
import { type EntityId, type EntityRecord, entityIdOf, parseKey, watcherProofCheck } from '@rollcall/protocol'
import type { Policy } from './policy.ts'
import type { Snapshot } from './snapshot.ts'

/** The key of this id opens the tunnel through which the calls of the instance go, so naming it falsely gains no call. */
const watcherOf = ({ id, record }: EntityView): EntityId => record.profile.watcherProof?.entity_id ?? id

const claimedIds = new WeakMap<EntityRecord, EntityId | undefined>()
const proofs = new WeakMap<EntityRecord, boolean>()

const lastingKeyIn = ({ profile }: EntityRecord): Uint8Array | undefined =>
  parseKey(profile.watcherProof?.public_key ?? '')

const claimedIdOf = (record: EntityRecord): EntityId | undefined =>
  claimedIds.getOrInsertComputed(record, () => {
    const key = lastingKeyIn(record)
    return key && entityIdOf('agent', key)
  })

/** Each of the two keys must have signed the other. That takes milliseconds, so it is asked only where the answer matters. */
const isProven = (record: EntityRecord): boolean =>
  proofs.getOrInsertComputed(record, () => {
    const proof = record.profile.watcherProof
    const lasting = lastingKeyIn(record)
    if (proof === undefined || lasting === undefined) return false
    return [
      watcherProofCheck(proof, lasting, record.publicKey),
      watcherProofCheck({ signature: proof.countersignature ?? '' }, record.publicKey, lasting),
    ].every(({ publicKey, messages, signature }) => messages.some((one) => nobleVerify(publicKey, one, signature)))
  })

/** Returns the id under which a new rule names a watcher. */
export const lastingIdOf = ({ vitals }: Snapshot, watcher: string): string => {
  const record = vitals.entity(watcher as EntityId)?.record
  return (record && isProven(record) && claimedIdOf(record)) || watcher
}

/** Returns true if `id` is one of the two ids of a watcher. */
export const isKnownAs = ({ vitals }: Snapshot, watcher: string, id: string): boolean => {
  if (watcher === id) return true
  const record = vitals.entity(watcher as EntityId)?.record
  return record !== undefined && claimedIdOf(record) === id && isProven(record)
}

export const nameOfWatcher = (snapshot: Snapshot, id: string): string =>
  snapshot.catalog.watchers().find(({ entity }) => isKnownAs(snapshot, entity.id, id))?.name ?? ''

export const isOfOtherWatcher = (snapshot: Snapshot, { watchers }: Policy, instance: EntityView): boolean =>
  watchers?.listed.some(({ watcher }) => isKnownAs(snapshot, watcherOf(instance), watcher)) === false
