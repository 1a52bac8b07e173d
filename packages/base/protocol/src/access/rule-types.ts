/** The rules of a cluster, as everything but their codec and their merge knows them. */
import type { EntityId } from '../signing/ids.ts'
import type { RuleScope } from './rule.ts'

/** Stands for everybody who has the scope `call`, where a rule names a team. */
export const ALL_CALLERS = 'callers'
export const ALL_TOOLS = '*'

/** A team and an admin can each have their own rule about one thing. An empty `service` means all services of the team. */
interface OfService extends RuleScope {
  readonly isOfAdmin: boolean
}

export interface Disable extends OfService {
  readonly kind: 'disable'
  /** A name or a pattern. `ALL_TOOLS` stops the whole service. */
  readonly tools: string
  readonly reason: string
  /** A policy file has set it. Any other disable may be for an incident, so no file lifts it (Q8). */
  readonly isOfFile: boolean
}

export interface Allow extends OfService {
  readonly kind: 'allow'
  /** The name of a team, or `ALL_CALLERS`. */
  readonly caller: string
  /** A name or a pattern. `ALL_TOOLS` allows the whole service. */
  readonly tools: string
  /** A policy file has set it, so it ends when its line leaves the file (Q8). */
  readonly isOfFile: boolean
}

export interface AllowedWatcher extends OfService {
  readonly kind: 'watcher'
  readonly watcher: string
  /** Only for people, because anybody can give a watcher any name. */
  readonly name: string
}

/** The rules that name what passes. They count only while a `Limit` refuses everything else. */
export type Listed = Allow | AllowedWatcher

export interface Limit extends OfService {
  readonly kind: 'limit'
  readonly list: Listed['kind']
  /** In the limit of an admin: the team's rules that still count, by their `identityOf`. The team can add no other. */
  readonly keptOfTeam: readonly string[]
}

/** A tool that is asked before each call of the service (Q9). */
export interface Guard extends OfService {
  readonly kind: 'guard'
  readonly guard: RuleScope & { readonly tool: string }
}

/** What a team or an admin sets for a service. */
export type ServiceRule = Disable | Allow | AllowedWatcher | Limit | Guard

/** The whole cluster requires approval. */
export interface Approval {
  readonly kind: 'approval'
}

export interface Approved extends RuleScope {
  readonly kind: 'approved'
  readonly fingerprints: readonly string[]
  /** By this id, a node finds the approvals of services that are gone. */
  readonly serviceId: string
}

/** Refuses the logins of a person that began up to the time of the rule (Q7). */
export interface EndedLogins {
  readonly kind: 'ended_logins'
  readonly subject: string
}

export interface RevokedToken {
  readonly kind: 'revoked_token'
  readonly tokenId: string
  /** The successors that stay valid (P4c). Undefined for all of them. */
  readonly spared: readonly string[] | undefined
}

/** Takes an instance of a revoked token out of routing (P4d). */
export interface UnroutedInstance {
  readonly kind: 'unrouted'
  readonly instance: EntityId
  /** Time of the write that the revoked token has made. It is that of the record, so no two clocks are compared. */
  readonly writtenMs: number
}

/** Says at which instances the credential of a person counts (R15a). */
export interface AccountHolders {
  readonly kind: 'account'
  /** A hash of a service and a caller. */
  readonly account: string
  readonly instances: readonly string[]
}

/** Says who has changed which rules, for the audit logs of all full nodes (A3). */
export interface ChangeRecord {
  readonly kind: 'record'
  /** A new record takes the place of an old one, so that their number is bounded. */
  readonly place: string
  readonly texts: readonly string[]
}

/**
 * Stores a token that a parent has signed, or revokes it (P15a). Each change counts by itself and is never merged with another, because
 * both sides of a partition can fill one place.
 */
export interface ChildRule {
  readonly kind: 'child'
  /** A new child takes the place of those that have expired, so that their number is bounded. */
  readonly place: string
  /** For `decodeChild`. */
  readonly bytes: Uint8Array
  readonly isRevoked: boolean
}

export type Rule =
  | ServiceRule
  | Approval
  | Approved
  | EndedLogins
  | RevokedToken
  | UnroutedInstance
  | AccountHolders
  | ChangeRecord
  | ChildRule

/** A rule that is in force, with the time of its latest change. */
export type InForce<R extends Rule = Rule> = R & { readonly timeMs: number }

/** Enough of a rule to look it up. */
export type RuleName =
  Approval | Pick<Approved, 'kind' | 'team' | 'service'> | EndedLogins | Pick<AccountHolders, 'kind' | 'account'>
