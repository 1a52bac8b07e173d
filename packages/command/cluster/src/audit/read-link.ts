/** Parses audit links from `GET /v1/audit` into the fields that their hashes cover. */
import { type AuditHead, type AuditLink, breakOf } from '@rollcall/core'
import { fromBase16, isJsonObject, type Json, parseSignature, type SignedAuditHead } from '@rollcall/protocol'

/** Returns undefined for a malformed link. `breakOf` verifies the hash. */
export const readLink = (json: Json | undefined): AuditLink | undefined => {
  if (!isJsonObject(json)) return undefined
  const head = readHead(json)
  const previous = hashOf(json.previous)
  const atMs = timeOf(json.at)
  const changedAtMs = timeOf(json.changed_at)
  const [kind, subject, from, to, reason, homeNode] = TEXTS.map((field) => json[field])
  if (head === undefined || previous === undefined || Number.isNaN(atMs + changedAtMs)) return undefined
  if (!isText(kind) || !isText(subject) || !isText(from) || !isText(to)) return undefined
  if (!isText(reason) || !isText(homeNode)) return undefined
  const link = { ...head, previous, fact: { atMs, kind, subject, from, to, reason, homeNode, changedAtMs } }
  return stampedLink(link, json.stamp) ?? link
}

/** Returns the link as store format 1 wrote it, if its hash covers this stamp and the stamp has the time of the link. */
const stampedLink = (link: AuditLink, stamp: Json | undefined): AuditLink | undefined => {
  if (stamp !== null && !(isText(stamp) && /^\d{1,15}\.\d{1,5}\.\w+$/.test(stamp))) return undefined
  if (Number.parseInt(stamp ?? '0', 10) !== link.fact.changedAtMs) return undefined
  const stamped = { ...link, fact: { ...link.fact, stamp } }
  return breakOf({ number: link.number - 1, hash: link.previous }, stamped) === undefined ? stamped : undefined
}

/** Parses `{number, hash}`. */
export const readHead = (json: Json | undefined): AuditHead | undefined => {
  if (!isJsonObject(json)) return undefined
  const { number } = json
  const hash = hashOf(json.hash)
  return typeof number === 'number' && Number.isSafeInteger(number) && number >= 0 && hash !== undefined
    ? { number, hash }
    : undefined
}

/** Parses `{number, hash, signature}`, the head that a node remembers of another. Does not verify the signature. */
export const readSignedHead = (json: Json | undefined): SignedAuditHead | undefined => {
  const head = readHead(json)
  const text = isJsonObject(json) ? json.signature : undefined
  const signature = isText(text) ? parseSignature(text) : undefined
  return head === undefined || signature === undefined ? undefined : { ...head, signature }
}

const TEXTS = ['kind', 'subject', 'from', 'to', 'reason', 'home_node'] as const

const isText = (value: Json | undefined): value is string => typeof value === 'string'

const hashOf = (value: Json | undefined): Uint8Array | undefined =>
  typeof value === 'string' && /^[0-9a-f]{64}$/.test(value) ? fromBase16(value) : undefined

/** Returns NaN for an invalid time. */
const timeOf = (value: Json | undefined): number => (typeof value === 'string' ? Date.parse(value) : Number.NaN)
