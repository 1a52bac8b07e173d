import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

class ClusterMembership implements Checker {
  readonly name = clusterMembership.name
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  second(): void {
    for (const { name, links } of this.#world.outsiders) {
      const host = this.#world.nodes.find(({ id }) => links.includes(id))
      if (host !== undefined)
        this.#world.fail(this.name, `${host.name} accepted ${name}, which is not a member of the cluster`)
    }
  }
}

export const clusterMembership: CheckerKind = {
  name: 'cluster-membership',
  rule: 'C2: only nodes with a certificate of the cluster take part in the mesh.',
  make: (world) => new ClusterMembership(world),
}
