/** Reads the stored rules of one service: which of them count, and what they permit a caller (Q4). */
import { type CatalogService, type Principal, plainName, type Registry, type RuleBook } from '@rollcall/core'
import { Permit, type Rule, type RuleKey, type RuleScope } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

export const CLUSTER: RuleScope = { team: '', service: '' }
export const APPROVAL: RuleKey = { ...CLUSTER, kind: 'approval', isOfAdmin: true, item: '' }
export const ALL_TOOLS = '*'
export const ALL_CALLERS = 'callers'

/** Rules that name what passes. Each has a `limit` that refuses everything else. */
export type ListKind = 'allow' | 'watcher'

const PERMITS_MAX = 64

export const needsApproval = ({ rules }: Registry): boolean => rules.size > 0 && rules.get(APPROVAL)?.isOn === true

export const approvalsKey = (scope: RuleScope): RuleKey => ({ ...scope, kind: 'approved', isOfAdmin: true, item: '' })

/** A service without a managed team can only have approvals, which hold on to its id. */
export const scopeOf = (
  { cluster }: Registry,
  { id, name, developerId }: Pick<CatalogService, 'id' | 'name' | 'developerId'>,
): RuleScope => {
  const team = cluster.teams.get(developerId)?.name
  return team === undefined ? { team: '', service: id } : { team, service: plainName(name) }
}

export const allowItem = (team: string, tools: string): string => `${team} ${tools}`

export const allowedBy = ({ item }: Pick<Rule, 'item'>): { readonly team: string; readonly tools: string } => {
  const space = item.indexOf(' ')
  return { team: item.slice(0, space), tools: item.slice(space + 1) }
}

/** Empty if the rule is about the whole service. */
export const toolsOfRule = (rule: RuleKey): string => {
  const tools = rule.kind === 'allow' ? allowedBy(rule).tools : rule.kind === 'disable' ? rule.item : ''
  return tools === ALL_TOOLS ? '' : tools
}

export const limitIn = (rules: readonly Rule[], list: ListKind, isOfAdmin: boolean): Rule | undefined =>
  rules.find((rule) => rule.kind === 'limit' && rule.item === list && rule.isOfAdmin === isOfAdmin && rule.isOn)

/** Returns undefined if nothing is limited. The limit of an admin lists the team's rules that still count, so the team can add none. */
const countingIn = (rules: readonly Rule[], list: ListKind): readonly Rule[] | undefined => {
  const [ofAdmin, on] = [limitIn(rules, list, true), rules.filter(({ kind, isOn }) => kind === list && isOn)]
  if (ofAdmin === undefined) return limitIn(rules, list, false) && on
  const kept = new Set(ofAdmin.values)
  return on.filter(({ isOfAdmin, item }) => isOfAdmin || kept.has(item))
}

export class Policy {
  /** Those for the whole team come first. */
  readonly disables: readonly Rule[]
  /** The disable of the whole service or team. */
  readonly stop: Rule | undefined
  /** Undefined if the service is open to whomever its instances allow. */
  readonly allows: readonly Rule[] | undefined
  readonly watchers: readonly Rule[] | undefined
  /** Undefined unless the cluster requires approval. */
  readonly approved: ReadonlySet<string> | undefined
  /** Differs after each change that concerns this service. */
  readonly stamp: string
  readonly #registry: Registry
  readonly #permits = new LruMap<string, Permit | 'none'>(PERMITS_MAX)

  constructor(registry: Registry, scope: RuleScope) {
    const { rules } = registry
    const own = rules.of(scope)
    const all = scope.team === '' || scope.service === '' ? own : [...rules.of({ ...scope, service: '' }), ...own]
    this.#registry = registry
    this.disables = all.filter(({ kind, isOn }) => kind === 'disable' && isOn)
    this.stop = this.disables.find(({ item }) => item === '')
    this.allows = countingIn(own, 'allow')?.filter((rule) => !hasLapsed(registry, rule))
    this.watchers = countingIn(own, 'watcher')
    this.approved = needsApproval(registry) ? new Set(rules.get(approvalsKey(scope))?.values) : undefined
    this.stamp = `${all.map(({ timeMs }) => timeMs)} ${this.allows?.length} ${this.approved?.size}`
  }

  /** Approval does not count, because it is a rule of the cluster. */
  get hasRules(): boolean {
    return this.disables.length > 0 || (this.allows ?? this.watchers) !== undefined
  }

  /** Returns undefined if no rule allows this caller any tool. */
  permitFor({ teams }: Principal): Permit | undefined {
    const permit = this.#permits.getOrCompute(this.allows === undefined ? '' : teams.join(), () => {
      const names = new Set([ALL_CALLERS, ...teams.map((id) => this.#registry.cluster.teams.get(id)?.name)])
      const only = this.allows?.map(allowedBy).flatMap(({ team, tools }) => (names.has(team) ? tools : []))
      if (only?.length === 0) return 'none'
      const except = this.disables.length === 0 ? undefined : this.disables.map(({ item }) => item)
      return new Permit({
        only: only?.includes(ALL_TOOLS) ? undefined : only,
        except,
        approved: this.approved && [...this.approved],
      })
    })
    return permit === 'none' ? undefined : permit
  }
}

/** A team that is created again has the same name, and other people. */
const hasLapsed = ({ cluster }: Registry, rule: Rule): boolean => {
  const { team } = allowedBy(rule)
  return cluster.teams.list().some(({ id, name }) => name === team && cluster.voids(id, rule.timeMs))
}

const POLICIES_MAX = 100_000
const known = new WeakMap<RuleBook, { readonly version: number; readonly policies: LruMap<string, Policy> }>()

export const policyOf = (registry: Registry, scope: RuleScope): Policy => {
  const { rules } = registry
  const before = known.get(rules)
  const now =
    before?.version === rules.version
      ? before
      : { version: rules.version, policies: new LruMap<string, Policy>(POLICIES_MAX) }
  if (now !== before) known.set(rules, now)
  return now.policies.getOrCompute(`${scope.team}/${scope.service}`, () => new Policy(registry, scope))
}

/** Calls `listener` after each change that concerns this service. Returns the unsubscribe function. */
export const onRulesOf = (registry: Registry, service: CatalogService, listener: () => void): (() => void) => {
  const stampNow = (): string => policyOf(registry, scopeOf(registry, service)).stamp
  let stamp = stampNow()
  return registry.rules.subscribe(() => {
    const before = stamp
    stamp = stampNow()
    if (stamp !== before) listener()
  })
}
