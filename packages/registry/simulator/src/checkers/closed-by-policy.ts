import type { EffectivePolicy } from '@rollcall/core'
import type { PolicySettings } from '@rollcall/protocol'
import type { PolicyApplication } from '../world/control-changes.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Returns what a node permits although this policy does not. It uses none of the code that merges policies. */
const excessOver = ({ access, registration, log }: PolicySettings, enforced: EffectivePolicy): string | undefined => {
  const isWithin = enforced.readLimits.some(({ openNetworks }) =>
    openNetworks.every((one) => access.openNetworks.includes(one)),
  )
  if (access.read === 'token' && !isWithin) return 'reads without a token'
  if (registration.policy === 'token' && !enforced.registration.needsToken) return 'registrations without a token'
  if (log.calls && !enforced.log.calls) return 'calls without a log'
  const grant = enforced.login.grants.find(
    ({ claims }) => !access.grants.some((one) => one.claims.groups === claims.groups),
  )
  return grant && `logins of ${grant.claims.groups}`
}

class ClosedByPolicy implements Checker {
  readonly name = closedByPolicy.name
  readonly #world: World
  /** Their only copy may have been on a disk that was replaced. */
  readonly #exempt = new Set<PolicyApplication>()

  constructor(world: World) {
    this.#world = world
  }

  diskReplaced(node: SimNode): void {
    for (const one of this.#world.policies) if (one.node === node) this.#exempt.add(one)
  }

  /** A node publishes its status after each decision. */
  published(node: SimNode, topic: string): void {
    if (topic === 'rollcall/status/1') this.#check(node)
  }

  started(node: SimNode): void {
    this.#check(node)
  }

  settled(): void {
    const { nodes, policies, tally } = this.#world
    const enforced = nodes.map(({ runtime }) => runtime?.registry.cluster.policy.current)
    if (new Set(enforced.map((one) => JSON.stringify(one))).size > 1)
      this.#world.fail(this.name, 'the nodes end with different policies')
    if ((enforced[0]?.applied.length ?? 0) > 1) tally.action('policy_contested')
    for (const node of nodes) {
      const held = this.#check(node)
      const lost = policies.find((one) => one.isAcknowledged && !this.#exempt.has(one) && !held.includes(one))
      if (lost !== undefined) this.#world.fail(this.name, `${node.name} lacks the policy ${lost.id}`)
    }
  }

  /** Returns the policies that the node holds. */
  #check({ name, runtime }: SimNode): readonly PolicyApplication[] {
    if (runtime === undefined) return []
    const held = this.#world.policies.filter(({ id }) => runtime.inside.state.decisions.has(id))
    const replaced = new Set(held.flatMap(({ replaces }) => replaces))
    for (const { id, settings } of held.filter((one) => !replaced.has(one.id))) {
      const excess = excessOver(settings, runtime.registry.cluster.policy.current)
      if (excess !== undefined) this.#world.fail(this.name, `${name} permits ${excess}, against the policy ${id}`)
    }
    return held
  }
}

export const closedByPolicy: CheckerKind = {
  name: 'closed-by-policy',
  rule: 'P7: no node is more open than the policies that it holds and that nothing has replaced, and all agree in the end.',
  make: (world) => new ClosedByPolicy(world),
}
