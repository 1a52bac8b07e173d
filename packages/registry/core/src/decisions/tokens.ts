import {
  beyondParent,
  CHILD_LIMITS,
  type ChildRule,
  equalBytes,
  type Failure,
  fail,
  type Grant,
  ok,
  type Result,
  type Rule,
  type SignedChild,
  type SignedDecision,
  tokenIdOf,
} from '@rollcall/protocol'
import { Children, mayBeDropped } from './children.ts'

export interface ClusterToken extends Grant {
  readonly id: string
  readonly createdAtMs: number
  /** Its successor, which may have brought `expiresAtMs` forward. */
  readonly replacedBy?: { readonly id: string; readonly atMs: number }
  /** Present if a token has signed it. `parentId` is that token, or the successor that has kept the child. */
  readonly child?: { readonly parentId: string; readonly signed: SignedChild }
}

const NOTICE_MS = 14 * 86_400_000
const NOTICE_SHARE = 0.2

/** Returns true in the last 14 days of a token, or in the last fifth of its life or of its overlap if that is shorter. */
export const expiresSoon = ({ createdAtMs, replacedBy, expiresAtMs = 0 }: ClusterToken, nowMs: number): boolean =>
  nowMs < expiresAtMs &&
  expiresAtMs - nowMs <= Math.min(NOTICE_MS, NOTICE_SHARE * (expiresAtMs - (replacedBy?.atMs ?? createdAtMs)))

export const hasExpired = ({ expiresAtMs }: ClusterToken, nowMs: number): boolean =>
  expiresAtMs !== undefined && expiresAtMs <= nowMs

/** The tokens of the cluster (P4). A revocation or a successor holds even if it arrives before its token. */
export class ClusterTokens {
  readonly #granted = new Map<string, ClusterToken>()
  readonly #byId = new Map<string, ClusterToken>()
  readonly #revoked = new Set<string>()
  /** For a revoked token whose other successors end with it: those that all of its revocations knew of (P4c). */
  readonly #spared = new Map<string, ReadonlySet<string>>()
  /** By the id of the token that they replace. */
  readonly #successors = new Map<string, readonly ClusterToken[]>()
  /** Watchers know a caller by such an id, also after a handover has dropped that token. */
  readonly #firstIds = new Set<string>()
  readonly #children = new Children()
  /** The latest successor that keeps a child, by the hash of that child. */
  readonly #keepers = new Map<string, ClusterToken>()
  /** What `#asToken` has returned, and for which parent. A parent that changes becomes another object. */
  readonly #childTokens = new WeakMap<SignedChild, { parent: ClusterToken; token: ClusterToken | undefined }>()

  apply({ grant, tokenId, issuedAtMs }: SignedDecision): void {
    if (tokenId !== undefined) this.#revoked.add(tokenId)
    if (grant === undefined) return
    const token = { ...grant, id: tokenIdOf(grant.sha256), createdAtMs: issuedAtMs }
    this.#keep(token)
    if (grant.replaces === undefined) return
    const { id, firstId } = grant.replaces
    this.#firstIds.add(firstId)
    for (const hash of grant.parenthood?.keptChildren ?? []) {
      const keeper = this.#keepers.get(hash)
      if (keeper === undefined || byAge(keeper, token) < 0) this.#keepers.set(hash, token)
    }
    this.#successors.set(id, [...(this.#successors.get(id) ?? []), token].sort(byAge))
    const replaced = this.#byId.get(id)
    if (replaced !== undefined) this.#keep(replaced)
    this.#endSuccessors(id)
  }

  /** Takes each change, and not their merge, because no later change of a revocation brings its token back. */
  applyRule(rule: Rule): void {
    if (rule.kind === 'child') this.#children.add(rule)
    if (rule.kind !== 'revoked_token') return
    const { tokenId: id, spared } = rule
    this.#revoked.add(id)
    if (spared === undefined) return
    const known = new Set(spared)
    this.#spared.set(id, this.#spared.get(id)?.intersection(known) ?? known)
    this.#endSuccessors(id)
  }

  /** Takes each change that another has replaced. */
  dropRule(rule: Rule): void {
    if (rule.kind === 'child') this.#children.drop(rule)
  }

  /** A successor that ends in this way spares none of its own. */
  #endSuccessors(first: string): void {
    const due = new Set([first])
    for (const id of due) {
      const spared = this.#spared.get(id)
      if (spared === undefined) continue
      for (const successor of this.successorsOf(id).filter((one) => !spared.has(one))) {
        this.#revoked.add(successor)
        this.#spared.set(successor, new Set())
        due.add(successor)
      }
    }
  }

  /** Returns the ids of the tokens that replace this one directly, also those that have ended. */
  successorsOf(id: string): readonly string[] {
    return (this.#successors.get(id) ?? []).map((token) => token.id)
  }

  #keep(given: ClusterToken): void {
    const token = withSuccessors(given, this.#successors.get(given.id) ?? [])
    this.#granted.set(token.sha256, token)
    this.#byId.set(token.id, token)
  }

  /** Returns the token with this hash, also after it has ended. */
  find(sha256: string): ClusterToken | undefined {
    const token = this.#granted.get(sha256) ?? this.#child(tokenIdOf(sha256))
    return token?.sha256 === sha256 ? token : undefined
  }

  /** Like `find`, by the id. */
  get(id: string): ClusterToken | undefined {
    return this.#byId.get(id) ?? this.#child(id)
  }

  /** A parent chooses the id of its child, which must not stand for another token in any way. */
  #isGranted(id: string): boolean {
    return this.#byId.has(id) || this.#firstIds.has(id)
  }

  #child(id: string): ClusterToken | undefined {
    const signed = this.#isGranted(id) ? undefined : this.#children.get(id)?.child
    return signed && this.#asToken(signed)
  }

  /** Returns undefined for a child whose parent is unknown, or which exceeds it. */
  #asToken(signed: SignedChild): ClusterToken | undefined {
    const parent = this.#parentOf(signed)
    if (parent === undefined) return undefined
    const known = this.#childTokens.get(signed)
    if (known?.parent === parent) return known.token
    const token = beyondParent(signed.grant, parent) === undefined ? childToken(signed, parent) : undefined
    this.#childTokens.set(signed, { parent, token })
    return token
  }

  #parentOf({ hash, parentId, check }: SignedChild): ClusterToken | undefined {
    const keeper = this.#keepers.get(hash)
    if (keeper !== undefined) return this.#byId.get(keeper.id)
    const parent = this.#byId.get(parentId)
    return parent?.parenthood && equalBytes(parent.parenthood.publicKey, check.publicKey) ? parent : undefined
  }

  /** Returns the children of these tokens, also those that have ended. */
  childrenOf(...parentIds: readonly string[]): readonly ClusterToken[] {
    return this.#allChildren().filter(({ child }) => child !== undefined && parentIds.includes(child.parentId))
  }

  #allChildren(): readonly ClusterToken[] {
    return this.#children.ids().flatMap((id) => this.#child(id) ?? [])
  }

  /** Returns the rule that stores a new child whose signature is verified, or undefined if this node holds it already (P15b). */
  admit(signed: SignedChild, nowMs: number): Result<ChildRule | undefined> {
    const { id, hash, grant, bytes, parentId } = signed
    if (this.#children.get(id)?.child.hash === hash && !this.isRevoked(id)) return ok(undefined)
    if (this.#isGranted(id) || this.#children.has(id) || this.isRevoked(id))
      return fail('validation_failed', `the id ${id} is taken; create another token`)
    const parent = this.#parentOf(signed)
    if (parent?.id !== parentId) return fail('signature_invalid', `the key is not that of the token ${parentId}`)
    const excess = beyondParent(grant, parent)
    if (excess !== undefined) return fail('forbidden', `a token cannot do more than its parent: ${excess}`)
    if (grant.expiresAtMs <= nowMs) return fail('clock_skew', 'the new token has expired by the clock of this node')
    const held = this.childrenOf(parentId).filter(({ child }) => child && !mayBeDropped(child.signed, nowMs))
    if (held.length >= CHILD_LIMITS.ofParentMax) return noRoom(`the token ${parentId}`, CHILD_LIMITS.ofParentMax)
    const place = this.#children.placeFor(signed, nowMs)
    if (place === undefined) return noRoom('the cluster', CHILD_LIMITS.placesMax)
    return ok({ kind: 'child', place, bytes, isRevoked: false })
  }

  /** Returns the rule that revokes a token. That of a child shares its place, so it needs no room and goes with the child. */
  revocationOf(id: string): Rule {
    const held = this.#isGranted(id) ? undefined : this.#children.get(id)
    return held === undefined
      ? { kind: 'revoked_token', tokenId: id, spared: this.successorsOf(id) }
      : { kind: 'child', place: held.place, bytes: held.child.bytes, isRevoked: true }
  }

  /** Returns the id, and those of the tokens that this one has replaced, directly or not. */
  withPredecessors(id: string): readonly string[] {
    const ids = new Set([id])
    for (const one of ids) {
      const replaces = this.get(one)?.replaces
      if (replaces !== undefined) ids.add(replaces.id).add(replaces.firstId)
    }
    return [...ids]
  }

  /** A child is also revoked with its parent. */
  isRevoked(id: string): boolean {
    if (this.#revoked.has(id)) return true
    if (this.#isGranted(id)) return false
    const parentId = this.#child(id)?.child?.parentId
    return this.#children.isRevoked(id) || (parentId !== undefined && this.#revoked.has(parentId))
  }

  /** Returns the tokens that are not revoked, oldest first. */
  list(): readonly ClusterToken[] {
    const kept = [...this.#granted.values(), ...this.#allChildren()].filter(({ id }) => !this.isRevoked(id))
    return kept.sort(byAge)
  }

  /** Number of tokens that the cluster key has ever granted. */
  get size(): number {
    return this.#granted.size
  }
}

export const revocationProblem = (
  tokens: Pick<ClusterTokens, 'get' | 'isRevoked'>,
  id: string,
): Failure | undefined => {
  const revoked = tokens.isRevoked(id)
  if (tokens.get(id) !== undefined && !revoked) return undefined
  const cause = revoked ? 'it is revoked already' : 'see `rollcall token list`'
  return fail('not_found', `the cluster has no token ${id}; ${cause}`, { revoked })
}

const childToken = (signed: SignedChild, parent: ClusterToken): ClusterToken => ({
  ...signed.grant,
  id: signed.id,
  createdAtMs: signed.issuedAtMs,
  expiresAtMs: Math.min(signed.grant.expiresAtMs, parent.expiresAtMs ?? Number.POSITIVE_INFINITY),
  child: { parentId: parent.id, signed },
})

const noRoom = (who: string, max: number): Failure =>
  fail(
    'registry_full',
    `${who} has ${max} children, the maximum. Each counts until two days after it expires, also if it was revoked, so give them a shorter --expires`,
  )

const byAge = (one: ClusterToken, other: ClusterToken): number =>
  one.createdAtMs - other.createdAtMs || (one.id < other.id ? -1 : 1)

/** A token has several successors only if they did not see each other, or if the first was revoked. */
const withSuccessors = (token: ClusterToken, successors: readonly ClusterToken[]): ClusterToken => {
  const latest = successors.at(-1)
  if (latest === undefined) return token
  const ends = [token.expiresAtMs, ...successors.map(({ replaces }) => replaces?.endsAtMs)]
  const expiresAtMs = Math.min(...ends.filter((ms) => ms !== undefined))
  return { ...token, expiresAtMs, replacedBy: { id: latest.id, atMs: latest.createdAtMs } }
}
