/** Verifies the signatures of agent cards as the A2A specification defines them (§8.4). */

import {
  canonicalJson,
  formatKey,
  isJsonObject,
  type Json,
  type JsonObject,
  parseJsonObject,
  utf8,
  type Verifier,
  webKeyOf,
} from '@rollcall/protocol'
import { withoutOlderMembers } from './older-members.ts'

export interface SignedCard {
  readonly card: JsonObject
  readonly signatures: readonly unknown[]
  /** Registered key of the entity. */
  readonly publicKey: Uint8Array
  readonly verifier: Verifier
}

/**
 * Returns `verified` if one signature is valid with the registered key, `invalid` if none is but one names this key, and
 * `unverified` if all name other keys or the signature does not cover all that the card says.
 */
export const verifyStandardSignatures = async ({
  card,
  signatures,
  publicKey,
  verifier,
}: SignedCard): Promise<'verified' | 'unverified' | 'invalid'> => {
  const names = keyNames(publicKey)
  const payloads = payloadsOf(card)
  let isClaimed = false
  for (const entry of signatures) {
    if (!isJsonObject(entry) || typeof entry.protected !== 'string' || typeof entry.signature !== 'string') continue
    const header = parseJsonObject(Buffer.from(entry.protected, 'base64url').toString('utf8'))
    if (typeof header?.kid === 'string' && names.has(header.kid)) isClaimed = true
    if (header?.alg !== 'EdDSA' && header?.alg !== 'Ed25519') continue
    const signature = Buffer.from(entry.signature, 'base64url')
    for (const [payload, verdict] of payloads) {
      if (await verifier.verify(publicKey, utf8(`${entry.protected}.${payload}`), signature)) return verdict
    }
  }
  return isClaimed ? 'invalid' : 'unverified'
}

/**
 * Returns the payloads that signers use, each with its verdict: the card without `signatures`, as it is and without empty members. The
 * specification keeps required members even if they are empty. The SDKs for JavaScript and Python omit them.
 */
const payloadsOf = ({ signatures: _, ...card }: JsonObject): ReadonlyMap<string, 'verified' | 'unverified'> => {
  const encoded = (value: Json | undefined): string => Buffer.from(canonicalJson(value ?? {})).toString('base64url')
  const payloads = new Map<string, 'verified' | 'unverified'>()
  for (const form of [card, withoutEmpty(card)]) payloads.set(encoded(form), 'verified')
  if (card.url === undefined || card.supportedInterfaces === undefined) return payloads
  const { signed, isRepeated } = withoutOlderMembers(card)
  const payload = encoded(withoutEmpty(signed))
  return payloads.has(payload) ? payloads : payloads.set(payload, isRepeated ? 'verified' : 'unverified')
}

/** Removes empty texts, lists, objects and nulls at every level. Returns undefined if nothing remains. */
const withoutEmpty = (value: Json | undefined): Json | undefined => {
  if (value === null || value === '') return undefined
  if (Array.isArray(value)) {
    const items = value.map(withoutEmpty).filter((item) => item !== undefined)
    return items.length === 0 ? undefined : items
  }
  if (!isJsonObject(value)) return value
  const members = Object.entries(value).flatMap(([key, member]) => {
    const kept = withoutEmpty(member)
    return kept === undefined ? [] : [[key, kept] as const]
  })
  return members.length === 0 ? undefined : Object.fromEntries(members)
}

/** Returns the values of `kid` that name a key: the key as registered, its bare forms, and its thumbprint. */
const keyNames = (publicKey: Uint8Array): ReadonlySet<string> => {
  const registered = formatKey(publicKey)
  const { x, kid } = webKeyOf(publicKey)
  return new Set([registered, registered.slice('ed25519:'.length), x, kid])
}
