/** Verifies the signatures and the identity of agent cards (A2A §8.4, zynd-wire.md S13 and §8). */

import type { EntityView } from '@rollcall/core'
import {
  entityIdOf,
  formatKey,
  isJsonObject,
  type JsonObject,
  parseJsonObject,
  parseKey,
  parseSignature,
  utf8,
  type Verifier,
} from '@rollcall/protocol'
import { canonicalText } from './raw-json.ts'
import { verifyStandardSignatures } from './standard-signatures.ts'

/**
 * `verified`: signed with the registered key. `unverified`: signed only with keys that the registry does not know, such
 * as the key of the provider. `unsigned`: without a signature.
 */
export type CardSignature = 'verified' | 'unverified' | 'unsigned'

/** `invalid`: the card contradicts the registration and is never served. */
export type CardCheck =
  { readonly signature: CardSignature } | { readonly signature: 'invalid'; readonly reason: string }

const SIGNATURES_MAX = 8

export const verifyCard = async (text: string, entity: EntityView, verifier: Verifier): Promise<CardCheck> => {
  const card = parseJsonObject(text)
  if (card === undefined) return invalid('not a JSON object')
  const older = olderIdentity(card, entity)
  const mismatch = identityMismatch(card['x-zynd'], entity) ?? identityMismatch(older, entity)
  if (mismatch !== undefined) return invalid(mismatch)
  const { signatures, signature } = card
  if (signatures === undefined || signatures === null) {
    if (older === undefined || signature === undefined) return { signature: 'unsigned' }
    return verifyOlder(text, signature, entity.record.publicKey, verifier)
  }
  if (!Array.isArray(signatures)) return invalid('signatures is not an array')
  if (signatures.length === 0) return { signature: 'unsigned' }
  const canonical = canonicalText(text, ['signatures', 'signature'])
  if (canonical === undefined) return invalid('duplicate key or lone surrogate')
  const { publicKey } = entity.record
  const checked = signatures.slice(0, SIGNATURES_MAX)
  const standard = await verifyStandardSignatures({ card, signatures: checked, publicKey, verifier })
  if (standard === 'verified') return { signature: 'verified' }
  // A card with x-zynd must be signed by the key that x-zynd names.
  const isZynd = isJsonObject(card['x-zynd'])
  for (const entry of isZynd ? checked : []) {
    if (await isSignedBy(entry, canonical, publicKey, verifier)) return { signature: 'verified' }
  }
  if (isZynd || standard === 'invalid') return invalid('no valid signature with the registered key')
  return { signature: 'unverified' }
}

/**
 * Returns the identity in a card of Zynd's SDKs before 0.5, which have `entity_id`, `signature` and mostly `public_key` at
 * the top level.
 */
const olderIdentity = ({ entity_id, public_key }: JsonObject, { record }: EntityView): JsonObject | undefined =>
  entity_id === undefined ? undefined : { entityId: entity_id, publicKey: public_key ?? formatKey(record.publicKey) }

const verifyOlder = async (
  text: string,
  signature: unknown,
  publicKey: Uint8Array,
  verifier: Verifier,
): Promise<CardCheck> => {
  const canonical = canonicalText(text, ['signature'])
  if (canonical === undefined) return invalid('duplicate key or lone surrogate')
  const bytes = typeof signature === 'string' ? parseSignature(signature) : undefined
  if (bytes === undefined) return invalid('malformed signature')
  // The older Python SDK signed the text with all characters outside ASCII escaped.
  const forms = new Set([canonical, canonical.replace(/[^ -~]/g, escaped)])
  for (const form of forms) {
    if (await verifier.verify(publicKey, utf8(form), bytes)) return { signature: 'verified' }
  }
  return invalid('no valid signature with the registered key')
}

const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`

const invalid = (reason: string): CardCheck => ({ signature: 'invalid', reason })

const identityMismatch = (claimed: unknown, { id, record }: EntityView): string | undefined => {
  if (claimed === undefined) return undefined
  if (!isJsonObject(claimed)) return 'x-zynd is not an object'
  // `zynd card build` always writes the agent id of the key, even for services (zynd-wire.md §10).
  const own = [id, entityIdOf('agent', record.publicKey), entityIdOf('service', record.publicKey)]
  if (typeof claimed.entityId !== 'string' || !own.some((one) => one === claimed.entityId)) {
    return 'the entity id in the card is not the id of this entity'
  }
  return isKey(claimed.publicKey, record.publicKey) ? undefined : 'the public key in the card is not the registered key'
}

const isSignedBy = async (
  entry: unknown,
  canonical: string,
  publicKey: Uint8Array,
  verifier: Verifier,
): Promise<boolean> => {
  if (!isJsonObject(entry)) return false
  const { protected: protectedHeader, signature, header } = entry
  if (typeof protectedHeader !== 'string' || typeof signature !== 'string') return false
  const kid = isJsonObject(header) ? header.kid : undefined
  if (kid !== undefined && !isKey(kid, publicKey)) return false
  // The signature covers the header as transmitted. Python adds spaces to it and TypeScript does not.
  if (parseHeader(protectedHeader)?.alg !== 'EdDSA') return false
  return verifier.verify(publicKey, utf8(`${protectedHeader}.${canonical}`), Buffer.from(signature, 'base64url'))
}

const parseHeader = (header: string): JsonObject | undefined =>
  parseJsonObject(Buffer.from(header, 'base64url').toString('utf8'))

/** Returns true if the text encodes this key, with or without the prefix `ed25519:`. */
const isKey = (text: unknown, publicKey: Uint8Array): boolean => {
  if (typeof text !== 'string') return false
  const key = parseKey(text.startsWith('ed25519:') ? text : `ed25519:${text}`)
  return key !== undefined && Buffer.compare(key, publicKey) === 0
}
