import type { SignedChild } from '@rollcall/protocol'
import type { Family, TokenRevocation } from '../world/control-changes.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

const accepts = ({ runtime }: SimNode, { id, grant }: SignedChild): boolean => {
  const tokens = runtime?.registry.cluster.tokens
  return tokens?.find(grant.sha256) !== undefined && !tokens.isRevoked(id)
}

/** A child outlasts its parent only with a successor that keeps it, and that the revocation knew of. */
const ends = ({ id, known }: TokenRevocation, family: Family, child: SignedChild): boolean => {
  if (id !== family.id) return id === child.id
  return !family.successors.some((one) => known.includes(one.id) && one.keptChildren.includes(child.hash))
}

class EndedChildren implements Checker {
  readonly name = endedChildren.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  settled(): void {
    for (const family of this.#world.families) for (const child of family.children) this.#check(family, child)
  }

  #check(family: Family, child: SignedChild): void {
    const { nodes, tally } = this.#world
    const accepting = nodes.filter((node) => accepts(node, child)).map(({ name }) => name)
    const ending = family.revocations.find((one) => one.isAcknowledged && ends(one, family, child))
    const isUntouched = family.revocations.every(({ id }) => id !== family.id && id !== child.id)
    if (ending !== undefined && !ending.known.includes(child.id)) tally.action('child_contested')
    if (ending !== undefined && accepting.length > 0)
      this.#world.fail(this.name, `${accepting} accepts the child ${child.id}, although ${ending.id} is revoked`)
    else if (accepting.length < nodes.length && (isUntouched || accepting.length > 0))
      this.#world.fail(this.name, `${accepting.length} of ${nodes.length} nodes accept the child ${child.id}`)
  }
}

export const endedChildren: CheckerKind = {
  name: 'ended-children',
  rule: 'P15a, P15c: all nodes end with the same children, and none outlasts a revocation of its parent that did not know of it.',
  make: (world) => new EndedChildren(world),
}
