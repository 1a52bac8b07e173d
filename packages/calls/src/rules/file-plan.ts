/** Checks the services of a policy file, and plans the changes of all of them (Q8). */
import type { AdminRulesJson, WantedRulesJson } from '@rollcall/answers'
import { type Deed, inParts, plainName, type Registry } from '@rollcall/core'
import {
  compareText,
  type Failure,
  fail,
  foldHandle,
  handleProblem,
  LIMITS,
  nearestName,
  ok,
  parseEntityId,
  quoteText,
  type Result,
  RULE_LIMITS,
  type RuleScope,
} from '@rollcall/protocol'
import { misfit } from './changes.ts'
import { serviceIn, whyUnmatched } from './matches.ts'
import { ALL_CALLERS, toolsOfRule } from './policy.ts'
import { parseTarget, titleOfTarget } from './target.ts'
import { ServicePlan } from './wanted.ts'

/** By title. */
export const scopesOfAdmins = ({ rules }: Registry): ReadonlyMap<string, RuleScope> => {
  const on = [...rules.all()].filter(
    ({ kind, isOn, isOfAdmin }) => isOn && isOfAdmin && (kind === 'disable' || kind === 'limit'),
  )
  const scopes = on.map(({ team, service }) => [titleOfTarget({ team, service }), { team, service }] as const)
  return new Map(scopes.sort(([one], [other]) => compareText(one, other)))
}

/** A failure about one service has its name as `service` in the details. */
export const planFile = (
  registry: Registry,
  { teams, services, prune = false }: WantedRulesJson,
): Result<readonly ServicePlan[]> => {
  const plans = new Map<string, ServicePlan>()
  for (const wanted of services) {
    const plan = new ServicePlan(registry, scopeNamed(registry, wanted.service), wanted, prune)
    const title = titleOfTarget(plan.scope)
    const problem = plans.has(title) ? `${title} is listed twice` : (problemIn(wanted) ?? misfitIn(registry, plan))
    if (problem !== undefined) return fail('validation_failed', problem, { service: wanted.service })
    plans.set(title, plan)
  }
  const listed = new Set(teams)
  const leftOut = [...scopesOfAdmins(registry)].flatMap(([title, scope]) =>
    listed.has(scope.team) && !plans.has(title) ? new ServicePlan(registry, scope, undefined, prune) : [],
  )
  const all = [...plans.values(), ...leftOut]
  return typoIn(registry, services, leftOut) ?? registry.rules.excessOf(all.flatMap(({ drafts }) => drafts)) ?? ok(all)
}

/** A mistyped name would move the rules of a registered service to one that does not exist, and so open the first. */
const typoIn = (
  registry: Registry,
  services: readonly AdminRulesJson[],
  leftOut: readonly ServicePlan[],
): Failure | undefined => {
  const losing = leftOut.flatMap(({ scope, differences }) =>
    differences.some(({ change }) => change !== 'keep') && serviceIn(registry, scope) ? scope : [],
  )
  for (const { service } of losing.length === 0 ? [] : services) {
    const scope = scopeNamed(registry, service)
    const names = losing.flatMap((one) => (one.team === scope.team ? one.service : []))
    const near = nearestName(scope.service, names)
    if (near === undefined || serviceIn(registry, scope) || registry.rules.of(scope).some(({ isOn }) => isOn)) continue
    const meant = `${scope.team}/${near}`
    return fail(
      'validation_failed',
      `no service has the name ${titleOfTarget(scope)}, and the file leaves out the rules of ${meant}; correct the name, or add an empty [services."${meant}"] if that service should lose its rules`,
      { service },
    )
  }
  return undefined
}

/** A name means what it means in `rollcall service allow`. That of a team which does not exist yet stands for itself. */
const scopeNamed = (registry: Registry, title: string): RuleScope => {
  const [target, slash] = [parseTarget(registry, title), title.indexOf('/')]
  const name = title.slice(slash + 1)
  return target.ok && target.value.tools === ''
    ? target.value
    : { team: foldHandle(title.slice(0, slash)), service: name === '*' ? '' : plainName(name) }
}

const problemIn = ({ service, allow = [], watchers = [], disable }: AdminRulesJson): string | undefined => {
  const [, owner = '', name = ''] = /^([^/]+)\/(.*\S.*)$/s.exec(service) ?? []
  if (handleProblem(foldHandle(owner)) !== undefined || name.length > 2 * LIMITS.nameCharsMax)
    return `invalid service ${quoteText(service)}: expected TEAM/NAME`
  const stranger = allow.find(({ team }) => team !== ALL_CALLERS && handleProblem(team) !== undefined)
  if (stranger !== undefined) return `invalid team ${quoteText(stranger.team)}`
  const tool = [...allow, ...disable].find(({ tools }) => tools === '' || tools.length > LIMITS.toolNameCharsMax)
  if (tool !== undefined) return `invalid tool ${quoteText(tool.tools)}: expected a name, or a pattern such as get_*`
  const watcher = watchers.find(({ id }) => parseEntityId(id) !== id)
  if (watcher !== undefined) return `invalid watcher ${quoteText(watcher.id)}: expected its id`
  const isLong = disable.some(({ reason }) => [...reason].length > RULE_LIMITS.noteCharsMax)
  return isLong ? `the reason of a disable has more than ${RULE_LIMITS.noteCharsMax} characters` : undefined
}

/** Only new rules are checked, so that an exported file is always valid. */
const misfitIn = (registry: Registry, { scope, drafts }: ServicePlan): string | undefined => {
  const found = drafts.length > 0 ? serviceIn(registry, scope) : undefined
  for (const draft of drafts.filter(({ isOn }) => isOn)) {
    const target = { ...scope, found, tools: toolsOfRule(draft) }
    if (scope.service === '' && target.tools !== '')
      return `name a service for a rule about tools: expected ${scope.team}/NAME`
    const failure = misfit(registry, draft.kind === 'disable' ? 'disable' : 'allow', target)
    if (failure !== undefined) return failure.message
  }
  return undefined
}

export const unmatchedIn = (registry: Registry, { scope, drafts }: ServicePlan): readonly string[] => {
  const found = drafts.length > 0 ? serviceIn(registry, scope) : undefined
  const reasons = drafts.flatMap(
    (draft) =>
      (draft.isOn &&
        whyUnmatched(registry, { ...scope, found, tools: toolsOfRule(draft) }, draft.kind === 'disable')) ||
      [],
  )
  return [...new Set(reasons)].map((reason) => (found ? `${titleOfTarget(scope)}: ${reason}` : reason))
}

export const deedsOfPlan = (registry: Registry, { scope, differences }: ServicePlan): readonly Deed[] => {
  const [found, team] = [
    serviceIn(registry, scope),
    registry.cluster.teams.list().find(({ name }) => name === scope.team)?.id,
  ]
  const name = found?.name ?? (team === undefined ? titleOfTarget(scope) : scope.service || '*')
  const texts = differences.flatMap(({ change, text }) =>
    change === 'add' ? `+ ${text}` : change === 'remove' ? `- ${text}` : [],
  )
  return inParts(texts.length > 0 ? texts : ['the file now decides who is listed']).map((detail) => ({
    action: 'apply_rules',
    subject: found?.id ?? titleOfTarget(scope),
    team,
    name,
    detail,
  }))
}
