import { type Grant, type SignedDecision, tokenIdOf } from '@rollcall/protocol'

export interface ClusterToken extends Grant {
  readonly id: string
  readonly createdAtMs: number
}

const NOTICE_MS = 14 * 86_400_000
const NOTICE_SHARE = 0.2

/** Returns true in the last 14 days of a token, or in the last fifth of its life if that is shorter. */
export const expiresSoon = ({ createdAtMs, expiresAtMs = 0 }: ClusterToken, nowMs: number): boolean =>
  nowMs < expiresAtMs && expiresAtMs - nowMs <= Math.min(NOTICE_MS, NOTICE_SHARE * (expiresAtMs - createdAtMs))

/** The tokens of the cluster (P4). A revocation holds even if it arrives before its token. */
export class ClusterTokens {
  readonly #granted = new Map<string, ClusterToken>()
  readonly #revoked = new Set<string>()

  apply({ grant, tokenId, issuedAtMs }: SignedDecision): void {
    if (tokenId !== undefined) this.#revoked.add(tokenId)
    if (grant === undefined) return
    this.#granted.set(grant.sha256, { ...grant, id: tokenIdOf(grant.sha256), createdAtMs: issuedAtMs })
  }

  /** Returns the token with this hash, also after it has ended. */
  find(sha256: string): ClusterToken | undefined {
    return this.#granted.get(sha256)
  }

  /** Also knows it of a token that has ended. */
  createdAtMs(id: string): number | undefined {
    return [...this.#granted.values()].find((token) => token.id === id)?.createdAtMs
  }

  isRevoked(id: string): boolean {
    return this.#revoked.has(id)
  }

  /** Returns the tokens that are not revoked, oldest first. */
  list(): readonly ClusterToken[] {
    const kept = [...this.#granted.values()].filter(({ id }) => !this.isRevoked(id))
    return kept.sort((one, other) => one.createdAtMs - other.createdAtMs || (one.id < other.id ? -1 : 1))
  }

  /** Number of tokens ever granted. */
  get size(): number {
    return this.#granted.size
  }
}
