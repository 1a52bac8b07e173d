/** Compares the admins' rules of one service with those that a policy file wants, and plans the changes (Q8). */
import type { AdminRulesJson, PolicyDifferenceJson } from '@rollcall/answers'
import {
  ALL_CALLERS,
  ALL_TOOLS,
  type Disable,
  type Guard,
  type InForce,
  identityOf,
  type Limit,
  type Listed,
  matchesPattern,
  type RuleScope,
  type ServiceRule,
} from '@rollcall/protocol'
import { limitIn, ofKind, policyOf } from '../policy.ts'
import type { Snapshot } from '../snapshot.ts'
import { nameOfWatcher } from '../watchers.ts'

export interface RuleStep {
  readonly rule: ServiceRule
  /** Otherwise it takes the rule back. */
  readonly sets: boolean
}

/**
 * Changes that are stored together. A guard, and a disable of a whole team, also concern other services. So they are set before the
 * rules of any service change, and lifted afterwards.
 */
export class Batch {
  readonly scope: RuleScope
  readonly phase: 'first' | 'service' | 'last'
  /** Their texts do not name the service. */
  readonly differences: PolicyDifferenceJson[] = []
  readonly restricting: RuleStep[] = []
  readonly permitting: RuleStep[] = []
  /** True if a disable, a guard or a limit has left the file, whether or not it is pruned now. */
  lifts = false

  constructor(scope: RuleScope, phase: Batch['phase']) {
    this.scope = scope
    this.phase = phase
  }

  /** In this order, a node that has fetched only some of them permits nothing that is refused both before and afterwards. */
  get steps(): readonly RuleStep[] {
    return [...this.restricting, ...this.permitting]
  }

  get widens(): boolean {
    return this.differences.some(({ widens }) => widens)
  }

  note(change: PolicyDifferenceJson['change'], text: string, widens = false): void {
    this.differences.push({ change, text, widens })
  }
}

const set = (rule: ServiceRule): RuleStep => ({ rule, sets: true })
const end = (rule: ServiceRule): RuleStep => ({ rule, sets: false })

const LIMIT_TEXTS = { allow: 'only allowed teams may call', watcher: 'only listed watchers get calls' } as const

/** Any other allow was never a line of a file, so it stays while the file says nothing about who may call its service. */
const isOfFile = (rule: Listed): boolean => rule.kind === 'allow' && rule.isOfFile

/** What a file wants for one service. A list that is undefined limits nothing. */
export interface WantedService {
  readonly allow: readonly Listed[] | undefined
  readonly watcher: readonly Listed[] | undefined
  readonly disables: readonly Disable[]
  readonly guards: readonly Guard[]
}

/** @param guards as the names in `json.guards` resolve. */
export const wantedIn = (
  { team, service }: RuleScope,
  json: AdminRulesJson | undefined,
  guards: readonly Guard['guard'][],
): WantedService => {
  const owner = { team, service, isOfAdmin: true }
  return {
    allow: json?.allow?.map((one) => ({ kind: 'allow', ...owner, caller: one.team, tools: one.tools, isOfFile: true })),
    watcher: json?.watchers?.map(({ id }) => ({ kind: 'watcher', ...owner, watcher: id, name: '' })),
    disables: (json?.disable ?? []).map(({ tools, reason }) => ({
      kind: 'disable',
      ...owner,
      tools,
      reason,
      isOfFile: true,
    })),
    guards: guards.map((guard) => ({ kind: 'guard', ...owner, guard })),
  }
}

const byIdentity = <R extends ServiceRule>(rules: readonly R[]): ReadonlyMap<string, R> =>
  new Map(rules.map((rule) => [identityOf(rule), rule]))

export class ServicePlan {
  readonly scope: RuleScope
  readonly wanted: WantedService
  readonly #first: Batch
  readonly #own: Batch
  readonly #last: Batch
  readonly #snapshot: Snapshot
  readonly #stored: readonly InForce[]
  readonly #prunes: boolean

  constructor(snapshot: Snapshot, { team, service }: RuleScope, wanted: WantedService, prunes: boolean) {
    this.scope = { team, service }
    this.wanted = wanted
    this.#first = new Batch(this.scope, 'first')
    this.#own = new Batch(this.scope, 'service')
    this.#last = new Batch(this.scope, 'last')
    this.#snapshot = snapshot
    this.#stored = snapshot.rules.of(this.scope)
    this.#prunes = prunes
    const { allows, watchers } = policyOf(snapshot, this.scope)
    // A list under another spelling of the name has a plan of its own.
    this.#planList('allow', allows?.limit.service === service ? allows.listed : undefined)
    this.#planList('watcher', watchers?.limit.service === service ? watchers.listed : undefined)
    this.#planDisables()
    this.#planGuards()
  }

  get batches(): readonly Batch[] {
    return [this.#first, this.#own, this.#last]
  }

  /** @param counting undefined while neither an admin nor the team limits the service. */
  #planList(list: Listed['kind'], counting: readonly Listed[] | undefined): void {
    const limit = limitIn(this.#stored, list, true)
    const listed = this.wanted[list]
    if (listed === undefined) return limit && this.#planOpening(limit)
    const batch = this.#own
    const wanted = byIdentity(listed)
    const held = counting ?? []
    const present = byIdentity(held)
    const extra = held.filter((rule) => !wanted.has(identityOf(rule)))
    const added = [...wanted.values()].filter((rule) => !present.has(identityOf(rule)))
    if (limit === undefined) batch.note('add', LIMIT_TEXTS[list])
    for (const rule of added)
      batch.note('add', textOf(rule), counting !== undefined && !held.some((one) => includes(one, rule)))
    for (const rule of byIdentity(extra).values()) batch.note('remove', textOf(rule))
    // The team has taken these back, and could set them again.
    const dormant = limit?.keptOfTeam.filter((identity) => !present.has(identity)) ?? []
    // The file takes over an allow that a command or an earlier release has set, so that deleting its line ends it.
    const adopted = held.flatMap((rule) =>
      rule.kind === 'allow' && rule.isOfAdmin && !rule.isOfFile ? (wanted.get(identityOf(rule)) ?? []) : [],
    )
    if (limit !== undefined && added.length + extra.length + dormant.length + adopted.length === 0) return
    // An admin's rule can be on without any limit, after changes that did not see each other.
    const idle = counting === undefined ? this.#ofAdmins(list).filter((rule) => !wanted.has(identityOf(rule))) : []
    const keptOfTeam = held.flatMap((rule) => (rule.isOfAdmin || extra.includes(rule) ? [] : identityOf(rule)))
    batch.restricting.push(set({ kind: 'limit', ...this.scope, isOfAdmin: true, list, keptOfTeam }))
    batch.restricting.push(...[...extra, ...idle].map(end))
    for (const rule of [...added, ...adopted])
      batch.permitting.push(
        set(rule.kind === 'watcher' ? { ...rule, name: nameOfWatcher(this.#snapshot, rule.watcher) } : rule),
      )
  }

  /**
   * Lifting the limit widens access, so it needs `prune`. The rules of the team then decide again. The file's allows end in any case.
   * Its watchers stay with the limit, because whoever deletes that whole list wants more watchers to get calls, and not none.
   */
  #planOpening(limit: Limit): void {
    const batch = this.#own
    const own = this.#ofAdmins(limit.list)
    this.#noteLeftOver(batch, LIMIT_TEXTS[limit.list])
    for (const rule of own) batch.note(this.#prunes || isOfFile(rule) ? 'remove' : 'extra', textOf(rule))
    batch.restricting.push(...(this.#prunes ? own : own.filter(isOfFile)).map(end))
    if (this.#prunes) batch.permitting.push(end(limit))
  }

  #planDisables(): void {
    const isOfTeam = this.scope.service === ''
    const setting = isOfTeam ? this.#first : this.#own
    const lifting = isOfTeam ? this.#last : this.#own
    const held = byIdentity(this.#ofAdmins('disable'))
    const wanted = byIdentity(this.wanted.disables)
    for (const [identity, rule] of wanted) {
      const before = held.get(identity)
      if (before !== undefined && (before.reason === rule.reason || !before.isOfFile)) continue
      setting.note('add', textOf(rule))
      setting.restricting.push(set(rule))
    }
    for (const [identity, rule] of held) {
      if (wanted.has(identity)) continue
      if (rule.isOfFile) this.#lift(lifting, rule)
      else lifting.note('keep', textOf(rule))
    }
  }

  #planGuards(): void {
    const held = byIdentity(this.#ofAdmins('guard'))
    const wanted = byIdentity(this.wanted.guards)
    for (const [identity, rule] of wanted) {
      if (held.has(identity)) continue
      this.#first.note('add', textOf(rule))
      this.#first.restricting.push(set(rule))
    }
    for (const [identity, rule] of held) if (!wanted.has(identity)) this.#lift(this.#last, rule)
  }

  #ofAdmins<Kind extends ServiceRule['kind']>(kind: Kind): readonly Extract<ServiceRule, { kind: Kind }>[] {
    const rules: readonly ServiceRule[] = this.#stored
      .filter((rule) => 'isOfAdmin' in rule)
      .filter((rule) => rule.isOfAdmin)
    return ofKind(rules, kind)
  }

  #lift(batch: Batch, rule: Disable | Guard): void {
    this.#noteLeftOver(batch, textOf(rule))
    if (this.#prunes) batch.permitting.push(end(rule))
  }

  #noteLeftOver(batch: Batch, text: string): void {
    batch.lifts = true
    batch.note(this.#prunes ? 'remove' : 'extra', text, this.#prunes)
  }
}

const textOf = (rule: Listed | Disable | Guard): string => {
  if (rule.kind === 'watcher') return `the watcher ${rule.watcher} gets calls`
  if (rule.kind === 'guard') return `${identityOf(rule)} guards each call`
  const tools = rule.tools === ALL_TOOLS ? 'everything' : rule.tools
  if (rule.kind === 'disable') return `disable ${tools}${rule.reason && ` (${rule.reason})`}`
  return `${rule.caller === ALL_CALLERS ? 'every caller' : rule.caller} may use ${tools}`
}

/** A pattern that matches the text of another pattern also matches all that this one does. */
const includes = (held: Listed, wanted: Listed): boolean =>
  held.kind === 'allow' &&
  wanted.kind === 'allow' &&
  [ALL_CALLERS, wanted.caller].includes(held.caller) &&
  matchesPattern(held.tools, wanted.tools)
