/** Merges a change that was made under the previous cluster key into the rules of a handover (C10c). */
import { decodeRule, isBookkeeping, type MemberSigner, STRICTER, type StoredRule, signRule } from '@rollcall/protocol'
import { Rules } from './rules.ts'

/** A rule that is off equals none. */
export const effectOf = (rule: StoredRule | undefined): string =>
  rule?.isOn ? JSON.stringify([rule.values.toSorted(), rule.kind === 'logout' && rule.timeMs]) : ''

/**
 * Signs the change again, as one that did not see that of the handover. Only the stricter part of the two then counts (Q2).
 * Returns false if it would restrict nothing.
 */
export const restrictBy = (rules: Rules, change: StoredRule, signer: MemberSigner): boolean => {
  const [before, { ids }] = [rules.merged(change), rules.predecessors(change)]
  const again = decodeRule(signRule(signer, change, isBookkeeping(change) ? ids : []))
  if (!again.ok || (before === undefined && STRICTER[change.kind] === 'off')) return false
  const trial = new Rules()
  for (const one of [...ids.flatMap((id) => rules.change(id) ?? []), again.value]) trial.add(one)
  if (effectOf(trial.merged(change)) === effectOf(before)) return false
  rules.add(again.value)
  return true
}
