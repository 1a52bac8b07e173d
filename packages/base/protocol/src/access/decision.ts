/**
 * Decisions of the operator about nodes, entities and developers (C3), signed with the cluster key. Every node keeps
 * all decisions and passes them on, so that nodes which were offline receive them later.
 *
 * - `remove` invalidates everything that the subjects signed so far: the certificate of a node, the entries of an
 *   entity or developer. They can return with a new certificate or registration. `UNUSED` is a subject of its own.
 * - `ban` also rejects everything they sign later, until `unban`.
 * - `grant` creates a token of the cluster, and `revoke` ends it (P4). They have no subjects.
 * - `manage` makes a developer a managed team, whose key counts only together with a token (P6). It has no subjects.
 * - `policy` sets who may enter, at all nodes (P7). It has no subjects.
 * - `rekey` names the keys that the present one has replaced (C10). It has no subjects.
 */
import { decodeWith, encode, type Reader } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import {
  type DeveloperId,
  type EntityId,
  type NodeId,
  parseDeveloperId,
  parseEntryId,
  parseNodeId,
} from '../signing/ids.ts'
import { PUBLIC_KEY_BYTES, SIGNATURE_BYTES } from '../signing/keys.ts'
import { sha256 } from '../signing/sha256.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { WALL_MS_MAX } from '../text/compare.ts'
import { base16 } from '../text/text.ts'
import { type Grant, grantLayout, readGrant, TOKEN_ID_CHARS } from './grant.ts'
import { POLICY_LIMITS, type PolicyContent } from './policy.ts'

export const DECISION_KINDS = ['remove', 'ban', 'unban', 'grant', 'revoke', 'manage', 'policy', 'rekey'] as const
export type DecisionKind = (typeof DECISION_KINDS)[number]

/** Subject of a `remove` that concerns all registrations whose entity never sent a heartbeat (C3b). */
export const UNUSED = 'unused'

export type Subject = NodeId | EntityId | typeof UNUSED

export interface Decision {
  readonly kind: DecisionKind
  readonly issuedAtMs: number
  /** At most `LIMITS.decisionSubjectsMax`. */
  readonly subjects: readonly Subject[]
  /** Token of a `grant`. */
  readonly grant?: Grant
  /** Token of a `revoke`. */
  readonly tokenId?: string
  /** Team of a `manage`. */
  readonly team?: { readonly id: DeveloperId; readonly name: string }
  readonly policy?: PolicyContent
  readonly rekey?: Rekey
}

export interface Rekey {
  /** The earlier keys of the cluster, the latest first. */
  readonly retiredKeys: readonly Uint8Array[]
  /** False if the operator discards what the review has not seen, because a thief may have done it. */
  readonly carriesOver: boolean
  /** Ids of the policies that counted under the latest retired key. Empty if the new key has kept none. */
  readonly earlierPolicies: readonly string[]
}

export const RETIRED_KEYS_MAX = 1_000

/**
 * Returns true if a node may carry this decision over, although the retired key has signed it (C10c). A policy can only restrict if
 * the new key has one too, which it does not replace, because both then count.
 */
export const mayCarryOver = ({ carriesOver, earlierPolicies }: Rekey, { kind, policy }: Decision): boolean => {
  if (policy === undefined) return carriesOver && ['remove', 'ban', 'revoke'].includes(kind)
  return carriesOver && earlierPolicies.length > 0 && policy.replaces.every((id) => earlierPolicies.includes(id))
}

/** Only a `policy` comes close to it. The other kinds fit into `LIMITS.decisionBytesMax`. */
export const DECISION_BYTES_MAX: number = LIMITS.decisionBytesMax + POLICY_LIMITS.textBytesMax

/** Maximum decisions of all kinds. */
export const ALL_DECISIONS_MAX: number = LIMITS.decisionsMax + 2 * LIMITS.tokensMax

export interface SignedDecision extends Decision {
  /** Hexadecimal, derived from a hash of `bytes`. */
  readonly id: string
  readonly bytes: Uint8Array
  readonly payload: Uint8Array
  readonly signature: Uint8Array
}

export const parseSubject = (text: string): NodeId | EntityId | undefined => parseNodeId(text) ?? parseEntryId(text)

export const signDecision = (cluster: Signer, decision: Decision): Uint8Array => {
  const { kind, issuedAtMs, subjects, grant, tokenId, team, policy, rekey } = decision
  const about =
    (grant && grantLayout(grant)) ??
    (team && [team.id, team.name]) ??
    (policy && [policy.replaces, policy.text]) ??
    (rekey && [rekey.retiredKeys, Number(rekey.carriesOver), rekey.earlierPolicies]) ??
    tokenId
  const payload = encode([kind, issuedAtMs, subjects, ...(about === undefined ? [] : [about])])
  return encode([payload, cluster.sign(signedBytes(DOMAINS.decision, payload))])
}

export const decodeDecision = (bytes: Uint8Array): Result<SignedDecision> => {
  const sealed = decodeWith('decision', bytes, DECISION_BYTES_MAX, (reader) => ({
    payload: reader.bytes('payload', DECISION_BYTES_MAX),
    signature: reader.bytesExactly('signature', SIGNATURE_BYTES),
  }))
  if (!sealed.ok) return sealed
  const { payload, signature } = sealed.value
  const content = decodeWith('decision payload', payload, DECISION_BYTES_MAX, readDecision)
  if (!content.ok) return content
  const { kind, subjects } = content.value
  if (kind !== 'remove' && subjects.includes(UNUSED))
    return fail('validation_failed', 'unused entities can be removed, but not banned')
  return ok({ ...content.value, id: base16(sha256(bytes).subarray(0, 16)), bytes, payload, signature })
}

export const decisionCheck = (clusterKey: Uint8Array, decision: SignedDecision): SignatureCheck => ({
  publicKey: clusterKey,
  messages: [signedBytes(DOMAINS.decision, decision.payload)],
  signature: decision.signature,
})

const readDecision = (reader: Reader): Decision => {
  const kind = reader.kind('kind', DECISION_KINDS)
  const issuedAtMs = reader.uint('issued at', WALL_MS_MAX)
  const hasSubjects = kind === 'remove' || kind === 'ban' || kind === 'unban'
  const subjects = reader.list('subjects', hasSubjects ? LIMITS.decisionSubjectsMax : 0, readSubject)
  if (kind === 'manage') return { kind, issuedAtMs, subjects, team: reader.nested('team', readTeam) }
  if (kind === 'policy') return { kind, issuedAtMs, subjects, policy: reader.nested('policy', readPolicy) }
  if (kind === 'rekey') return { kind, issuedAtMs, subjects, rekey: reader.nested('rekey', readRekey) }
  if (kind === 'grant') return { kind, issuedAtMs, subjects, grant: reader.nested('grant', readGrant) }
  if (kind === 'revoke') return { kind, issuedAtMs, subjects, tokenId: reader.text('token', TOKEN_ID_CHARS) }
  return { kind, issuedAtMs, subjects }
}

const readPolicy = (policy: Reader): PolicyContent => ({
  replaces: policy.list('replaces', POLICY_LIMITS.replacedMax, (items) => items.text('id', 32)),
  text: policy.text('settings', POLICY_LIMITS.textBytesMax),
})

const readRekey = (rekey: Reader): Rekey => ({
  retiredKeys: rekey.list('retired keys', RETIRED_KEYS_MAX, (items) => items.bytesExactly('key', PUBLIC_KEY_BYTES)),
  carriesOver: rekey.uint('carries over', 1) === 1,
  earlierPolicies: rekey.list('policies', POLICY_LIMITS.replacedMax, (items) => items.text('id', 32)),
})

const readTeam = (team: Reader): NonNullable<Decision['team']> => ({
  id: team.parsed('developer', 64, parseDeveloperId),
  name: team.text('name', 64),
})

const readSubject = (items: Reader): Subject =>
  items.parsed('subject', 64, (text) => (text === UNUSED ? UNUSED : parseSubject(text)))
