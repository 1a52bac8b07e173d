/** Compares the admins' rules of one service with those that a policy file wants, and plans the changes (Q8). */
import type { AdminRulesJson, PolicyDifferenceJson } from '@rollcall/answers'
import type { Registry } from '@rollcall/core'
import { compareText, matchesPattern, type Rule, type RuleDraft, type RuleScope } from '@rollcall/protocol'
import { turnedOff } from './changes.ts'
import { lastingIdOf } from './lasting-id.ts'
import { ALL_CALLERS, ALL_TOOLS, allowedBy, allowItem, type ListKind, limitIn, policyOf } from './policy.ts'
import { titleOfTarget } from './target.ts'

/**
 * The value of a disable or an allow that a file has set. Any other disable may be for an incident, so no file lifts it. Any other
 * allow was never a line of a file, so it stays while the file says nothing about who may call its service.
 */
const OF_FILE = 'file'

const isOfFile = ({ values }: Rule): boolean => values.includes(OF_FILE)

const LIMIT_TEXTS = { allow: 'only allowed teams may call', watcher: 'only listed watchers get calls' } as const

/** Under the limit of an admin, it also has the team's rules that still count, so that the file says who can really call. */
export const adminRulesOf = (registry: Registry, scope: RuleScope): AdminRulesJson => {
  const [stored, { allows, watchers }] = [registry.rules.of(scope), policyOf(registry, scope)]
  const sorted = (rules: readonly Rule[] = []): readonly Rule[] =>
    [...new Map(rules.map((rule) => [rule.item, rule])).values()].sort((one, other) =>
      compareText(one.item, other.item),
    )
  return {
    service: titleOfTarget(scope),
    ...(limitIn(stored, 'allow', true) && { allow: sorted(allows).map(allowedBy) }),
    ...(limitIn(stored, 'watcher', true) && {
      watchers: sorted(watchers).map(({ item, note }) => ({ id: item, name: note })),
    }),
    disable: sorted(disablesIn(stored)).map(({ item, note, values }) => ({
      tools: item || ALL_TOOLS,
      reason: note,
      by_command: !values.includes(OF_FILE),
    })),
  }
}

const disablesIn = (rules: readonly Rule[]): readonly Rule[] =>
  rules.filter(({ kind, isOfAdmin, isOn }) => kind === 'disable' && isOfAdmin && isOn)

export class ServicePlan {
  readonly scope: RuleScope
  /** Their texts do not name the service. */
  readonly differences: PolicyDifferenceJson[] = []
  readonly #restricting: RuleDraft[] = []
  readonly #permitting: RuleDraft[] = []
  readonly #registry: Registry
  readonly #stored: readonly Rule[]
  readonly #prunes: boolean

  constructor(registry: Registry, { team, service }: RuleScope, wanted: AdminRulesJson | undefined, prunes: boolean) {
    this.scope = { team, service }
    this.#registry = registry
    this.#stored = registry.rules.of(this.scope)
    this.#prunes = prunes
    const { allows, watchers } = policyOf(registry, this.scope)
    this.#planList(
      'allow',
      allows,
      wanted?.allow?.map((one) => allowItem(one.team, one.tools)),
    )
    this.#planList(
      'watcher',
      watchers,
      wanted?.watchers?.map(({ id }) => id),
    )
    this.#planDisables(new Map(wanted?.disable.map(({ tools, reason }) => [tools === ALL_TOOLS ? '' : tools, reason])))
  }

  /** In this order, a node that has fetched only some of them permits nothing that is refused both before and afterwards. */
  get drafts(): readonly RuleDraft[] {
    return [...this.#restricting, ...this.#permitting]
  }

  /** @param counting undefined while neither an admin nor the team limits the service. */
  #planList(kind: ListKind, counting: readonly Rule[] | undefined, wanted: readonly string[] | undefined): void {
    const limit = limitIn(this.#stored, kind, true)
    if (wanted === undefined) return limit && this.#planOpening(kind, limit)
    const [items, held] = [new Set(wanted), counting ?? []]
    const extra = held.filter(({ item }) => !items.has(item))
    const present = new Set(held.map(({ item }) => item))
    const added = [...items].filter((item) => !present.has(item))
    if (limit === undefined) this.#note('add', LIMIT_TEXTS[kind], false)
    for (const item of added)
      this.#note('add', textOf(kind, item), counting !== undefined && !held.some((rule) => covers(rule, item)))
    for (const item of new Set(extra.map((rule) => rule.item))) this.#note('remove', textOf(kind, item), false)
    // The team has taken these back, and could set them again.
    const dormant = limit?.values.filter((item) => !present.has(item)) ?? []
    // The file takes over an allow that a command or an earlier release has set, so that deleting its line ends it.
    const adopted = held.filter(
      (rule) => rule.kind === 'allow' && rule.isOfAdmin && items.has(rule.item) && !isOfFile(rule),
    )
    if (limit !== undefined && added.length + extra.length + dormant.length + adopted.length === 0) return
    // An admin's rule can be on without any limit, after changes that did not see each other.
    const idle = counting === undefined ? this.#ofAdmins(kind).filter(({ item }) => !items.has(item)) : []
    const ofTeam = held.flatMap((rule) => (rule.isOfAdmin || extra.includes(rule) ? [] : rule.item))
    this.#restricting.push({ ...this.#draft('limit', kind), values: ofTeam }, ...[...extra, ...idle].map(turnedOff))
    this.#permitting.push(
      ...[...added, ...adopted.map(({ item }) => item)].map((item) => ({
        ...this.#draft(kind, item),
        ...(kind === 'watcher' ? { note: nameOfWatcher(this.#registry, item) } : { values: [OF_FILE] }),
      })),
    )
  }

  /**
   * Lifting the limit widens access, so it needs `prune`. The rules of the team then decide again. The file's allows end in any case.
   * Its watchers stay with the limit, because whoever deletes that whole list wants more watchers to get calls, and not none.
   */
  #planOpening(kind: ListKind, limit: Rule): void {
    const own = this.#ofAdmins(kind)
    this.#leftOver(LIMIT_TEXTS[kind], true)
    for (const rule of own)
      this.#note(this.#prunes || isOfFile(rule) ? 'remove' : 'extra', textOf(kind, rule.item), false)
    if (this.#prunes) this.#permitting.push(...[...own, limit].map(turnedOff))
    else this.#restricting.push(...own.filter(isOfFile).map(turnedOff))
  }

  /** @param wanted reasons by tools. */
  #planDisables(wanted: ReadonlyMap<string, string>): void {
    const held = new Map(disablesIn(this.#stored).map((rule) => [rule.item, rule]))
    const text = (tools: string, reason: string): string =>
      `disable ${tools || 'everything'}${reason && ` (${reason})`}`
    for (const [tools, note] of wanted) {
      const rule = held.get(tools)
      if (rule !== undefined && (rule.note === note || !isOfFile(rule))) continue
      this.#note('add', text(tools, note), false)
      this.#restricting.push({ ...this.#draft('disable', tools), note, values: [OF_FILE] })
    }
    for (const rule of [...held.values()].filter(({ item }) => !wanted.has(item))) {
      if (isOfFile(rule)) this.#leftOver(text(rule.item, rule.note), true)
      else this.#note('keep', text(rule.item, rule.note), false)
      if (isOfFile(rule) && this.#prunes) this.#permitting.push(turnedOff(rule))
    }
  }

  #ofAdmins(kind: ListKind): readonly Rule[] {
    return this.#stored.filter((rule) => rule.kind === kind && rule.isOfAdmin && rule.isOn)
  }

  #draft(kind: Rule['kind'], item: string): RuleDraft {
    return { ...this.scope, kind, item, isOfAdmin: true, isOn: true }
  }

  #leftOver(text: string, widensIfRemoved: boolean): void {
    this.#note(this.#prunes ? 'remove' : 'extra', text, this.#prunes && widensIfRemoved)
  }

  #note(change: PolicyDifferenceJson['change'], text: string, widens: boolean): void {
    this.differences.push({ change, text, widens })
  }
}

const nameOfWatcher = (registry: Registry, id: string): string =>
  registry.catalog.watchers().find(({ entity }) => entity.id === id || lastingIdOf(registry, entity.id) === id)?.name ??
  ''

const textOf = (kind: ListKind, item: string): string => {
  if (kind === 'watcher') return `the watcher ${item} gets calls`
  const { team, tools } = allowedBy({ item })
  return `${team === ALL_CALLERS ? 'every caller' : team} may use ${tools === ALL_TOOLS ? 'everything' : tools}`
}

/** A pattern that matches the text of another pattern also matches all that this one does. */
const covers = (rule: Rule, item: string): boolean => {
  const [held, wanted] = [allowedBy(rule), allowedBy({ item })]
  return (
    rule.kind === 'allow' && [ALL_CALLERS, wanted.team].includes(held.team) && matchesPattern(held.tools, wanted.tools)
  )
}
