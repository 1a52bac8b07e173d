import type { SimNode } from './sim-node.ts'
import type { Watcher } from './watch.ts'
import type { World } from './world.ts'

/**
 * Cuts links between nodes and records since when each pair of nodes is connected, directly or through other nodes. Impaired
 * nodes (suspended, failing disk, wrong clock) do not forward messages. Overlapping cuts of a link are counted.
 */
export class Paths implements Watcher {
  readonly #world: World
  readonly #cuts = new Map<string, number>()
  readonly #blocks = new Map<string, number>()
  readonly #since = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  started(): void {
    this.update()
  }

  ended(): void {
    this.update()
  }

  /** Cuts the link between two nodes. It is restored after as many calls of `reconnect`. */
  cut(a: SimNode, b: SimNode): void {
    if (raise(this.#cuts, pairOf(a, b)) === 1) this.#world.network.cut(a.id, b.id)
    this.update()
  }

  reconnect(a: SimNode, b: SimNode): void {
    if (lower(this.#cuts, pairOf(a, b)) === 0) this.#world.network.reconnect(a.id, b.id)
    this.update()
  }

  /** Drops all messages from `from` to `to`, while the connection stays open. */
  block(from: SimNode, to: SimNode): void {
    if (raise(this.#blocks, wayOf(from, to)) === 1) this.#world.network.block(from.id, to.id)
    this.update()
  }

  unblock(from: SimNode, to: SimNode): void {
    if (lower(this.#blocks, wayOf(from, to)) === 0) this.#world.network.unblock(from.id, to.id)
    this.update()
  }

  heal(): void {
    this.#cuts.clear()
    this.#blocks.clear()
    this.#world.network.heal()
    this.update()
  }

  isConnected(a: SimNode, b: SimNode): boolean {
    return !this.#cuts.has(pairOf(a, b)) && !this.#blocks.has(wayOf(a, b)) && !this.#blocks.has(wayOf(b, a))
  }

  /** Returns how long two nodes have been connected in both directions; undefined if they are not. */
  connectedMs(a: SimNode, b: SimNode): number | undefined {
    const sinceMs = this.#since.get(pairOf(a, b))
    return sinceMs === undefined ? undefined : this.#world.nowMs() - sinceMs
  }

  /** Recomputes the connected pairs. Must be called after every change of nodes or links. */
  update(): void {
    const { nodes } = this.#world
    for (const from of nodes) {
      const reached = this.#reachedBy(from)
      for (const to of nodes) {
        if (to.index < from.index) continue
        const key = pairOf(from, to)
        if (!reached.has(to)) this.#since.delete(key)
        else if (!this.#since.has(key)) this.#since.set(key, this.#world.nowMs())
      }
    }
  }

  #reachedBy(start: SimNode): Set<SimNode> {
    const reached = new Set<SimNode>(start.isHealthy ? [start] : [])
    for (const node of reached) {
      for (const next of this.#world.nodes) if (next.isHealthy && this.isConnected(node, next)) reached.add(next)
    }
    return reached
  }
}

const raise = (counts: Map<string, number>, key: string): number => {
  const count = (counts.get(key) ?? 0) + 1
  counts.set(key, count)
  return count
}

/** Returns the remaining count; undefined if there was none, as after `heal`. */
const lower = (counts: Map<string, number>, key: string): number | undefined => {
  const count = counts.get(key)
  if (count === undefined) return undefined
  if (count > 1) counts.set(key, count - 1)
  else counts.delete(key)
  return count - 1
}

const wayOf = (from: SimNode, to: SimNode): string => `${from.index} ${to.index}`
const pairOf = (a: SimNode, b: SimNode): string => (a.index < b.index ? wayOf(a, b) : wayOf(b, a))
