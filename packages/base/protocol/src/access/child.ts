/** A child is a token that another token has signed with its key, so that the cluster key can stay in a safe (P15). */
import { decodeWith, encode } from '../encoding/codec.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import { PUBLIC_KEY_BYTES, SIGNATURE_BYTES } from '../signing/keys.ts'
import { sha256 } from '../signing/sha256.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { WALL_MS_MAX } from '../text/compare.ts'
import { base16 } from '../text/text.ts'
import { type Grant, grantLayout, readGrant, TOKEN_ID_CHARS, tokenIdOf } from './grant.ts'
import { impliesScope } from './scopes.ts'
import { beyondSelection, formatSelected } from './selection.ts'

export const CHILD_LIMITS = {
  ofParentMax: 1_000,
  /** Places for children in the cluster. */
  placesMax: 20_000,
  /** A child keeps its place for this long after its end, so that a watcher which was away still learns of that end. */
  keptMs: 2 * 86_400_000,
  bytesMax: 16 * 1024,
} as const

export interface Child {
  readonly parentId: string
  readonly issuedAtMs: number
  readonly grant: Grant & { readonly expiresAtMs: number }
}

export interface SignedChild extends Child {
  /** The id of the token. */
  readonly id: string
  /** Of `bytes`, hexadecimal. Unlike the id, the parent cannot choose it. */
  readonly hash: string
  readonly bytes: Uint8Array
  /** Has the key of the parent, so a node can verify a child that arrives before its parent. */
  readonly check: SignatureCheck
}

export const signChild = (parent: Signer, { parentId, issuedAtMs, grant }: Child): Uint8Array => {
  const payload = encode([parentId, parent.publicKey, issuedAtMs, grantLayout(grant)])
  return encode([payload, parent.sign(signedBytes(DOMAINS.child, payload))])
}

export const decodeChild = (bytes: Uint8Array): Result<SignedChild> => {
  const { bytesMax } = CHILD_LIMITS
  const sealed = decodeWith('child', bytes, bytesMax, (reader) => ({
    payload: reader.bytes('payload', bytesMax),
    signature: reader.bytesExactly('signature', SIGNATURE_BYTES),
  }))
  if (!sealed.ok) return sealed
  const { payload, signature } = sealed.value
  const content = decodeWith('child payload', payload, bytesMax, (reader) => ({
    parentId: reader.text('parent', TOKEN_ID_CHARS),
    publicKey: reader.bytesExactly('key', PUBLIC_KEY_BYTES),
    issuedAtMs: reader.uint('issued at', WALL_MS_MAX),
    grant: reader.nested('grant', readGrant),
  }))
  if (!content.ok) return content
  const { parentId, publicKey, issuedAtMs, grant } = content.value
  const { expiresAtMs } = grant
  if (expiresAtMs === undefined) return fail('validation_failed', 'a child must expire')
  // As a successor, it would end another token and get its accounts.
  if (grant.replaces !== undefined || grant.parenthood !== undefined)
    return fail('validation_failed', 'a child can neither replace a token nor be a parent')
  return ok({
    parentId,
    issuedAtMs,
    grant: { ...grant, expiresAtMs },
    id: tokenIdOf(grant.sha256),
    hash: base16(sha256(bytes)),
    bytes,
    check: { publicKey, messages: [signedBytes(DOMAINS.child, payload)], signature },
  })
}

type Rights = Pick<Grant, 'scopes' | 'teams' | 'tools'>

/** Says in what a child would exceed its parent, or returns undefined. A child also ends with its parent, whatever it says itself. */
export const beyondParent = (child: Rights, parent: Rights): string | undefined => {
  if (!parent.scopes.includes('mint')) return 'the parent lacks the scope mint'
  for (const scope of child.scopes) {
    if (scope === 'admin' || scope === 'mint') return `only the cluster key gives the scope ${scope}`
    if (!impliesScope(parent.scopes, scope)) return `the parent lacks the scope ${scope}`
  }
  const isForAnyTeam = parent.scopes.includes('admin') && parent.teams.length === 0
  const foreign = child.teams.find((team) => !parent.teams.includes(team))
  if (foreign !== undefined && !isForAnyTeam) return `the parent is not of the team ${foreign}`
  // A token without a team may register what belongs to no team.
  if (child.teams.length === 0 && parent.teams.length > 0) return 'the parent is bound to a team, and the child is not'
  if (parent.tools === undefined) return undefined
  if (child.tools === undefined) return 'the parent is limited to tools, and the child is not'
  const selected = beyondSelection(child.tools, parent.tools)
  return selected && `the tools of the parent do not include ${formatSelected(selected)}`
}
