import type { Rule } from '@rollcall/protocol'
import { type Failure, fail, type Grant, type SignedDecision, tokenIdOf } from '@rollcall/protocol'

export interface ClusterToken extends Grant {
  readonly id: string
  readonly createdAtMs: number
  /** Its successor, which may have brought `expiresAtMs` forward. */
  readonly replacedBy?: { readonly id: string; readonly atMs: number }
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

  apply({ grant, tokenId, issuedAtMs }: SignedDecision): void {
    if (tokenId !== undefined) this.#revoked.add(tokenId)
    if (grant === undefined) return
    const token = { ...grant, id: tokenIdOf(grant.sha256), createdAtMs: issuedAtMs }
    this.#keep(token)
    if (grant.replaces === undefined) return
    const { id } = grant.replaces
    this.#successors.set(id, [...(this.#successors.get(id) ?? []), token].sort(byAge))
    const replaced = this.#byId.get(id)
    if (replaced !== undefined) this.#keep(replaced)
    this.#endSuccessors(id)
  }

  /** Takes each change, and not their merge, because no later change of a revocation brings its token back. */
  applyRule(rule: Rule): void {
    if (rule.kind !== 'revoked_token') return
    const { tokenId: id, spared } = rule
    this.#revoked.add(id)
    if (spared === undefined) return
    const known = new Set(spared)
    this.#spared.set(id, this.#spared.get(id)?.intersection(known) ?? known)
    this.#endSuccessors(id)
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
    return this.#granted.get(sha256)
  }

  /** Like `find`, by the id. */
  get(id: string): ClusterToken | undefined {
    return this.#byId.get(id)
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

  isRevoked(id: string): boolean {
    return this.#revoked.has(id)
  }

  /** Returns the tokens that are not revoked, oldest first. */
  list(): readonly ClusterToken[] {
    const kept = [...this.#granted.values()].filter(({ id }) => !this.isRevoked(id))
    return kept.sort(byAge)
  }

  /** Number of tokens ever granted. */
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
  const cause = revoked ? 'it is revoked already' : 'see `rollcall token list --cluster`'
  return fail('not_found', `the cluster has no token ${id}; ${cause}`, { revoked })
}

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
