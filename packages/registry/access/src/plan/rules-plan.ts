/** Checks the services of a policy file, and plans the changes of all of them (Q8). */
import type { AdminRulesJson, PolicyDifferenceJson, WantedRulesJson } from '@rollcall/answers'
import { type Deed, inParts } from '@rollcall/core'
import {
  ALL_CALLERS,
  ALL_TOOLS,
  endRule,
  type Failure,
  fail,
  foldHandle,
  type Guard,
  handleProblem,
  identityOf,
  LIMITS,
  nearestName,
  ok,
  parseEntityId,
  quoteText,
  type Result,
  RULE_LIMITS,
  type RuleDraft,
  type RuleScope,
  type ServiceRule,
  setRule,
} from '@rollcall/protocol'
import { toolsOfRule, whyForeign, whyMisfit, whyUnmatched } from '../change/matches.ts'
import type { Target } from '../change/target.ts'
import { policyOf } from '../policy.ts'
import { type Snapshot, serviceIn, titleOfScope } from '../snapshot.ts'
import { scopesWithRules } from './admin-rules.ts'
import { afterSteps, brokenAssertion, scopeNamed, toolNamed } from './outcome.ts'
import { type Batch, ServicePlan, wantedIn } from './service-plan.ts'

/** Each one is a further call before every call. */
const GUARDS_MAX = 4

/** `details.service` or `details.team` names the table of the file that is at fault. */
export const planRules = (snapshot: Snapshot, wanted: WantedRulesJson): Result<readonly ServicePlan[]> => {
  const { teams, services, prune = false } = wanted
  const oversize = oversizeIn(services)
  if (oversize !== undefined) return oversize
  const titles = new Set<string>()
  const written = new Map<ServicePlan, string>()
  for (const json of services) {
    const scope = scopeNamed(snapshot, json.service)
    const guards = (json.guards ?? []).map((id) => toolNamed(snapshot, id))
    const plan = new ServicePlan(snapshot, scope, wantedIn(scope, json, guards), prune)
    const title = titleOfScope(scope)
    const problem = titles.has(title)
      ? `${title} is listed twice`
      : (problemIn(json, guards) ?? misfitIn(snapshot, plan))
    if (problem !== undefined) return invalid(json.service, problem)
    titles.add(title)
    written.set(plan, json.service)
  }
  const listed = new Set(teams)
  const leftOut = [...scopesWithRules(snapshot, 'admins')].flatMap(([title, scope]) =>
    listed.has(scope.team) && !titles.has(title)
      ? new ServicePlan(snapshot, scope, wantedIn(scope, undefined, []), prune)
      : [],
  )
  const all = [...written.keys(), ...leftOut]
  const batches = all.flatMap((plan) => plan.batches)
  const excess = snapshot.rules.excessOf(batches.flatMap(draftsOf))
  if (excess !== undefined) return invalid('', excess.message)
  const after = afterSteps(
    snapshot,
    batches.flatMap(({ steps }) => steps),
  )
  return (
    typoIn(snapshot, written, leftOut) ??
    openGuardIn(after, written) ??
    brokenAssertion(after, wanted.asserted ?? []) ??
    ok(all)
  )
}

/** @param service empty if no single one is at fault. */
const invalid = (service: string, message: string): Failure => fail('validation_failed', message, { service })

/** The command asks this too, because so large a file may not fit into a request. */
export const oversizeIn = (services: readonly AdminRulesJson[]): Failure | undefined => {
  const { ofServiceMax, rulesMax } = RULE_LIMITS
  let total = 0
  for (const { service, allow = [], watchers = [], guards = [], disable } of services) {
    const count = allow.length + watchers.length + guards.length + disable.length
    total += count
    if (count > ofServiceMax)
      return invalid(
        service,
        `${service} has ${count} rules, and the limit is ${ofServiceMax}; a pattern such as get_* counts as one`,
      )
  }
  return total > rulesMax ? invalid('', `the file has ${total} rules, and the limit is ${rulesMax}`) : undefined
}

const problemIn = (
  { service, allow, watchers, disable }: AdminRulesJson,
  guards: readonly Guard['guard'][],
): string | undefined => {
  const [, owner = '', name = ''] = /^([^/]+)\/(.*\S.*)$/s.exec(service) ?? []
  if (handleProblem(foldHandle(owner)) !== undefined || name.length > 2 * LIMITS.nameCharsMax)
    return `invalid service ${quoteText(service)}: expected TEAM/NAME`
  if (name === '*' && (allow ?? watchers) !== undefined)
    return `${service} can only be disabled or guarded; name one service`
  const stranger = allow?.find(({ team }) => team !== ALL_CALLERS && handleProblem(team) !== undefined)
  if (stranger !== undefined) return `invalid team ${quoteText(stranger.team)}`
  const tool = [...(allow ?? []), ...disable].find(
    ({ tools }) => tools === '' || tools.length > LIMITS.toolNameCharsMax,
  )
  if (tool !== undefined) return `invalid tool ${quoteText(tool.tools)}: expected a name, or a pattern such as get_*`
  const watcher = watchers?.find(({ id }) => parseEntityId(id) !== id)
  if (watcher !== undefined) return `invalid watcher ${quoteText(watcher.id)}: expected its id`
  if (guards.length > GUARDS_MAX) return `a service can have at most ${GUARDS_MAX} guards`
  if (!guards.every(isOneTool)) return 'invalid guard: expected the id of one tool, such as security/guard:check'
  const isLong = disable.some(({ reason }) => [...reason].length > RULE_LIMITS.noteCharsMax)
  return isLong ? `the reason of a disable has more than ${RULE_LIMITS.noteCharsMax} characters` : undefined
}

const isOneTool = ({ team, service, tool }: Guard['guard']): boolean =>
  handleProblem(team) === undefined &&
  /^[^/*:]+$/.test(service) &&
  service.length <= 2 * LIMITS.nameCharsMax &&
  /^[^*]+$/.test(tool) &&
  tool.length <= LIMITS.toolNameCharsMax

/** A stored rule that does not fit its service stays valid, so that an export is. A pattern that cannot work never is. */
const misfitIn = (snapshot: Snapshot, { scope, batches, wanted }: ServicePlan): string | undefined => {
  const found = serviceIn(snapshot, scope)
  const targetOf = (rule: ServiceRule): Target => ({ ...scope, found, tools: toolsOfRule(rule) })
  const added = batches.flatMap(({ steps }) => steps).filter(({ sets }) => sets)
  const problems = [
    ...added.map(({ rule }) => whyMisfit(snapshot, rule.kind, targetOf(rule))),
    ...[...(wanted.allow ?? []), ...wanted.disables].map((rule) => whyForeign(snapshot, targetOf(rule))),
  ]
  return problems.find(Boolean)
}

/** A mistyped name would move the rules of a registered service to one that does not exist, and so open the first. */
const typoIn = (
  snapshot: Snapshot,
  written: ReadonlyMap<ServicePlan, string>,
  leftOut: readonly ServicePlan[],
): Failure | undefined => {
  const losesRules = ({ batches }: ServicePlan): boolean =>
    batches.some(({ differences }) => differences.some(({ change }) => change !== 'keep'))
  // A service can have several tables, of which only one has the typo. An empty table gives up its rules on purpose.
  const losesSome = ({ batches, wanted: { allow, watcher, disables, guards } }: ServicePlan): boolean =>
    (allow ?? watcher ?? disables[0] ?? guards[0]) !== undefined && batches.some(({ lifts }) => lifts)
  const losers = [...leftOut.filter(losesRules), ...written.keys().filter(losesSome)]
  const losing = Map.groupBy(
    losers.filter(({ scope }) => serviceIn(snapshot, scope) !== undefined),
    ({ scope }) => scope.team,
  )
  for (const [{ scope }, service] of written) {
    const ofTeam = losing.get(scope.team)
    if (ofTeam === undefined || snapshot.rules.of(scope).length > 0 || serviceIn(snapshot, scope)) continue
    const near = nearestName(
      scope.service,
      ofTeam.map((plan) => plan.scope.service),
    )
    if (near === undefined) continue
    const meant = `${scope.team}/${near}`
    const isListed = ofTeam.some((plan) => plan.scope.service === near && written.has(plan))
    const remedy = isListed
      ? 'or first apply a file that only removes those rules, with --prune'
      : `or add an empty [services."${meant}"] if that service should lose its rules`
    return invalid(
      service,
      `no service has the name ${titleOfScope(scope)}, and the file leaves out ${isListed ? 'some' : 'the'} rules of ${meant}; correct the name, ${remedy}`,
    )
  }
  return undefined
}

const openGuardIn = (after: Snapshot, written: ReadonlyMap<ServicePlan, string>): Failure | undefined => {
  for (const [{ wanted }, service] of written) {
    const open = wanted.guards.find(({ guard }) => policyOf(after, guard).watchers?.limit.isOfAdmin !== true)
    if (open === undefined) continue
    const title = titleOfScope(open.guard)
    return invalid(
      service,
      `the guard ${identityOf(open)} needs a list of watchers in [services."${title}"], or any member of its team could start a copy that allows everything; to learn their ids, let an admin run \`rollcall service watchers ${title} NAME\`, and then \`rollcall cluster export\``,
    )
  }
  return undefined
}

/** Names the rules of the file that match nothing, whether or not they are stored already. */
export const unmatchedIn = (snapshot: Snapshot, plan: ServicePlan): readonly string[] => {
  const about = (scope: RuleScope, tools: readonly string[], isDisable: boolean): readonly string[] => {
    const found = tools.length > 0 ? serviceIn(snapshot, scope) : undefined
    const reasons = [...new Set(tools)].flatMap(
      (one) => whyUnmatched(snapshot, { ...scope, found, tools: one }, isDisable) ?? [],
    )
    return reasons.map((reason) => (found ? `${titleOfScope(scope)}: ${reason}` : reason))
  }
  const { allow, watcher, disables, guards } = plan.wanted
  const isLimited = (allow ?? watcher ?? guards[0]) !== undefined
  const all = [
    ...about(plan.scope, [...(isLimited ? [ALL_TOOLS] : []), ...(allow ?? []).map(toolsOfRule)], false),
    ...about(plan.scope, disables.map(toolsOfRule), true),
    ...guards.flatMap(({ guard }) =>
      about(guard, [guard.tool], false).map(
        (reason) => `${titleOfScope(plan.scope)} takes no calls without its guard: ${reason}`,
      ),
    ),
  ]
  return [...new Set(all)]
}

const PHASES: readonly Batch['phase'][] = ['first', 'service', 'last']

/** Returns the batches that change something, in the order in which they must be stored. */
export const dueBatches = (plans: readonly ServicePlan[], mayWiden: boolean): readonly Batch[] => {
  const due = plans
    .flatMap(({ batches }) => batches)
    .filter((batch) => batch.steps.length > 0 && (mayWiden || !batch.widens))
  return PHASES.flatMap((phase) => due.filter((batch) => batch.phase === phase))
}

export const draftsOf = ({ steps }: Batch): readonly RuleDraft[] =>
  steps.map(({ rule, sets }) => (sets ? setRule(rule) : endRule(rule)))

export const differencesOf = ({ scope, differences }: Batch): readonly PolicyDifferenceJson[] =>
  differences.map((one) => ({ ...one, text: `${titleOfScope(scope)}: ${one.text}` }))

export const deedsOf = (snapshot: Snapshot, { scope, differences }: Batch): readonly Deed[] => {
  const found = serviceIn(snapshot, scope)
  const team = snapshot.cluster.teams.list().find(({ name }) => name === scope.team)?.id
  const name = found?.name ?? (team === undefined ? titleOfScope(scope) : scope.service || '*')
  const texts = differences.flatMap(({ change, text }) =>
    change === 'add' ? `+ ${text}` : change === 'remove' ? `- ${text}` : [],
  )
  return inParts(texts.length > 0 ? texts : ['the file now decides who is listed']).map((detail) => ({
    action: 'apply_rules',
    subject: found?.id ?? titleOfScope(scope),
    team,
    name,
    detail,
  }))
}
