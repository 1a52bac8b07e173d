import { setsRule, storedKeyOf } from '@rollcall/protocol'
import { DISABLES } from '../workload/rule-workload.ts'
import type { RuleChange } from '../world/control-changes.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Checks that all nodes end with the same rules, and that only a change which has seen a disable ends it. */
class LastingRules implements Checker {
  readonly name = lastingRules.name
  readonly #world: World
  /** Their only copy may have been on a disk that was replaced. */
  readonly #exempt = new Set<RuleChange>()

  constructor(world: World) {
    this.#world = world
  }

  diskReplaced(node: SimNode): void {
    for (const change of this.#world.ruleChanges) if (change.node === node) this.#exempt.add(change)
  }

  settled(): void {
    const { nodes, ruleChanges, tally } = this.#world
    for (const rule of DISABLES) {
      const held = nodes.map(({ runtime }) => runtime?.inside.state.rules.merged(storedKeyOf(rule)))
      if (new Set(held.map((one) => one?.note)).size > 1)
        this.#world.fail(this.name, `the nodes differ in ${rule.tools}: changes ${held.map((one) => one?.note)}`)
      const changes = ruleChanges.filter((change) => change.rule === rule)
      const last = changes.filter((change) => !changes.some(({ seen }) => seen.has(change)))
      const disable = last.find((change) => change.disables && change.isAcknowledged && !this.#exempt.has(change))
      if (disable !== undefined && last.some(({ disables }) => !disables)) tally.action('rule_contested')
      if (disable !== undefined && !(held[0] && setsRule(held[0])))
        this.#world.fail(
          this.name,
          `change ${ruleChanges.indexOf(disable)} has disabled ${rule.tools}, and was undone unseen`,
        )
    }
  }
}

export const lastingRules: CheckerKind = {
  name: 'lasting-rules',
  rule: 'Q2, Q3: all nodes end with the same rules, and no change undoes a disable that it has not seen.',
  make: (world) => new LastingRules(world),
}
