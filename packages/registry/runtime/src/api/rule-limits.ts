/** Refuses changes that would add more rules than a service, a team or the cluster may have. */
import type { RegistryState } from '@rollcall/core'
import { type Failure, fail, RULE_LIMITS, type RuleDraft, STRICTER } from '@rollcall/protocol'

const full = (who: string, max: number): Failure =>
  fail('registry_full', `${who} would have more than ${max} rules, with those that were taken back`)

export const excessOf = ({ rules }: RegistryState, drafts: readonly RuleDraft[]): Failure | undefined => {
  const { rulesMax, reserve, ofTeamMax, ofServiceMax, accountsMax } = RULE_LIMITS
  // A child has got its place from `ClusterTokens.admit`.
  const added = drafts.filter((draft) => draft.kind !== 'child' && rules.merged(draft) === undefined)
  if (added.length === 0) return undefined
  if (added.some(({ kind }) => kind === 'account'))
    return rules.countOfKind('account') < accountsMax ? undefined : full('the accounts of callers', accountsMax)
  const stops = added.every(({ kind, isOfAdmin }) => isOfAdmin && STRICTER[kind] === 'on')
  if (rules.size + added.length > rulesMax + (stops ? reserve : 0)) return full('the cluster', rulesMax)
  if (stops || added.some(({ kind }) => kind === 'approved')) return undefined
  const counts = new Map<string, number>()
  const countUp = (key: string, held: () => number): number => {
    const count = (counts.get(key) ?? held()) + 1
    counts.set(key, count)
    return count
  }
  for (const draft of added) {
    const title = `${draft.team}/${draft.service}`
    if (countUp(draft.team, () => rules.countOf(draft.team)) > ofTeamMax)
      return full(`the team ${draft.team}`, ofTeamMax)
    if (countUp(title, () => rules.countIn(draft)) > ofServiceMax) return full(`the service ${title}`, ofServiceMax)
  }
  return undefined
}
