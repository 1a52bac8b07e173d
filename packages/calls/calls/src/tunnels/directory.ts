import type { EntityId, NodeId } from '@rollcall/protocol'

/** The tunnels of one node, each with the wall time at which it opened. */
export type TunnelTimes = ReadonlyMap<EntityId, number>

/** Knows at which node the tunnel of each agent ends. It holds only what connected nodes report (R6). */
export class Directory {
  readonly #byNode = new Map<NodeId, TunnelTimes>()

  /** The node keeps `tunnels` current. */
  add(node: NodeId, tunnels: TunnelTimes): void {
    this.#byNode.set(node, tunnels)
  }

  remove(node: NodeId): void {
    this.#byNode.delete(node)
  }

  /** Of two tunnels, the agent has left the older one, even if its node has not noticed yet. */
  nodeOf(id: EntityId): NodeId | undefined {
    let newest: NodeId | undefined
    let newestMs = 0
    for (const [node, tunnels] of this.#byNode) {
      const openedMs = tunnels.get(id) ?? 0
      if (openedMs > newestMs) [newest, newestMs] = [node, openedMs]
    }
    return newest
  }
}
