/** Looks at the rules as they will be once a plan is carried out, and checks the answers that its file asserts (Q10). */

import type { AssertedJson } from '@rollcall/answers'
import {
  ALL_TOOLS,
  adaptedScope,
  type Failure,
  fail,
  foldHandle,
  type Guard,
  type InForce,
  identityOf,
  plainName,
  quoteText,
  type RuleScope,
  type ServiceRule,
} from '@rollcall/protocol'
import { whyUnmatched } from '../change/matches.ts'
import { parseTarget } from '../change/target.ts'
import { decideByPolicy } from '../decide.ts'
import { permittedBecause } from '../explain.ts'
import { policyOf } from '../policy.ts'
import { type Snapshot, serviceIn, titleOfScope } from '../snapshot.ts'
import type { RuleStep } from './service-plan.ts'

/** A name means what it means in `rollcall service allow`. That holds too for a team which does not exist yet. */
export const scopeNamed = (snapshot: Snapshot, title: string): RuleScope => {
  const target = parseTarget(snapshot, title)
  if (target.ok && target.value.tools === ALL_TOOLS) return { team: target.value.team, service: target.value.service }
  const slash = title.indexOf('/')
  const name = title.slice(slash + 1)
  const scope = { team: foldHandle(title.slice(0, Math.max(slash, 0))), service: name === '*' ? '' : plainName(name) }
  // The caller refuses a pattern or a tool here, and must still see it.
  return /[*:/]/.test(name) ? scope : adaptedScope(scope)
}

/** Reads `TEAM/NAME:TOOL`. Without a colon, the tool is empty. */
export const toolNamed = (snapshot: Snapshot, id: string): Guard['guard'] => {
  const [title = '', ...tool] = id.trim().split(':')
  return { ...scopeNamed(snapshot, title), tool: tool.join(':') }
}

const keyOf = (rule: ServiceRule): string => `${rule.kind} ${rule.isOfAdmin} ${identityOf(rule)}`

/**
 * Returns a snapshot in which the steps are done. It lacks the disables that commands have set, because they are for incidents. A
 * file must neither rely on one, nor be refused while one lasts.
 */
export const afterSteps = (snapshot: Snapshot, steps: readonly RuleStep[]): Snapshot => {
  const { rules, catalog, cluster, vitals } = snapshot
  const byScope = Map.groupBy(steps, ({ rule }) => titleOfScope(rule))
  const of = (scope: RuleScope): readonly InForce[] => {
    const lasting = rules
      .of(scope)
      .filter((rule) => 'isOfAdmin' in rule)
      .filter((rule) => rule.kind !== 'disable' || rule.isOfFile)
    const held = new Map<string, InForce>(lasting.map((rule) => [keyOf(rule), rule]))
    for (const { rule, sets } of byScope.get(titleOfScope(scope)) ?? [])
      if (sets) held.set(keyOf(rule), { ...rule, timeMs: Number.POSITIVE_INFINITY })
      else held.delete(keyOf(rule))
    return [...held.values()]
  }
  function* all(): Generator<InForce> {
    const scopes = [...rules.all(), ...steps.map(({ rule }) => rule)].filter((rule) => 'isOfAdmin' in rule)
    for (const scope of new Map(scopes.map((one) => [titleOfScope(one), one])).values()) yield* of(scope)
  }
  const size = rules.size + steps.length
  return {
    catalog,
    cluster,
    vitals,
    rules: { get: () => undefined, of, all, size, version: 0, excessOf: () => undefined },
  }
}

/** Only the rules count. What instances offer changes with each deployment, so no file can promise it. */
export const brokenAssertion = (after: Snapshot, asserted: readonly AssertedJson[]): Failure | undefined => {
  for (const one of asserted) {
    const problem = whyBroken(after, one)
    if (problem !== undefined) return fail('validation_failed', problem, { team: one.team, can: one.can })
  }
  return undefined
}

const whyBroken = (after: Snapshot, { team, target, can }: AssertedJson): string | undefined => {
  const { tool: name, ...scope } = toolNamed(after, target)
  if (scope.team === '' || !/^[^*]+$/.test(scope.service) || name.includes('*'))
    return `invalid target ${quoteText(target)}: expected TEAM/NAME or TEAM/NAME:TOOL, without a pattern`
  const tool = name || undefined
  const policy = policyOf(after, scope)
  const decision = decideByPolicy(policy, [team], undefined, tool)
  if (decision.ok === can) return undefined
  if (decision.ok)
    return `the file says that ${team} cannot call ${target}, but ${permittedBecause(policy, [team], tool).reason}`
  const cause = decision.reason === 'not_allowed' ? `no rule allows it to ${team}` : decision.message
  return `the file says that ${team} can call ${target}, but ${cause}`
}

/** An answer about a mistyped name can hold, and still says nothing about the tool that was meant. */
export const unmatchedAssertions = (snapshot: Snapshot, asserted: readonly AssertedJson[]): readonly string[] =>
  asserted.flatMap(({ team, target, can }) => {
    const { tool, ...scope } = toolNamed(snapshot, target)
    const why = whyUnmatched(snapshot, { ...scope, tools: tool || ALL_TOOLS, found: serviceIn(snapshot, scope) }, false)
    return why ? `the file says that ${team} ${can ? 'can' : 'cannot'} call ${target}, but ${why}` : []
  })
