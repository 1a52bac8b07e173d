import { policyOf } from '@rollcall/access'
import type { Registry } from '@rollcall/core'
import type { RuleScope } from '@rollcall/protocol'

/** Calls `listener` after each change of rules that concerns one service. Returns the unsubscribe function. */
export const onRulesOf = (registry: Registry, scope: RuleScope, listener: () => void): (() => void) => {
  let { stamp } = policyOf(registry, scope)
  return registry.rules.subscribe(() => {
    const before = stamp
    stamp = policyOf(registry, scope).stamp
    if (stamp !== before) listener()
  })
}
