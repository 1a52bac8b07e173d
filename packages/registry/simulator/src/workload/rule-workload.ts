/** Random changes of a few rules at random nodes, so that both sides of a partition often change the same one. */

import type { RulePlan } from '@rollcall/core'
import { type Disable, endRule, ok, type Result, ruleOf, setRule } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { NO_FAULTS } from '../faults.ts'
import type { PlanOptions } from '../plan.ts'
import { pick, waitMs } from '../random.ts'
import type { RuleChange } from '../world/control-changes.ts'
import { LOST } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'

export const DISABLES: readonly Disable[] = ['delete', 'refund'].map((tools) => ({
  kind: 'disable',
  team: 'payments',
  service: 'ledger',
  isOfAdmin: true,
  tools,
  reason: '',
  isOfFile: false,
}))

/** A history that mostly ends while a node is cut off, so that the last changes have not seen each other. */
export const CONTESTED_RULES: PlanOptions = {
  profile: 'fast',
  nodes: 3,
  agents: 1,
  faultPhaseMs: 40_000,
  hasRules: true,
  faults: { ...NO_FAULTS, isolate: { everyMs: 4_000, lastsMs: 60_000 } },
}

const CONTEXT = { requestId: 'rule', address: '10.0.0.1' }

export class RuleWorkload {
  readonly #world: World
  readonly #random: SeededRandom
  #isFinished = false

  constructor(world: World) {
    this.#world = world
    this.#random = world.random.split('rules')
  }

  begin(): void {
    this.#world.after(waitMs(this.#random, 3 * this.#world.settings.intervalMs), () => void this.#act())
  }

  faultsEnded(): void {
    this.#isFinished = true
  }

  async #act(): Promise<void> {
    if (this.#isFinished) return
    const { nodes, ruleChanges, tally, trace } = this.#world
    const node = pick(this.#random, nodes)
    const rule = pick(this.#random, DISABLES)
    const disables = this.#random.next() < 0.4
    const made: { change?: RuleChange } = {}
    // The note of a change is its number, by which a later one tells what it has seen.
    const plan = (): Result<RulePlan> => {
      const held = (node.runtime?.inside.state.rules.changes() ?? []).map(ruleOf)
      const known = held.flatMap(
        (one) => (one.kind === 'disable' && one.tools === rule.tools && ruleChanges[Number(one.reason)]) || [],
      )
      const seen = new Set(known.flatMap((one) => [one, ...one.seen]))
      made.change = { rule, disables, node, seen, isAcknowledged: false }
      const note = String(ruleChanges.push(made.change) - 1)
      const draft = disables ? setRule(rule) : endRule(rule)
      return ok({ drafts: [{ ...draft, note }], deeds: [{ action: 'disable', subject: rule.tools }] })
    }
    const result = await node.call((registry) => registry.rules.change(plan, CONTEXT))
    const outcome = result === LOST ? 'lost' : result.ok ? 'ok' : result.code
    if (made.change !== undefined) made.change.isAcknowledged = outcome === 'ok'
    tally.action(`rule_${outcome === 'ok' ? 'ok' : 'failed'}`)
    trace.line('op', node.name, `${disables ? 'disable' : 'enable'} ${rule.tools}: ${outcome}`)
    this.begin()
  }
}
