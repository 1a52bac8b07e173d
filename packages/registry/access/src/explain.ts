/** Answers `rollcall can`: the decision that a call would get now, with the rule that decides it. */
import { type EntityView, isRouted, type Principal } from '@rollcall/core'
import {
  ALL_CALLERS,
  ALL_TOOLS,
  exposedPathOf,
  type Guard,
  type InForce,
  matchesPattern,
  selectedIn,
} from '@rollcall/protocol'
import { whyUnmatched } from './change/matches.ts'
import type { Target } from './change/target.ts'
import {
  type Decision,
  decide,
  decideAnyUse,
  decideByPolicy,
  decisionAmong,
  isOffered,
  RELAY,
  scopeRefusal,
  toolOrUse,
} from './decide.ts'
import { fingerprintAt } from './definitions.ts'
import { type Policy, policyOf } from './policy.ts'
import type { Refusal } from './refusal.ts'
import { type Snapshot, teamsOf, titleOfScope, titleOfTools } from './snapshot.ts'

export interface Explanation {
  readonly isAllowed: boolean
  /** Continues a sentence that ends with "because". */
  readonly reason: string
  /** Of a refusal: its word in the log of calls, or `not_found`. */
  readonly refusal?: Refusal['reason'] | 'not_found'
  readonly remedy?: string
  readonly rule?: Refusal['rule']
  /** They still decide each call that is allowed. */
  readonly guards: readonly InForce<Guard>[]
  /** The instances that allow it. */
  readonly instances: readonly EntityView[]
}

/** Takes a request that the rules let pass. @param teams names of the caller's teams. */
export const permittedBecause = (
  policy: Policy,
  teams: readonly string[],
  tool: string | undefined,
): Pick<Explanation, 'reason' | 'rule'> => {
  const matching = policy.allowsFor(teams).filter(({ tools }) => tool === undefined || matchesPattern(tools, tool))
  const rule = matching.find(({ tools }) => tools === ALL_TOOLS) ?? matching[0]
  if (rule === undefined) return { reason: `no rule limits who may call ${titleOfScope(policy.scope)}` }
  const who = rule.caller === ALL_CALLERS ? 'every caller' : rule.caller
  const by = rule.isOfAdmin ? 'an admin' : 'its team'
  return { reason: `${by} has allowed ${titleOfTools(rule, rule.tools)} to ${who}`, rule }
}

/** Takes the current instances of one service. */
export const isOnlyExposed = (snapshot: Snapshot, instances: readonly EntityView[]): boolean =>
  !instances.some((one) => isOffered(snapshot, one)) &&
  instances.some(({ record }) => exposedPathOf(record) !== undefined)

/**
 * What `rollcall can` and every list of services say about a caller. Without a tool, it asks for the use of the service at all: by
 * calls, or by the relay if it is only exposed. The decision is undefined if no instance has the tool.
 */
export const decideService = (
  snapshot: Snapshot,
  caller: Principal,
  current: readonly EntityView[],
  tool: string | undefined,
): { readonly decision: Decision | undefined; readonly instances: readonly EntityView[] } => {
  const isRelayed = isOnlyExposed(snapshot, current)
  const providers = current.filter((one) => tool === undefined || fingerprintAt(snapshot, one, tool) !== undefined)
  const decisions = providers.map((one) => {
    if (isRelayed) return decide(snapshot, caller, one, RELAY)
    return tool === undefined ? decideAnyUse(snapshot, caller, one) : decide(snapshot, caller, one, toolOrUse(tool))
  })
  return { decision: decisionAmong(decisions), instances: providers.filter((_, at) => decisions[at]?.ok) }
}

export const explain = (snapshot: Snapshot, caller: Principal, target: Target): Explanation => {
  const tool = target.tools === ALL_TOOLS ? undefined : target.tools
  const policy = policyOf(snapshot, target)
  const teams = teamsOf(snapshot, caller)
  const current = currentAmong(target.found ? snapshot.catalog.entities(target.found.id) : [])
  const { decision, instances } = decideService(snapshot, caller, current, tool)
  if (decision?.ok)
    return { isAllowed: true, ...permittedBecause(policy, teams, tool), guards: policy.guards, instances }
  if (decision !== undefined) return refused(decision)
  // A rule may precede what it is about, and its author wants to know that it will work.
  const byRules =
    scopeRefusal(caller) ?? decideByPolicy(policy, teams, caller.tools && selectedIn(caller.tools, target), tool)
  if (!byRules.ok) return refused(byRules)
  const missing = target.found
    ? (whyUnmatched(snapshot, target, false) ?? 'no instance that runs has it')
    : `no service has the name ${titleOfScope(target)} now`
  return {
    isAllowed: false,
    refusal: 'not_found',
    reason: missing,
    remedy: 'No rule refuses it.',
    guards: [],
    instances,
  }
}

/** The message of a refusal speaks to the caller, and an explanation often to somebody else. */
export const refusedBecause = ({ reason, message }: Refusal): string =>
  reason === 'not_allowed' ? 'only what a rule allows passes, and none allows this' : message

const refused = (refusal: Refusal): Explanation => ({
  isAllowed: false,
  reason: refusedBecause(refusal),
  refusal: refusal.reason,
  remedy: refusal.remedy,
  rule: refusal.rule,
  guards: [],
  instances: [],
})

/** Takes the instances of one service. One that has stopped says nothing about the offer of those that have replaced it. */
export const currentAmong = (instances: readonly EntityView[]): readonly EntityView[] =>
  instances.some(isRouted) ? instances.filter(isRouted) : instances
