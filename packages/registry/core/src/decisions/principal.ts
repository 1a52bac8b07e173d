import type { DeveloperId, Failure, Scope, Selection } from '@rollcall/protocol'
import { fail, impliesScope } from '@rollcall/protocol'

/** The caller of the registry. */
export interface Principal {
  /** `anonymous`, or `holder` for a caller with a valid token. */
  readonly id: string
  /** Names the caller in logs and to agents, such as `token:4f0c9a1e`. Contains no secret. */
  readonly subject: string
  /** Tells people who that is: the note of a token, or the user name of a login. */
  readonly note?: string
  readonly scopes: readonly Scope[]
  /** Developers for which the caller acts. With the scope `register`, it registers only under these, if there are any. */
  readonly teams: readonly DeveloperId[]
  /** Those of `teams` for which the caller may write, if that is not all of them. */
  readonly writesUnder?: readonly DeveloperId[]
  /** Beside its teams, the caller may register what belongs to no managed team. */
  readonly isUnbound?: true
  /** The only tools that the caller may use, whatever the rules allow (P14). */
  readonly tools?: Selection
  /** The caller has proven the cluster key. */
  readonly hasClusterKey?: true
  /** Only this node knows the token. */
  readonly isLocal?: true
  readonly expiresAtMs?: number
  /** Reason why the token of the caller was not accepted. It then has no scopes. */
  readonly rejection?: Failure
}

/** A caller without a token. */
export const ANONYMOUS: Principal = { id: 'anonymous', subject: 'anonymous', scopes: [], teams: [] }

/** Returns the principal of a valid token. */
export const holder = (rights: Omit<Principal, 'id' | 'rejection'>): Principal => ({ ...rights, id: 'holder' })

/** No admin: the node that receives a request could repeat it at others, and a member must not drain or copy them. */
export const CLUSTER_KEY_HOLDER: Principal = holder({
  subject: 'cluster key',
  scopes: ['search', 'register'],
  teams: [],
  hasClusterKey: true,
})

export const allows = ({ scopes }: Principal, scope: Scope): boolean => impliesScope(scopes, scope)

export const isOperator = (principal: Principal): boolean =>
  principal.hasClusterKey === true || allows(principal, 'admin')

/** Returns the teams whose affairs the caller may see. A token that is limited to tools only calls in the name of its team. */
export const membershipsOf = ({ teams, tools }: Principal): readonly DeveloperId[] => (tools === undefined ? teams : [])

/** Returns true if the caller is one of this team and may change what it owns. */
export const writesFor = (principal: Principal, team: DeveloperId | undefined): boolean =>
  allows(principal, 'register') && team !== undefined && (principal.writesUnder ?? principal.teams).includes(team)

/** Returns the only developers under which the caller may register, or none if it is not bound to any. */
export const boundTeamsOf = ({ teams, writesUnder = teams, isUnbound }: Principal): readonly DeveloperId[] =>
  isUnbound ? [] : writesUnder

/** Returns the failure for a principal that lacks a scope. `why` tells a caller without a token why it needs one. */
export const scopeDenial = (principal: Principal, scope: Scope, why: string): Failure => {
  if (principal.rejection !== undefined) return principal.rejection
  if (principal === ANONYMOUS) {
    const scopes = scope === 'search' ? scope : `search,${scope}`
    const remedy = `An operator creates one with \`rollcall team token TEAM\`, or \`rollcall token mint --scope ${scopes}\``
    const message = `missing token: expected Authorization: Bearer with the scope ${scope}; ${why}. ${remedy}`
    return fail('unauthenticated', message, { scope })
  }
  const held = principal.scopes.join(', ') || 'none'
  return fail('forbidden', `the token lacks the scope ${scope}; it has: ${held}`, { scope })
}

export interface OwningTeam {
  readonly id: DeveloperId | undefined
  /** As a message names it, such as `the team payments`. */
  readonly title: string
  /** A token of it can be made, so a client may advise one. */
  readonly hasTokens: boolean
}

/** Returns the failure for a caller that is no admin, and may not change what this team owns. Without a team, only an admin passes. */
export const adminOrTeamDenial = (principal: Principal, team: OwningTeam | undefined): Failure | undefined => {
  if (allows(principal, 'admin') || writesFor(principal, team?.id)) return undefined
  return fail('forbidden', `the token lacks the scope admin${team ? `, and is not one of ${team.title}` : ''}`, {
    scope: 'admin',
    or_team: team?.hasTokens === true,
  })
}
