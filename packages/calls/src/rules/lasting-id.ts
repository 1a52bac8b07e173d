/** The id by which a rule names a watcher wherever its files are. */
import { createPublicKey, verify } from 'node:crypto'
import type { Registry } from '@rollcall/core'
import {
  type EntityId,
  type EntityRecord,
  entityIdOf,
  parseKey,
  type SignatureCheck,
  watcherProofCheck,
} from '@rollcall/protocol'

const known = new WeakMap<EntityRecord, EntityId | undefined>()

/** Returns undefined unless the entity of the watcher has a valid `lastingProofJson`. */
export const lastingIdOf = ({ vitals }: Registry, watcher: EntityId): EntityId | undefined => {
  const record = vitals.entity(watcher)?.record
  if (record === undefined) return undefined
  if (!known.has(record)) known.set(record, provenId(record))
  return known.get(record)
}

const provenId = ({ publicKey, profile: { watcherProof: proof } }: EntityRecord): EntityId | undefined => {
  const lasting = parseKey(proof?.public_key ?? '')
  if (proof === undefined || lasting === undefined) return undefined
  const checks = [
    watcherProofCheck(proof, lasting, publicKey),
    watcherProofCheck({ signature: proof.countersignature ?? '' }, publicKey, lasting),
  ]
  return checks.every(holds) ? entityIdOf('agent', lasting) : undefined
}

/** Rules are applied synchronously, so they cannot use the node's verifier. */
const holds = ({ publicKey, messages, signature }: SignatureCheck): boolean => {
  const key = createPublicKey({ key: publicKey, format: 'raw-public', asymmetricKeyType: 'ed25519' })
  return messages.some((message) => verify(null, message, key, signature))
}
