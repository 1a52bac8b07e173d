import { type RegistryState, revocationProblem } from '@rollcall/core'
import type { Grant } from '@rollcall/protocol'
import {
  type Failure,
  fail,
  formatPolicySettings,
  LIMITS,
  type PolicyContent,
  parsePolicySettings,
  type SignedDecision,
} from '@rollcall/protocol'

/**
 * Returns the reason why the operator cannot submit a decision now. Peers pass on only accepted ones. Each kind has its own
 * limit, so that there is always room to revoke a token.
 */
export const problemOfDecision = (
  state: RegistryState,
  decision: SignedDecision,
  nowMs: number,
): Failure | undefined => {
  const { decisions } = state
  const { tokens } = decisions
  if (decisions.has(decision.id)) return undefined
  // It would also void what its subjects sign later, and it cannot be taken back.
  if (decision.issuedAtMs > nowMs + state.settings.skewMs)
    return fail('clock_skew', 'the decision is dated in the future: correct the clock of the machine that signed it')
  if (decision.rekey !== undefined)
    return fail('validation_failed', 'a node takes a new cluster key only at its start, from a handover file')
  const about = decision.tokenId ?? decision.grant?.replaces?.id
  // Decisions are kept for good, and there are too many children for that.
  if (about !== undefined && tokens.get(about)?.child !== undefined)
    return fail('validation_failed', `the token ${about} is a child, which no decision revokes or replaces`, {
      child: true,
    })
  if (decision.tokenId !== undefined) return revocationProblem(tokens, decision.tokenId)
  if (decision.grant === undefined)
    return decisions.aboutSubjects < LIMITS.decisionsMax
      ? decision.policy && policyProblem(state, decision.policy)
      : fail('rate_limited', `this cluster has ${LIMITS.decisionsMax} decisions, the maximum`)
  const replaced = decision.grant.replaces?.id
  if (replaced !== undefined && tokens.isRevoked(replaced))
    return fail('not_found', `the token ${replaced} was revoked, so it cannot be replaced`)
  if (replaced !== undefined && losesLimits(tokens.get(replaced), decision.grant))
    return fail(
      'validation_failed',
      `the successor lacks the tools or the key of the token ${replaced}; use the command of this node's version`,
    )
  return tokens.size < LIMITS.tokensMax
    ? undefined
    : fail(
        'forbidden',
        `this cluster has minted ${LIMITS.tokensMax} tokens, the maximum; use access.issuers for more, or drop the ended ones with \`rollcall cluster rekey\``,
      )
}

/** A command that does not know these fields would give a limited token all tools, or end the children of a parent. */
const losesLimits = (old: Grant | undefined, successor: Grant): boolean =>
  (old?.tools !== undefined && successor.tools === undefined) ||
  (old?.parenthood !== undefined && successor.parenthood === undefined)

const policyProblem = (state: RegistryState, { replaces, text }: PolicyContent): Failure | undefined => {
  // Until then, it may lack the policy that counts.
  if (!state.ready)
    return fail('node_not_ready', 'this node has not yet synced with the cluster; the policy was not applied')
  if (formatPolicySettings(parsePolicySettings(text)) !== text)
    return fail(
      'validation_failed',
      'the policy has settings that this node does not know; use the command of its version',
    )
  if (state.policy.applied.some(({ id }) => !replaces.includes(id)))
    return fail('validation_failed', 'another policy was applied meanwhile; repeat the command to see the difference')
  return undefined
}
