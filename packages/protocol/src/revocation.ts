/**
 * The rules that end a token, its successors and the routing of its instances (P4a, P4c, P4d). They are of the kind `logout`, which
 * nodes of every release store and pass on. Only this file knows their items and values.
 */
import { TOKEN_SUBJECT, tokenIdIn } from './grant.ts'
import { type EntityId, parseEntityId } from './ids.ts'
import { logoutKeyOf, type RuleDraft, type RuleKey } from './rule.ts'

/** Leads the values, because a revocation without any, such as one of release 0.5.0, leaves all successors alone. */
const SPARES_ONLY = 'spares only'

/** @param spared the successors that stay valid. Undefined for all of them. */
export const revocationRule = (tokenId: string, spared: readonly string[] | undefined): Required<RuleDraft> => ({
  ...logoutKeyOf(TOKEN_SUBJECT + tokenId),
  isOn: true,
  values: spared === undefined ? [] : [SPARES_ONLY, ...spared],
  note: '',
})

/** Returns the id of the token that a rule revokes. No later change of the rule brings the token back. */
export const tokenRevokedBy = ({ kind, item }: RuleKey): string | undefined =>
  kind === 'logout' ? tokenIdIn(item) : undefined

/** Returns the successors that a revocation leaves valid, or undefined for all of them. */
export const successorsSparedBy = ({ values = [] }: RuleDraft): readonly string[] | undefined =>
  values.includes(SPARES_ONLY) ? values.filter((value) => value !== SPARES_ONLY) : undefined

export interface Unrouting {
  readonly id: EntityId
  /** Time of the write that the revoked token has made. It is that of the record, so no two clocks are compared. */
  readonly writtenMs: number
}

export const unroutingRule = ({ id, writtenMs }: Unrouting): RuleDraft => ({
  ...logoutKeyOf(`instance:${id}@${writtenMs}`),
  isOn: true,
})

/** Returns the instance that a rule takes out of routing. */
export const unroutingBy = ({ kind, item }: RuleKey): Unrouting | undefined => {
  const [, text = '', time] = (kind === 'logout' && /^instance:(.+)@(\d{1,16})$/.exec(item)) || []
  const id = parseEntityId(text)
  return id && { id, writtenMs: Number(time) }
}
