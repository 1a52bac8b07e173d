/**
 * Key files in the format of Zynd's tools (zynd-wire §1), so that keys can be used with both: `{"public_key": base64,
 * "private_key": base64 of the seed, "derived_from"?: {"developer_public_key", "entity_index"}}`.
 */
import {
  base64,
  equalBytes,
  fail,
  formatKey,
  fromBase64,
  isJsonObject,
  type JsonObject,
  jsonProblem,
  ok,
  PUBLIC_KEY_BYTES,
  parseJsonObject,
  type Result,
} from '@rollcall/protocol'
import { ENTITY_INDEX_MAX, SEED_BYTES } from './derivation.ts'
import { publicKeyOf } from './noble.ts'

export interface KeyPair {
  /** The 32-byte secret key of RFC 8032. */
  readonly seed: Uint8Array
  readonly publicKey: Uint8Array
  /** Developer key and index from which an entity key was derived. */
  readonly derivedFrom?: Derivation
}

export interface Derivation {
  readonly developerPublicKey: Uint8Array
  readonly entityIndex: number
}

/** Returns the key pair of a 32-byte seed. Throws if the length is wrong. */
export const keyPairOf = (seed: Uint8Array, derivedFrom?: Derivation): KeyPair => {
  const pair = { seed: Uint8Array.from(seed), publicKey: publicKeyOf(seed) }
  return derivedFrom === undefined ? pair : { ...pair, derivedFrom }
}

export const formatKeyFile = (pair: KeyPair): string => {
  const { publicKey, seed, derivedFrom } = pair
  const derived = derivedFrom && {
    developer_public_key: formatKey(derivedFrom.developerPublicKey),
    entity_index: derivedFrom.entityIndex,
  }
  return `${JSON.stringify({ public_key: base64(publicKey), private_key: base64(seed), derived_from: derived }, null, 2)}\n`
}

/**
 * Parses a key file. The private key is the 32-byte seed, or seed and public key together as written by Go. Fails with
 * `malformed` if a field is invalid, and with `id_mismatch` if a public key in the file does not match the seed. Error
 * messages never contain key material.
 */
export const parseKeyFile = (text: string): Result<KeyPair> => {
  const file = parseJsonObject(text)
  if (file === undefined) {
    const problem = text.startsWith('-----BEGIN') ? 'it is in PEM format' : jsonProblem(text)
    return fail('malformed', `the key file is not a JSON object${problem === undefined ? '' : `: ${problem}`}`)
  }
  const secret = typeof file.private_key === 'string' ? fromBase64(file.private_key.trim()) : undefined
  if (secret?.length !== SEED_BYTES && secret?.length !== SEED_BYTES + PUBLIC_KEY_BYTES) {
    return fail('malformed', 'private_key is not 32 or 64 bytes in base64')
  }
  const seed = secret.slice(0, SEED_BYTES)
  const publicKey = publicKeyOf(seed)
  if (secret.length > SEED_BYTES && !equalBytes(secret.subarray(SEED_BYTES), publicKey)) {
    return fail('id_mismatch', 'the public key in the second half of private_key does not match the first half')
  }
  if (file.public_key !== undefined) {
    const claimed = keyIn(file.public_key)
    if (claimed === undefined) return fail('malformed', 'public_key is not 32 bytes in base64')
    if (!equalBytes(claimed, publicKey)) return fail('id_mismatch', 'public_key does not match private_key')
  }
  if (file.derived_from === undefined || file.derived_from === null) return ok({ seed, publicKey })
  const derivedFrom = isJsonObject(file.derived_from) ? derivationIn(file.derived_from) : undefined
  if (derivedFrom === undefined) {
    return fail(
      'malformed',
      'derived_from is not {"developer_public_key": key, "entity_index": unsigned 32-bit integer}',
    )
  }
  return ok({ seed, publicKey, derivedFrom })
}

const derivationIn = (value: JsonObject): Derivation | undefined => {
  const developerPublicKey = keyIn(value.developer_public_key)
  const entityIndex = value.entity_index ?? value.index
  if (developerPublicKey === undefined || typeof entityIndex !== 'number') return undefined
  if (!Number.isInteger(entityIndex) || entityIndex < 0 || entityIndex > ENTITY_INDEX_MAX) return undefined
  return { developerPublicKey, entityIndex }
}

/** Parses a base64 public key. Zynd's tools write it with or without the prefix `ed25519:`. */
const keyIn = (value: unknown): Uint8Array | undefined => {
  if (typeof value !== 'string') return undefined
  const bytes = fromBase64(value.trim().replace(/^ed25519:/, ''))
  return bytes?.length === PUBLIC_KEY_BYTES ? bytes : undefined
}
