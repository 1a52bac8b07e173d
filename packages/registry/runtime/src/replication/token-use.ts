/** Warns the operator before a token that is in use expires, and before the cluster runs out of tokens. */
import { type Clock, type ClusterToken, expiresSoon, type ProblemFinding, type RegistryState } from '@rollcall/core'
import { LIMITS } from '@rollcall/protocol'

const DAY_MS = 86_400_000
/** A token that this node has not seen for so long was probably replaced. */
const IN_USE_MS = DAY_MS
const NAMED_MAX = 20
export const MINTED_SHARE = 0.8
const ADMIN_EXPIRES = 'an admin token is in use and expires soon (`rollcall token list` shows which one)'

export class TokenUse {
  readonly #state: RegistryState
  readonly #clock: Clock
  /** Only tokens that expire soon. */
  readonly #seenMs = new Map<ClusterToken, number>()

  constructor({ state, clock }: { readonly state: RegistryState; readonly clock: Clock }) {
    this.#state = state
    this.#clock = clock
  }

  /** A child that ends with its parent counts as a use of that parent, so that one warning stands for all of them. */
  note(used: ClusterToken): void {
    const nowMs = this.#clock.wallMs()
    const parent = used.child && this.#state.decisions.tokens.get(used.child.parentId)
    const token = parent !== undefined && parent.expiresAtMs === used.expiresAtMs ? parent : used
    if (expiresSoon(token, nowMs) && !isForOneJob(token)) this.#seenMs.set(token, nowMs)
  }

  /** Returns the tokens that expire soon, and are in use at this node or at one that reports to it. */
  expiring(): readonly ClusterToken[] {
    const { members, decisions } = this.#state
    const reported = members.reporting().flatMap(({ report }) => report.expiringTokens)
    const ids = new Set([...this.expiringHere().map(({ id }) => id), ...reported])
    if (ids.size === 0) return []
    return decisions.tokens.list().filter((token) => ids.has(token.id) && expiresSoon(token, this.#clock.wallMs()))
  }

  expiringHere(): readonly ClusterToken[] {
    const { tokens } = this.#state.decisions
    const nowMs = this.#clock.wallMs()
    for (const [token, seenMs] of this.#seenMs) {
      // A token that gets a successor becomes another object, with another end.
      const hasEnded = (token.expiresAtMs ?? 0) <= nowMs || tokens.isRevoked(token.id) || tokens.get(token.id) !== token
      if (hasEnded || nowMs - seenMs > IN_USE_MS) this.#seenMs.delete(token)
    }
    return [...this.#seenMs.keys()]
  }

  findings(): readonly ProblemFinding[] {
    const { tokens, teams } = this.#state.decisions
    // Every reader sees problems, so they leave out the note, and say nothing about a token of an admin.
    const findings = this.expiring()
      .slice(0, NAMED_MAX)
      .map(({ id, expiresAtMs = 0, teams: [first], scopes }): ProblemFinding => {
        if (scopes.includes('admin'))
          return { kind: 'token_expiring', nodes: [], subject: 'admin', detail: ADMIN_EXPIRES }
        const team = teams.get(first)
        const detail = `the token ${id}${team ? ` of the team ${team.name}` : ''} is in use and expires at ${new Date(expiresAtMs).toISOString()}`
        return { kind: 'token_expiring', nodes: [], subject: id, detail }
      })
    if (tokens.size < MINTED_SHARE * LIMITS.tokensMax) return findings
    return [...findings, { kind: 'token_limit', nodes: [], detail: `${tokens.size} of the ${LIMITS.tokensMax}` }]
  }
}

/** A child that lives for a day or less is meant to expire. */
const isForOneJob = ({ child, createdAtMs, expiresAtMs = 0 }: ClusterToken): boolean =>
  child !== undefined && expiresAtMs - createdAtMs <= DAY_MS
