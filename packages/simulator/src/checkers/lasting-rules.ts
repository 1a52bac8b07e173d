import type { SimNode } from '../node/sim-node.ts'
import { RULE_KEYS, type RuleChange } from '../workload/rule-workload.ts'
import type { World } from '../world.ts'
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
    for (const key of RULE_KEYS) {
      const held = nodes.map(({ runtime }) => runtime?.registry.rules.get(key))
      if (new Set(held.map((rule) => rule?.note)).size > 1)
        this.#world.fail(this.name, `the nodes differ in ${key.item}: changes ${held.map((rule) => rule?.note)}`)
      const changes = ruleChanges.filter((change) => change.key === key)
      const last = changes.filter((change) => !changes.some(({ seen }) => seen.has(change)))
      const disable = last.find((change) => change.isOn && change.isAcknowledged && !this.#exempt.has(change))
      if (disable !== undefined && last.some(({ isOn }) => !isOn)) tally.action('rule_contested')
      if (disable !== undefined && held[0]?.isOn !== true)
        this.#world.fail(
          this.name,
          `change ${ruleChanges.indexOf(disable)} has disabled ${key.item}, and was undone unseen`,
        )
    }
  }
}

export const lastingRules: CheckerKind = {
  name: 'lasting-rules',
  rule: 'Q2, Q3: all nodes end with the same rules, and no change undoes a disable that it has not seen.',
  make: (world) => new LastingRules(world),
}
