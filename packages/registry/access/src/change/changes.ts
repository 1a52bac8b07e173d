/** Turns what a team or an admin asks for into changes of rules, and refuses what they may not change (Q6). */
import { adminOrTeamDenial, allows, isOperator, type Principal } from '@rollcall/core'
import {
  ALL_CALLERS,
  ALL_TOOLS,
  type Allow,
  type AllowedWatcher,
  type Disable,
  endRule,
  type Failure,
  fail,
  foldHandle,
  foldText,
  type InForce,
  identityOf,
  type Limit,
  type Listed,
  ok,
  parseEntityId,
  quoteText,
  type Result,
  type RuleAction,
  type RuleDraft,
  setRule,
} from '@rollcall/protocol'
import { limitIn, ofKind } from '../policy.ts'
import { type Snapshot, titleOfScope } from '../snapshot.ts'
import { isKnownAs, lastingIdOf, nameOfWatcher } from '../watchers.ts'
import { whyMisfit } from './matches.ts'
import type { Target } from './target.ts'

export interface Asked {
  readonly action: RuleAction
  readonly target: Target
  /** Of teams or watchers. */
  readonly names: readonly string[]
  readonly reason: string
}

type Drafts = Result<readonly RuleDraft[]>
/** Whose rule it is, and for which service. */
type Owner = Pick<Limit, 'team' | 'service' | 'isOfAdmin'>

const LOCAL_TOKEN = fail(
  'forbidden',
  'a token of a single node changes no rule, because rules hold for all nodes; `rollcall token mint --cluster --scope admin` creates one that does',
)

/** @param team undefined for what only an admin may change. */
export const changerDenial = ({ cluster }: Snapshot, caller: Principal, team?: string): Failure | undefined => {
  if (caller.isLocal) return LOCAL_TOKEN
  if (isOperator(caller)) return undefined
  const id = cluster.teams.list().find(({ name }) => name === team)?.id
  return adminOrTeamDenial(caller, team ? { id, title: `the team ${team}`, hasTokens: true } : undefined)
}

/** The kind of rule that each action changes. */
const KINDS = {
  disable: 'disable',
  enable: 'disable',
  allow: 'allow',
  disallow: 'allow',
  open: 'allow',
  add_watchers: 'watcher',
  remove_watchers: 'watcher',
  any_watcher: 'watcher',
} as const satisfies Record<RuleAction, string>

export const addsRule = (action: RuleAction): boolean => ['disable', 'allow', 'add_watchers'].includes(action)

export const draftsFor = (snapshot: Snapshot, caller: Principal, asked: Asked): Drafts => {
  const { action, target, names, reason } = asked
  const denial = changerDenial(snapshot, caller, target.team)
  if (denial !== undefined) return denial
  const problem = problemIn(snapshot, asked)
  if (problem !== undefined) return fail('validation_failed', problem)
  const kind = KINDS[action]
  const owner = { team: target.team, service: target.service, isOfAdmin: allows(caller, 'admin') }
  const editor = new Editor(snapshot.rules.of(target), owner)
  if (kind === 'disable') {
    const rule: Disable = { kind, ...owner, tools: target.tools, reason, isOfFile: false }
    // A rule that is on already is written again, so that a concurrent change which turns it off does not win.
    return action === 'disable' ? ok([setRule(rule)]) : editor.remove(kind, [rule])
  }
  if (names.length === 0) return editor.open(kind)
  const listed: Listed[] = []
  for (const name of new Set(names)) {
    const found = (kind === 'allow' ? teamNamed : watcherNamed)(snapshot, asked, owner, name)
    if (!found.ok) return found
    listed.push(...found.value)
  }
  return addsRule(action) ? editor.add(kind, listed) : editor.remove(kind, listed)
}

/** Returns the names of a removal that have no rule. Call it before the change. */
export const namesWithoutRule = (snapshot: Snapshot, caller: Principal, asked: Asked): readonly string[] =>
  addsRule(asked.action)
    ? []
    : asked.names.filter((name) => {
        const drafts = draftsFor(snapshot, caller, { ...asked, names: [name] })
        return drafts.ok && drafts.value.length === 0
      })

const problemIn = (snapshot: Snapshot, { action, target, names }: Asked): string | undefined => {
  const kind = KINDS[action]
  const takesNames = kind !== 'disable' && action !== 'open' && action !== 'any_watcher'
  if (takesNames !== names.length > 0) return `${action} takes ${takesNames ? 'at least one name' : 'no names'}`
  const whole = titleOfScope(target)
  if (target.service === '' && kind !== 'disable') return `${whole} can only be disabled or enabled; name one service`
  // A stored rule that cannot work can still be taken back.
  const misfit = addsRule(action) ? whyMisfit(snapshot, kind, target) : undefined
  const isForWhole = kind === 'watcher' || action === 'open'
  return (
    misfit ?? (isForWhole && target.tools !== ALL_TOOLS ? `this holds for a whole service; name ${whole}` : undefined)
  )
}

const teamNamed = (
  { cluster }: Snapshot,
  { action, target }: Asked,
  owner: Owner,
  given: string,
): Result<readonly Allow[]> => {
  const caller = foldHandle(given)
  if (action === 'allow' && caller !== ALL_CALLERS && !cluster.teams.list().some(({ name }) => name === caller))
    return fail(
      'not_found',
      `no team has the name ${quoteText(given)}; expected a name from \`rollcall team list\`, or the word "callers" for everybody who may call`,
    )
  return ok([{ kind: 'allow', ...owner, caller, tools: target.tools, isOfFile: false }])
}

/**
 * Anybody can give a watcher any name, so the rule keeps an id. A name stands for the lasting id. An id is kept as it is
 * given, so that setting a stored rule again does not widen it.
 */
const watcherNamed = (
  snapshot: Snapshot,
  { action, target }: Asked,
  owner: Owner,
  given: string,
): Result<readonly AllowedWatcher[]> => {
  const id = parseEntityId(given)
  const ruleFor = (watcher: string, name: string): AllowedWatcher => ({ kind: 'watcher', ...owner, watcher, name })
  const hasName = ({ name }: { readonly name: string }): boolean => foldText(name) === foldText(given)
  if (action === 'add_watchers') {
    if (id !== undefined) return ok([ruleFor(id, nameOfWatcher(snapshot, id))])
    const named = snapshot.catalog.watchers().filter(hasName)
    const found = named.map(({ entity, name }) => ruleFor(lastingIdOf(snapshot, entity.id), name))
    if (found.length > 0) return ambiguity(snapshot, given, found.map(identityOf)) ?? ok(found.slice(0, 1))
    return fail('not_found', `no watcher has the name ${quoteText(given)}; \`rollcall info\` shows those of a service`)
  }
  const held = ofKind(snapshot.rules.of(target), 'watcher')
  const exact = held.filter(({ watcher }) => watcher === id)
  if (exact.length > 0) return ok(exact)
  // A removal finds the watcher under either id.
  const lasting = id && lastingIdOf(snapshot, id)
  const found = held.filter((rule) => hasName(rule) || lastingIdOf(snapshot, rule.watcher) === lasting)
  const ids = found.map(({ watcher }) => lastingIdOf(snapshot, watcher))
  return ambiguity(snapshot, given, ids) ?? ok(found)
}

const ambiguity = (snapshot: Snapshot, given: string, ids: readonly string[]): Failure | undefined => {
  const distinct = [...new Set(ids)]
  if (distinct.length <= 1) return undefined
  const present = snapshot.catalog.watchers().filter(({ isPresent }) => isPresent)
  const runs = (id: string): boolean => present.some(({ entity }) => isKnownAs(snapshot, entity.id, id))
  const choices = distinct.map((id) => `${id} (${runs(id) ? 'runs' : 'gone'})`)
  return fail('ambiguous', `several watchers have the name ${quoteText(given)}; use ${choices.join(' or ')}`)
}

/** The rules of one service, as a team or an admin changes them. */
class Editor {
  readonly #rules: readonly InForce[]
  readonly #owner: Owner

  constructor(rules: readonly InForce[], owner: Owner) {
    this.#rules = rules
    this.#owner = owner
  }

  /** The limit comes first, so that a node which catches up is never more open than before. */
  add(list: Listed['kind'], listed: readonly Listed[]): Drafts {
    const { isOfAdmin } = this.#owner
    const kept = limitIn(this.#rules, list, true)?.keptOfTeam
    if (!isOfAdmin && listed.some((rule) => kept?.includes(identityOf(rule)) === false)) return this.#ofAdmin()
    // An allow of the policy file that is set again stays one of the file.
    const own = ofKind(this.#rules, list).filter((rule) => rule.kind === 'allow' && rule.isOfAdmin === isOfAdmin)
    const rules = listed.map((rule) => own.find((held) => identityOf(held) === identityOf(rule)) ?? rule)
    return ok([this.#limit(list, isOfAdmin ? this.#keptOfTeam(list) : []), ...rules].map(setRule))
  }

  remove(kind: Listed['kind'] | 'disable', rules: readonly (Listed | Disable)[]): Drafts {
    const { isOfAdmin } = this.#owner
    const identities = new Set(rules.map(identityOf))
    const named = ofKind(this.#rules, kind).filter((rule) => identities.has(identityOf(rule)))
    if (!isOfAdmin && named.some((rule) => rule.isOfAdmin)) return this.#ofAdmin()
    if (kind === 'disable' || named.length === 0) return ok(named.map(endRule))
    const kept = this.#keptOfTeam(kind).filter((identity) => !identities.has(identity))
    const limit = isOfAdmin ? this.#limit(kind, kept) : limitIn(this.#rules, kind, false)
    return ok([...(limit ? [setRule(limit)] : []), ...named.map(endRule)])
  }

  open(list: Listed['kind']): Drafts {
    const limits = ofKind(this.#rules, 'limit').filter((rule) => rule.list === list)
    if (!this.#owner.isOfAdmin && limits.some(({ isOfAdmin }) => isOfAdmin)) return this.#ofAdmin()
    return ok([...limits, ...ofKind(this.#rules, list)].map(endRule))
  }

  #limit(list: Listed['kind'], keptOfTeam: readonly string[]): Limit {
    return { kind: 'limit', ...this.#owner, list, keptOfTeam }
  }

  /** Returns the rules of the team that go on counting under the limit of an admin. */
  #keptOfTeam(list: Listed['kind']): readonly string[] {
    const ofTeam = ofKind(this.#rules, list).filter(({ isOfAdmin }) => !isOfAdmin)
    return limitIn(this.#rules, list, true)?.keptOfTeam ?? ofTeam.map(identityOf)
  }

  #ofAdmin(): Failure {
    const message = `an admin has set this rule of ${titleOfScope(this.#owner)}, so only an admin can change or widen it`
    return fail('forbidden', message, { scope: 'admin' })
  }
}
