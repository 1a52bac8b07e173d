/** Answers `rollcall can`: the decision that a call would get now, with the rule that decides it. */
import { type EntityView, isRouted, type Principal } from '@rollcall/core'
import { ALL_CALLERS, ALL_TOOLS, type Guard, type InForce, matchesPattern, selectedIn } from '@rollcall/protocol'
import { whyUnmatched } from './change/matches.ts'
import type { Target } from './change/target.ts'
import { decide, decideByPolicy, decisionAmong, isOffered, RELAY, scopeRefusal, toolOrUse } from './decide.ts'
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

/** Without a tool, it asks for the use of the service at all: by calls, or by the relay if it is only exposed. */
export const explain = (snapshot: Snapshot, caller: Principal, target: Target): Explanation => {
  const tool = target.tools === ALL_TOOLS ? undefined : target.tools
  const policy = policyOf(snapshot, target)
  const teams = teamsOf(snapshot, caller)
  const instances = currentAmong(target.found ? snapshot.catalog.entities(target.found.id) : [])
  const isOnlyExposed =
    !instances.some((one) => isOffered(snapshot, one)) && instances.some(({ record }) => record.profile.relayAllow)
  const request = isOnlyExposed ? RELAY : toolOrUse(tool)
  const providers = instances.filter((one) => tool === undefined || fingerprintAt(snapshot, one, tool) !== undefined)
  const decision = decisionAmong(providers.map((one) => decide(snapshot, caller, one, request)))
  if (decision?.ok) return { isAllowed: true, ...permittedBecause(policy, teams, tool), guards: policy.guards }
  if (decision !== undefined) return refused(decision)
  // A rule may precede what it is about, and its author wants to know that it will work.
  const byRules =
    scopeRefusal(caller) ?? decideByPolicy(policy, teams, caller.tools && selectedIn(caller.tools, target), tool)
  if (!byRules.ok) return refused(byRules)
  const missing = target.found
    ? (whyUnmatched(snapshot, target, false) ?? 'no instance that runs has it')
    : `no service has the name ${titleOfScope(target)} now`
  return { isAllowed: false, refusal: 'not_found', reason: missing, remedy: 'No rule refuses it.', guards: [] }
}

const refused = ({ reason: refusal, message, remedy, rule }: Refusal): Explanation => ({
  isAllowed: false,
  // The refusal speaks to the caller, and this answer mostly to somebody else.
  reason: refusal === 'not_allowed' ? 'only what a rule allows passes, and none allows this' : message,
  refusal,
  remedy,
  rule,
  guards: [],
})

/** Takes the instances of one service. One that has stopped says nothing about the offer of those that have replaced it. */
export const currentAmong = (instances: readonly EntityView[]): readonly EntityView[] =>
  instances.some(isRouted) ? instances.filter(isRouted) : instances
