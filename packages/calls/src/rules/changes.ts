/** Turns what a team or an admin asks for into changes of rules, and refuses what they may not change (Q6). */
import { allows, type Principal, type Registry } from '@rollcall/core'
import { changerDenial } from '@rollcall/module'
import {
  type EntityId,
  type Failure,
  fail,
  foldHandle,
  foldText,
  ok,
  parseEntityId,
  quoteText,
  type Result,
  type Rule,
  type RuleAction,
  type RuleDraft,
} from '@rollcall/protocol'
import { lastingIdOf } from './lasting-id.ts'
import { ALL_CALLERS, ALL_TOOLS, allowItem, type ListKind, limitIn } from './policy.ts'
import { type Target, titleOfTarget } from './target.ts'

export interface Asked {
  readonly action: RuleAction
  readonly target: Target
  /** Of teams or watchers. */
  readonly names: readonly string[]
  readonly reason: string
}

type Drafts = Result<readonly RuleDraft[]>

interface Item {
  readonly item: string
  readonly note?: string
}

export const draftsFor = (registry: Registry, caller: Principal, asked: Asked): Drafts => {
  const { action, target, names } = asked
  const denial = changerDenial(registry, caller, target.team) ?? wrongNames(asked) ?? misfit(registry, action, target)
  if (denial !== undefined) return denial
  const editor = new Editor(registry.rules.of(target), target, allows(caller, 'admin'))
  if (action === 'disable') return ok([editor.draft('disable', { item: target.tools, note: asked.reason })])
  if (action === 'enable') return editor.remove('disable', [{ item: target.tools }])
  if (action === 'open' || action === 'any_watcher') return editor.open(action === 'open' ? 'allow' : 'watcher')
  const list = action === 'allow' || action === 'disallow' ? 'allow' : 'watcher'
  const adds = action === 'allow' || action === 'add_watchers'
  const items: Item[] = []
  for (const name of new Set(names)) {
    const found = list === 'allow' ? teamNamed(registry, asked, name) : watcherNamed(registry, asked, name)
    if (!found.ok) return found
    items.push(...found.value)
  }
  return adds ? editor.add(list, items) : editor.remove(list, items)
}

/** Returns the names of a removal that have no rule. Call it before the change. */
export const namesWithoutRule = (registry: Registry, caller: Principal, asked: Asked): readonly string[] =>
  addsRule(asked.action)
    ? []
    : asked.names.filter((name) => {
        const drafts = draftsFor(registry, caller, { ...asked, names: [name] })
        return drafts.ok && drafts.value.length === 0
      })

const invalid = (message: string): Failure => fail('validation_failed', message)

const wrongNames = ({ action, names }: Asked): Failure | undefined => {
  const takesNames = ['allow', 'disallow', 'add_watchers', 'remove_watchers'].includes(action)
  return takesNames === names.length > 0
    ? undefined
    : invalid(`${action} takes ${takesNames ? 'at least one name' : 'no names'}`)
}

export const addsRule = (action: RuleAction): boolean => ['disable', 'allow', 'add_watchers'].includes(action)

/** Returns why no such rule can work. */
export const misfit = ({ catalog }: Registry, action: RuleAction, target: Target): Failure | undefined => {
  const isAgent = target.found && catalog.entities(target.found.id).some(({ record }) => record.profile.callable?.agent)
  const whole = titleOfTarget({ ...target, tools: '' })
  // A stored rule with such a name can still be taken back.
  if (addsRule(action) && target.found === undefined && /[/*:]/.test(target.service))
    return invalid(
      `${quoteText(whole)} is not the name of a service: expected TEAM/NAME for a service, TEAM/NAME:TOOL for its tools, or TEAM/* for a whole team; only TOOL can be a pattern`,
    )
  if (target.service === '' && action !== 'disable' && action !== 'enable')
    return invalid(`${whole} can only be disabled or enabled; name one service`)
  if (target.tools === '') return undefined
  if (action === 'open' || action.includes('watcher')) return invalid(`this holds for a whole service; name ${whole}`)
  return isAgent && (action === 'allow' || action === 'disable')
    ? invalid(`A2A cannot restrict a message to one skill, so a rule holds for the whole agent; name ${whole}`)
    : undefined
}

const teamNamed = ({ cluster }: Registry, { action, target }: Asked, given: string): Result<readonly Item[]> => {
  const team = foldHandle(given.replace(/^@/, ''))
  if (action === 'allow' && team !== ALL_CALLERS && !cluster.teams.list().some(({ name }) => name === team))
    return fail(
      'not_found',
      `no team has the name ${quoteText(given)}; expected a name from \`rollcall team list\`, or the word "callers" for everybody who may call`,
    )
  return ok([{ item: allowItem(team, target.tools || ALL_TOOLS) }])
}

/**
 * Anybody can give a watcher any name, so the rule keeps an id. A name stands for the lasting id. An id is kept as it is
 * given, so that setting a stored rule again does not widen it.
 */
const watcherNamed = (registry: Registry, { action, target }: Asked, given: string): Result<readonly Item[]> => {
  const { catalog, rules } = registry
  const id = parseEntityId(given)
  const lasting = (one: string): string => lastingIdOf(registry, one as EntityId) ?? one
  const itemOf = (one: string): string => (one === id ? one : lasting(one))
  const adds = action === 'add_watchers'
  const known: readonly Item[] = adds
    ? catalog.watchers().map(({ entity, name }) => ({ item: itemOf(entity.id), note: name }))
    : rules.of(target).filter(({ kind, isOn }) => kind === 'watcher' && isOn)
  // A removal finds the watcher under either id, unless a rule has exactly the given one.
  const isExact = adds || known.some(({ item }) => item === id)
  const keyOf = (one: string): string => (isExact ? one : lasting(one))
  const found = known.filter(
    ({ item, note = '' }) => (id && keyOf(item) === keyOf(id)) || foldText(note) === foldText(given),
  )
  const ids = [...new Set(found.map(({ item }) => keyOf(item)))]
  const runs = (one: string): boolean =>
    catalog.watchers().some(({ entity, isPresent }) => isPresent && [entity.id, lasting(entity.id)].includes(one))
  const described = (one: string): string => `${one} (${runs(one) ? 'runs' : 'gone'})`
  if (ids.length > 1)
    return fail(
      'ambiguous',
      `several watchers have the name ${quoteText(given)}; use ${ids.map(described).join(' or ')}`,
    )
  if (!adds) return ok(found)
  if (found.length > 0) return ok(found.slice(0, 1))
  return id === undefined
    ? fail('not_found', `no watcher has the name ${quoteText(given)}; \`rollcall info\` shows those of a service`)
    : ok([{ item: id }])
}

/** The rules of one service, as a team or an admin changes them. */
class Editor {
  readonly #rules: readonly Rule[]
  readonly #target: Target
  readonly #isAdmin: boolean

  constructor(rules: readonly Rule[], target: Target, isAdmin: boolean) {
    this.#rules = rules
    this.#target = target
    this.#isAdmin = isAdmin
  }

  /** A rule that is on already is written again, so that a concurrent change which turns it off does not win. */
  draft(kind: Rule['kind'], { item, note = '' }: Item, values: readonly string[] = []): RuleDraft {
    const { team, service } = this.#target
    return { kind, team, service, isOfAdmin: this.#isAdmin, item, isOn: true, note, values }
  }

  /** The limit comes first, so that a node which catches up is never more open than before. */
  add(list: ListKind, items: readonly Item[]): Drafts {
    const ofAdmin = limitIn(this.#rules, list, true)
    // An allow of the policy file that is set again stays one of the file.
    const valuesOf = ({ item }: Item): readonly string[] =>
      this.#on(list).find((rule) => rule.item === item && rule.isOfAdmin === this.#isAdmin)?.values ?? []
    const drafts = items.map((item) => this.draft(list, item, valuesOf(item)))
    if (this.#isAdmin) return ok([this.draft('limit', { item: list }, this.#keptOfTeam(list)), ...drafts])
    const widens = items.some(({ item }) => ofAdmin?.values.includes(item) === false)
    return widens ? this.#ofAdmin() : ok([this.draft('limit', { item: list }), ...drafts])
  }

  remove(kind: ListKind | 'disable', items: readonly Item[]): Drafts {
    const named = this.#on(kind).filter((rule) => items.some(({ item }) => item === rule.item))
    if (!this.#isAdmin && named.some(({ isOfAdmin }) => isOfAdmin)) return this.#ofAdmin()
    if (kind === 'disable' || named.length === 0) return ok(named.map(turnedOff))
    const kept = this.#keptOfTeam(kind).filter((value) => !named.some(({ item }) => item === value))
    const limit = this.#isAdmin ? this.draft('limit', { item: kind }, kept) : limitIn(this.#rules, kind, false)
    return ok([...(limit ? [limit] : []), ...named.map(turnedOff)])
  }

  open(list: ListKind): Drafts {
    const limits = this.#on('limit').filter(({ item }) => item === list)
    if (!this.#isAdmin && limits.some(({ isOfAdmin }) => isOfAdmin)) return this.#ofAdmin()
    return ok([...limits, ...this.#on(list)].map(turnedOff))
  }

  /** Returns the items of the team that go on counting under the limit of an admin. */
  #keptOfTeam(list: ListKind): readonly string[] {
    const ofAdmin = limitIn(this.#rules, list, true)
    return ofAdmin?.values ?? this.#on(list).flatMap(({ isOfAdmin, item }) => (isOfAdmin ? [] : item))
  }

  #on(kind: Rule['kind']): readonly Rule[] {
    return this.#rules.filter((rule) => rule.kind === kind && rule.isOn)
  }

  #ofAdmin(): Failure {
    const title = titleOfTarget({ ...this.#target, tools: '' })
    return fail('forbidden', `an admin has set this rule of ${title}, so only an admin can change or widen it`, {
      scope: 'admin',
    })
  }
}

export const turnedOff = (rule: Rule): RuleDraft => ({ ...rule, isOn: false, values: [], note: '' })
