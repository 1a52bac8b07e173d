/** The rules of one service: which of them count, and what they leave to a caller (Q4). */
import type { EntityView } from '@rollcall/core'
import {
  ALL_CALLERS,
  ALL_TOOLS,
  type Allow,
  type AllowedWatcher,
  adaptedScope,
  compareText,
  type Disable,
  type EntityRecord,
  type Guard,
  type InForce,
  identityOf,
  type Limit,
  type Listed,
  type Rule,
  type RuleScope,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { Permit } from './permit.ts'
import { type Snapshot, scopeOf, titleOfScope } from './snapshot.ts'

export const needsApproval = ({ rules }: Snapshot): boolean =>
  rules.size > 0 && rules.get({ kind: 'approval' }) !== undefined

export const ofKind = <R extends Rule, Kind extends Rule['kind']>(
  rules: readonly R[],
  kind: Kind,
): readonly Extract<R, { kind: Kind }>[] =>
  rules.filter((rule): rule is Extract<R, { kind: Kind }> => rule.kind === kind)

export const limitIn = (
  rules: readonly InForce[],
  list: Listed['kind'],
  isOfAdmin: boolean,
): InForce<Limit> | undefined =>
  ofKind(rules, 'limit').find((rule) => rule.list === list && rule.isOfAdmin === isOfAdmin)

/** A list with its limit. Under the limit of an admin, only those rules of the team count that it has kept. */
export interface Limited<R extends Listed> {
  readonly limit: InForce<Limit>
  readonly listed: readonly InForce<R>[]
}

const limitedBy = <R extends Listed>(
  rules: readonly InForce[],
  list: R['kind'],
  listed: readonly InForce<R>[],
): Limited<R> | undefined => {
  const limit = limitIn(rules, list, true) ?? limitIn(rules, list, false)
  if (!limit?.isOfAdmin) return limit && { limit, listed }
  const kept = new Set(limit.keptOfTeam)
  return { limit, listed: listed.filter((rule) => rule.isOfAdmin || kept.has(identityOf(rule))) }
}

/** Lists are never joined, because that would widen each of them. That of an admin goes before that of the team. */
const ruling = <R extends Listed>(lists: readonly (Limited<R> | undefined)[]): Limited<R> | undefined =>
  lists.find((one) => one?.limit.isOfAdmin) ?? lists.find(Boolean)

/** Of callers with different teams or selections. */
const PERMITS_MAX = 256

export class Policy {
  readonly scope: RuleScope
  /** Those for the whole team come first. */
  readonly disables: readonly InForce<Disable>[]
  /** The disable of the whole service or team. */
  readonly stop: InForce<Disable> | undefined
  /** Undefined if the service is open to whomever its instances allow. */
  readonly allows: Limited<Allow> | undefined
  readonly watchers: Limited<AllowedWatcher> | undefined
  /** Those that are asked before each call. Those for the whole team come first. */
  readonly guards: readonly InForce<Guard>[]
  /** The rules that name a tool of this service as their guard, one for each such tool. */
  readonly guarding: readonly InForce<Guard>[]
  /** Undefined unless the cluster requires approval. */
  readonly approved: ReadonlySet<string> | undefined
  /** No rule concerns the service, so its instances decide alone. */
  readonly isEmpty: boolean
  /** Differs after each change that concerns this service. */
  readonly stamp: string
  readonly #permits = new LruMap<string, Permit | 'none'>(PERMITS_MAX)

  constructor(snapshot: Snapshot, scope: RuleScope, guarding: readonly InForce<Guard>[]) {
    const own = snapshot.rules.of(scope)
    const bySpelling = spellingsOf(snapshot, scope).map((one) => snapshot.rules.of(one))
    const isOfOneService = scope.team !== '' && scope.service !== ''
    const all = isOfOneService ? [...snapshot.rules.of({ team: scope.team, service: '' }), ...bySpelling.flat()] : own
    const allowsIn = (rules: readonly InForce[]): readonly InForce<Allow>[] =>
      ofKind(rules, 'allow').filter((rule) => !hasLapsed(snapshot, rule))
    this.scope = { team: scope.team, service: scope.service }
    this.disables = ofKind(all, 'disable')
    this.stop = this.disables.find(({ tools }) => tools === ALL_TOOLS)
    this.allows = ruling(bySpelling.map((rules) => limitedBy<Allow>(rules, 'allow', allowsIn(rules))))
    this.watchers = ruling(
      bySpelling.map((rules) => limitedBy<AllowedWatcher>(rules, 'watcher', ofKind(rules, 'watcher'))),
    )
    this.guards = [...new Map(ofKind(all, 'guard').map((rule) => [identityOf(rule), rule])).values()]
    this.guarding = guarding
    this.approved = needsApproval(snapshot) ? new Set(ofKind(own, 'approved')[0]?.fingerprints) : undefined
    this.isEmpty =
      this.disables.length + this.guards.length + guarding.length === 0 &&
      (this.allows ?? this.watchers ?? this.approved) === undefined
    this.stamp = `${[...all, ...guarding].map(({ timeMs }) => timeMs)} ${allowsIn(all).length} ${this.approved?.size}`
  }

  /**
   * Returns undefined if no rule allows these teams any tool.
   * @param teams names of the caller's teams. @param selected patterns to which its token is limited in this service.
   */
  permitFor(teams: readonly string[], selected: readonly string[] | undefined): Permit | undefined {
    const key = `${this.allows === undefined ? '' : teams} ${selected ?? ''}`
    const permit = this.#permits.getOrCompute(key, () => {
      const only = this.allows && this.allowsFor(teams).map(({ tools }) => tools)
      if (only?.length === 0) return 'none'
      const except = [...this.disables.map(({ tools }) => tools), ...this.guarding.map(({ guard }) => guard.tool)]
      const json = {
        only: only?.includes(ALL_TOOLS) ? undefined : only,
        except: except.length === 0 ? undefined : except,
        approved: this.approved && [...this.approved],
      }
      return new Permit(json, selected?.includes(ALL_TOOLS) ? undefined : selected)
    })
    return permit === 'none' ? undefined : permit
  }

  allowsFor(teams: readonly string[]): readonly InForce<Allow>[] {
    return this.allows?.listed.filter(({ caller }) => caller === ALL_CALLERS || teams.includes(caller)) ?? []
  }
}

/** A team that is created again has the same name, and other people. */
const hasLapsed = ({ cluster }: Snapshot, { caller, timeMs }: InForce<Allow>): boolean =>
  cluster.teams.list().some(({ id, name }) => name === caller && cluster.voids(id, timeMs))

/** What follows from one version of the rules. */
interface Derived {
  readonly version: number
  readonly policies: LruMap<string, Policy>
  /** The scopes with rules whose names a watcher would adapt, by the adapted title. */
  readonly unadapted: ReadonlyMap<string, ReadonlyMap<string, RuleScope>>
  /** By the adapted title of the guard's service, and then by its tool. */
  readonly guarding: ReadonlyMap<string, ReadonlyMap<string, InForce<Guard>>>
}

const POLICIES_MAX = 100_000
const derived = new WeakMap<Snapshot['rules'], Derived>()

const adaptedTitle = (scope: RuleScope): string => titleOfScope(adaptedScope(scope))

const derivedFrom = (rules: Snapshot['rules']): Derived => {
  const known = derived.get(rules)
  if (known?.version === rules.version) return known
  const guarding = new Map<string, Map<string, InForce<Guard>>>()
  const unadapted = new Map<string, Map<string, RuleScope>>()
  for (const rule of rules.all()) {
    if (rule.kind === 'guard') guarding.getOrInsert(adaptedTitle(rule.guard), new Map()).set(rule.guard.tool, rule)
    if ('isOfAdmin' in rule && adaptedScope(rule).service !== rule.service)
      unadapted.getOrInsert(adaptedTitle(rule), new Map()).set(rule.service, { team: rule.team, service: rule.service })
  }
  const now = { version: rules.version, policies: new LruMap<string, Policy>(POLICIES_MAX), guarding, unadapted }
  derived.set(rules, now)
  return now
}

/**
 * Returns the scope, and then the other spellings of its name. Rules under `order_api` also hold for `order-api`, and the other way round,
 * because a client registers the first and a watcher the second.
 */
export const spellingsOf = ({ rules }: Snapshot, scope: RuleScope): readonly RuleScope[] => {
  const unadapted = derivedFrom(rules).unadapted.get(adaptedTitle(scope))?.values() ?? []
  const others = [adaptedScope(scope), ...[...unadapted].sort((one, other) => compareText(one.service, other.service))]
  return [scope, ...others.filter(({ service }) => service !== scope.service)]
}

export const policyOf = (snapshot: Snapshot, scope: RuleScope): Policy => {
  const { policies, guarding } = derivedFrom(snapshot.rules)
  const title = titleOfScope(scope)
  return policies.getOrCompute(
    title,
    () => new Policy(snapshot, scope, [...(guarding.get(adaptedTitle(scope))?.values() ?? [])]),
  )
}

interface OfRecord {
  readonly service: Parameters<typeof scopeOf>[1]
  readonly rules: Snapshot['rules']
  readonly version: number
  readonly policy: Policy
}

/** A search asks several times for each tool that it passes over. */
const ofRecord = new WeakMap<EntityRecord, OfRecord>()

/** An entity of a linked registry has the policy of no service. */
export const policyAt = (snapshot: Snapshot, { id, record }: EntityView): Policy => {
  const { rules } = snapshot
  const known = ofRecord.get(record)
  if (known?.rules === rules && known.version === rules.version) return known.policy
  const service = known?.service ?? snapshot.catalog.of(id)
  if (service === undefined) return policyOf(snapshot, { team: '', service: id })
  const policy = policyOf(snapshot, scopeOf(snapshot, service))
  const { id: serviceId, name, developerId } = service
  ofRecord.set(record, { service: { id: serviceId, name, developerId }, rules, version: rules.version, policy })
  return policy
}
