/** The rules of admins, in the form of a policy file (Q8). */
import type { AdminRulesJson } from '@rollcall/answers'
import { compareText, identityOf, type RuleScope, type ServiceRule } from '@rollcall/protocol'
import { ofKind, policyOf } from '../policy.ts'
import { type Snapshot, titleOfScope } from '../snapshot.ts'

/** Returns the services and teams that have a rule which restricts, by title and in that order. */
export const scopesWithRules = ({ rules }: Snapshot, by: 'admins' | 'anybody'): ReadonlyMap<string, RuleScope> => {
  const scopes = new Map<string, RuleScope>()
  for (const rule of rules.all())
    if (
      (rule.kind === 'disable' || rule.kind === 'limit' || rule.kind === 'guard') &&
      (rule.isOfAdmin || by === 'anybody')
    )
      scopes.set(titleOfScope(rule), { team: rule.team, service: rule.service })
  return new Map([...scopes].sort(([one], [other]) => compareText(one, other)))
}

export const inOrder = <R extends ServiceRule>(rules: readonly R[]): readonly R[] =>
  rules.toSorted((one, other) => compareText(identityOf(one), identityOf(other)))

const distinct = <R extends ServiceRule>(rules: readonly R[]): readonly R[] =>
  inOrder([...new Map(rules.map((rule) => [identityOf(rule), rule])).values()])

/** Under the limit of an admin, it also has the team's rules that still count, so that the file says who can really call. */
export const adminRulesOf = (snapshot: Snapshot, scope: RuleScope): AdminRulesJson => {
  const stored = snapshot.rules.of(scope)
  const { allows, watchers } = policyOf(snapshot, scope)
  const guards = distinct(ofKind(stored, 'guard')).map(identityOf)
  const disables = distinct(ofKind(stored, 'disable').filter(({ isOfAdmin }) => isOfAdmin))
  return {
    service: titleOfScope(scope),
    ...(allows?.limit.isOfAdmin && {
      allow: distinct(allows.listed).map(({ caller, tools }) => ({ team: caller, tools })),
    }),
    ...(watchers?.limit.isOfAdmin && {
      watchers: distinct(watchers.listed).map(({ watcher, name }) => ({ id: watcher, name })),
    }),
    ...(guards.length > 0 && { guards }),
    disable: disables.map(({ tools, reason, isOfFile }) => ({ tools, reason, by_command: !isOfFile })),
  }
}
