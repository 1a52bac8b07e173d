/**
 * The one place that decides whether a caller may do something at an instance (R2, R8, Q4). Calls, the relay, lists, search and
 * `rollcall can` all ask here, so they cannot disagree. A request passes only if the token, the rules and the owner's offer all let it.
 */
import { allows, type EntityView, type Principal, scopeDenial } from '@rollcall/core'
import {
  ALL_CALLERS,
  type Callable,
  exposedPathOf,
  matchesPattern,
  mayCall,
  selectedIn,
  spelling,
} from '@rollcall/protocol'
import { definitionsOf, fingerprintAt, fingerprintsOf } from './definitions.ts'
import { methodRefusal, NOT_CALLABLE, offerRefusal } from './offer.ts'
import { Permit } from './permit.ts'
import { type Policy, policyAt } from './policy.ts'
import type { Refusal } from './refusal.ts'
import * as words from './refusal-words.ts'
import { type Snapshot, teamsOf } from './snapshot.ts'
import { isOfOtherWatcher } from './watchers.ts'

export type Request =
  /** Any use of the service, such as a greeting or the list of its tools. */
  | { readonly kind: 'use' }
  | { readonly kind: 'tool'; readonly name: string }
  /** An MCP method beyond tools, such as `resources/read`. */
  | { readonly kind: 'method'; readonly name: string }
  /** A request through the relay, whose content no node reads. */
  | { readonly kind: 'relay' }
  /** The question of a node to a guard. No entrance makes this request of a caller's message. */
  | { readonly kind: 'guard'; readonly name: string }

export type Decision = Permit | Refusal

export const USE: Request = { kind: 'use' }
export const RELAY: Request = { kind: 'relay' }

/** @param tool undefined asks for the use of the service at all. */
export const toolOrUse = (tool: string | undefined): Request =>
  tool === undefined ? USE : { kind: 'tool', name: tool }

/** The permit of a caller whom neither a rule nor a selection limits. */
export const UNLIMITED: Permit = new Permit({})

export const decide = (snapshot: Snapshot, caller: Principal, instance: EntityView, request: Request): Decision => {
  if (request.kind === 'relay') return decideRelay(snapshot, caller, instance)
  const callable = offerAt(snapshot, instance)
  if (callable === undefined) return NOT_CALLABLE
  if (request.kind === 'guard') return decideQuestion(snapshot, caller, instance, callable, request.name)
  const tool = request.kind === 'tool' ? request.name : undefined
  const decision = scopeRefusal(caller) ?? decideByRules(snapshot, caller, instance, tool)
  if (!decision.ok) return decision
  const teams = callable.allow.includes(ALL_CALLERS) ? [] : teamsOf(snapshot, caller)
  const ofMethod = request.kind === 'method' ? methodRefusal(callable, decision, request.name) : undefined
  return offerRefusal(callable, tool, teams) ?? ofMethod ?? decision
}

/** An offer counts only under a managed team. */
export const offerAt = ({ cluster }: Snapshot, { record }: EntityView): Callable | undefined =>
  cluster.teams.get(record.developerId) && record.profile.callable

export const isOffered = (snapshot: Snapshot, instance: EntityView): boolean =>
  offerAt(snapshot, instance) !== undefined

/** Entrances ask this before they look up a name, so that a stranger learns nothing. */
export const scopeRefusal = (caller: Principal): Refusal | undefined =>
  allows(caller, 'call')
    ? undefined
    : {
        ...scopeDenial(caller, 'call', 'every call of a tool needs one'),
        reason: 'missing_scope',
        remedy: 'Use a token or a login with the scope call.',
      }

/** Returns true for the refusal of an instance that takes no such request of anybody. It must not hide why the others refuse. */
export const isOfBystander = (decision: Decision): boolean =>
  decision === NOT_CALLABLE || decision === words.NOT_EXPOSED || (!decision.ok && decision.reason === 'other_watcher')

/** Takes the decisions of the instances of one service. One that permits is enough. Returns undefined if there are none. */
export const decisionAmong = (decisions: readonly Decision[]): Decision | undefined =>
  decisions.find((one) => one.ok) ?? decisions.find((one) => !isOfBystander(one)) ?? decisions[0]

/** Equal for callers who get the same decisions. */
export const rightsOf = (caller: Principal): string =>
  `${allows(caller, 'call')} ${caller.teams} ${caller.tools && JSON.stringify(caller.tools)}`

const isAgent = ({ record }: EntityView): boolean => record.profile.callable?.agent === true

/** Leaves out the scopes of the token and the offer. Lists ask this, because they also show what was never made callable. */
export const decideByRules = (
  snapshot: Snapshot,
  caller: Principal,
  instance: EntityView,
  tool: string | undefined,
): Decision => {
  if (snapshot.rules.size === 0 && caller.tools === undefined) return UNLIMITED
  const policy = policyAt(snapshot, instance)
  if (policy.isEmpty && caller.tools === undefined) return UNLIMITED
  const teams = policy.allows === undefined ? [] : teamsOf(snapshot, caller)
  const permit = permitUnder(policy, teams, caller.tools && selectedIn(caller.tools, policy.scope))
  if (!permit.ok) return permit
  // A2A cannot restrict a message to one skill.
  if (isAgent(instance) && !permit.isWhole) return notWhole(policy, teams)
  const stopped = stopAt(snapshot, policy, instance)
  if (stopped !== undefined) return stopped
  // At the own address, a skill can have another name, which only its watcher knows.
  if (tool === undefined || (isAgent(instance) && !fingerprintsOf(instance).has(tool))) return permit
  const refused = toolRefusal(policy, permit, tool, () => fingerprintAt(snapshot, instance, tool))
  return (
    refused ?? (policy.guards.length > 0 && isRespelled(instance, tool) ? words.respelled(policy.guards[0]) : permit)
  )
}

/** A guard compares names exactly, and a lenient server may run `refund` for `Refund `. */
const isRespelled = (instance: EntityView, tool: string): boolean => {
  const registered = fingerprintsOf(instance)
  return !registered.has(tool) && registered.keys().some((name) => spelling(name) === spelling(tool))
}

/** What the rules say whichever instances run, and whatever waits for approval. @param teams names of the caller's teams. */
export const decideByPolicy = (
  policy: Policy,
  teams: readonly string[],
  selected: readonly string[] | undefined,
  tool: string | undefined,
): Decision => {
  const permit = permitUnder(policy, teams, selected)
  if (!permit.ok) return permit
  if (policy.stop !== undefined) return words.disabled(policy.stop, 'service')
  const refused = tool === undefined ? undefined : toolRefusal(policy, permit, tool, () => undefined)
  return refused === undefined || refused.reason === 'not_approved' ? permit : refused
}

const permitUnder = (policy: Policy, teams: readonly string[], selected: readonly string[] | undefined): Decision =>
  selected?.length === 0 ? words.NOT_SELECTED : (policy.permitFor(teams, selected) ?? words.notAllowed(policy))

/** Takes a caller whose permit is not whole, and says whether that is due to the rules or to its token. */
const notWhole = (policy: Policy, teams: readonly string[]): Refusal =>
  policy.permitFor(teams, undefined)?.isWhole ? words.NOT_SELECTED_WHOLE : words.notAllowed(policy)

const toolRefusal = (
  policy: Policy,
  permit: Permit,
  tool: string,
  fingerprint: () => string | undefined,
): Refusal | undefined => {
  switch (permit.verdict(tool, fingerprint)) {
    case 'passes':
      return undefined
    case 'not_selected':
      return words.NOT_SELECTED
    case 'not_allowed':
      return words.notAllowed(policy)
    case 'not_approved':
      return words.NOT_APPROVED
    case 'disabled':
      return disableOf(policy, tool) ?? guardingOf(policy, tool) ?? words.onlyForNodes(undefined)
  }
}

/** A disable also stops the other spellings of a tool. */
export const covers = (pattern: string, tool: string): boolean => matchesPattern(spelling(pattern), spelling(tool))

const disableOf = ({ disables }: Policy, tool: string): Refusal | undefined => {
  const rule = disables.find(({ tools }) => covers(tools, tool))
  return rule && words.disabled(rule, 'tool')
}

const guardingOf = ({ guarding }: Policy, tool: string): Refusal | undefined => {
  const rule = guarding.find(({ guard }) => covers(guard.tool, tool))
  return rule && words.onlyForNodes(rule)
}

/** Returns the rule that keeps every request from an instance. Any disable stops an agent, whose skills cannot be told apart. */
const stopAt = (snapshot: Snapshot, policy: Policy, instance: EntityView): Refusal | undefined => {
  const stop = policy.stop ?? (isAgent(instance) ? policy.disables[0] : undefined)
  if (stop !== undefined) return words.disabled(stop, 'service')
  if (isAgent(instance) && policy.guarding.length > 0) return words.onlyForNodes(policy.guarding[0])
  return isOfOtherWatcher(snapshot, policy, instance) ? words.otherWatcher(policy, instance) : undefined
}

/** Like `decide` for `USE`, but a greeting and a list are no use if each tool is refused, and there is nothing but tools. */
export const decideAnyUse = (snapshot: Snapshot, caller: Principal, instance: EntityView): Decision => {
  const use = decide(snapshot, caller, instance, USE)
  if (!use.ok || permitsAll(snapshot, use, instance)) return use
  if (decide(snapshot, caller, instance, { kind: 'method', name: 'resources/read' }).ok) return use
  return refusalOfEach(instance, (name) => decide(snapshot, caller, instance, toolOrUse(name))) ?? use
}

/** Tells without reading the tools of an instance that none of them is refused. @param use the decision on `USE`. */
export const permitsAll = (snapshot: Snapshot, use: Decision, instance: EntityView): boolean =>
  use === UNLIMITED && offerAt(snapshot, instance)?.tools === undefined

/** Returns the refusal of the first tool, unless one passes or there are none. */
const refusalOfEach = (instance: EntityView, ask: (tool: string) => Decision | undefined): Refusal | undefined => {
  let first: Refusal | undefined
  for (const name of fingerprintsOf(instance).keys()) {
    const decision = ask(name)
    if (decision?.ok !== false) return undefined
    first ??= decision
  }
  return first
}

/** Returns why the rules let nobody call any tool of an instance. */
export const refusalOfAll = (snapshot: Snapshot, instance: EntityView): Refusal | undefined => {
  if (snapshot.rules.size === 0) return undefined
  const policy = policyAt(snapshot, instance)
  const { approved, disables, guarding } = policy
  const stopped = stopAt(snapshot, policy, instance) ?? closedToAll(policy)
  if (stopped !== undefined || (approved === undefined && disables.length + guarding.length === 0)) return stopped
  const hasOnlyTools = offerAt(snapshot, instance)?.resources !== true
  return refusalOfEach(instance, (tool) => {
    const barred = hasOnlyTools ? (disableOf(policy, tool) ?? guardingOf(policy, tool)) : undefined
    return (
      barred ?? (approved?.has(fingerprintsOf(instance).get(tool) ?? '') === false ? words.NONE_APPROVED : undefined)
    )
  })
}

/** A guard needs no `allow`, and is described as a guard. */
const closedToAll = (policy: Policy): Refusal | undefined => {
  if (policy.allows?.listed.length !== 0) return undefined
  return policy.guarding.length > 0 ? words.onlyForNodes(policy.guarding[0]) : words.noneAllowed(policy)
}

/** Returns why the rules let no request through the relay to an instance. */
export const relayRefusalOfAll = (snapshot: Snapshot, instance: EntityView): Refusal | undefined => {
  if (snapshot.rules.size === 0) return undefined
  const policy = policyAt(snapshot, instance)
  return stopAt(snapshot, policy, instance) ?? closedToAll(policy) ?? unrelayable(policy, instance)
}

/** Nobody can tell which tool a relayed request reaches. So it passes only if the caller may call all of them, unguarded. */
const decideRelay = (snapshot: Snapshot, caller: Principal, instance: EntityView): Decision => {
  if (exposedPathOf(instance.record) === undefined) return words.NOT_EXPOSED
  const hasCallScope = allows(caller, 'call')
  if (!mayCall(instance.record.profile.relayAllow ?? [], { hasCallScope, teams: caller.teams }))
    return words.notRelayed(caller)
  const permit = decideByRules(snapshot, caller, instance, undefined)
  if (permit === UNLIMITED) return permit
  const policy = policyAt(snapshot, instance)
  if (policy.allows !== undefined && !hasCallScope) return words.notRelayed(caller)
  if (!permit.ok) return permit
  if (!permit.isWhole) return notWhole(policy, teamsOf(snapshot, caller))
  return unrelayable(policy, instance) ?? permit
}

/** Returns a rule about single tools or calls, which the relay cannot apply. */
const unrelayable = (policy: Policy, instance: EntityView): Refusal | undefined => {
  const [disable] = policy.disables
  if (disable !== undefined) return words.partlyDisabled(disable)
  if (policy.guards.length > 0) return words.guarded(policy.guards[0])
  if (policy.guarding.length > 0) return words.onlyForNodes(policy.guarding[0])
  const { approved } = policy
  const waits = approved !== undefined && definitionsOf(instance).some(({ fingerprint }) => !approved.has(fingerprint))
  return waits ? words.NOT_APPROVED : undefined
}

/** No model reads a guard, and its callers are those of other services. So neither approval nor `allow` rules apply. */
const decideQuestion = (
  snapshot: Snapshot,
  node: Principal,
  instance: EntityView,
  callable: Callable,
  tool: string,
): Decision => {
  const policy = policyAt(snapshot, instance)
  if (policy.watchers?.limit.isOfAdmin !== true) return words.GUARD_WITHOUT_WATCHERS
  return (
    stopAt(snapshot, policy, instance) ??
    disableOf(policy, tool) ??
    offerRefusal(callable, tool, teamsOf(snapshot, node)) ??
    UNLIMITED
  )
}
