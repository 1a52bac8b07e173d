/** Derives the keys of a developer's entities from the developer's seed (zynd-wire §1). */

import { sha512 } from '@noble/hashes/sha2.js'
import { randomBytes } from '@noble/hashes/utils.js'
import { type DeveloperProof, developerProofBytes, type Signer } from '@rollcall/protocol'

export const SEED_BYTES = 32
export const ENTITY_INDEX_MAX = 0xffffffff

// The label is the same for agents and services.
const LABEL = new TextEncoder().encode('zns:agent:')

/** Generates a random 32-byte seed with the secure random source of the platform. */
export const generateSeed = (): Uint8Array => randomBytes(SEED_BYTES)

/**
 * Derives the seed of an entity key: the first 32 bytes of SHA-512(developer seed ‖ "zns:agent:" ‖ index as big-endian
 * u32). Throws if the seed does not have 32 bytes or the index is not a u32.
 */
export const deriveEntitySeed = (developerSeed: Uint8Array, entityIndex: number): Uint8Array => {
  if (developerSeed.length !== SEED_BYTES)
    throw new Error(`invalid seed: expected ${SEED_BYTES} bytes, got ${developerSeed.length}`)
  const index = new Uint8Array(4)
  new DataView(index.buffer).setUint32(0, checkedIndex(entityIndex))
  return sha512.create().update(developerSeed).update(LABEL).update(index).digest().slice(0, SEED_BYTES)
}

/** Signs the proof that an entity key belongs to the developer (zynd-wire S12). Throws if the index is not a u32. */
export const developerProof = (
  developer: Signer,
  entityPublicKey: Uint8Array,
  entityIndex: number,
): DeveloperProof => ({
  publicKey: developer.publicKey,
  entityIndex: checkedIndex(entityIndex),
  signature: developer.sign(developerProofBytes(entityPublicKey, entityIndex)),
})

const checkedIndex = (index: number): number => {
  if (!Number.isInteger(index) || index < 0 || index > ENTITY_INDEX_MAX) {
    throw new Error(`invalid entity index: expected an integer from 0 to ${ENTITY_INDEX_MAX}, got ${index}`)
  }
  return index
}
