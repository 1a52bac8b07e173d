import { lacks } from '../world/entries.ts'
import type { Acknowledged } from '../world/ledger.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

const AGE_MS = 30_000

/**
 * Checks that a node reports a healthy cluster only if it has every write that was acknowledged 30 s earlier. It cannot know
 * of a write if the disks of the nodes that acknowledged it were replaced, or if it and its peers have forgotten these nodes
 * or never met them. Writes from the future do not count (M6).
 */
class TrueHealth implements Checker {
  readonly name = trueHealth.name
  readonly #world: World
  /** Writes that each process is known to have. */
  readonly #found = new Map<SimNode, Set<Acknowledged>>()

  constructor(world: World) {
    this.#world = world
  }

  started(node: SimNode): void {
    this.#found.set(node, new Set())
  }

  /** A node with a slow clock removes writes that it had (C7a). */
  removed(node: SimNode): void {
    this.started(node)
  }

  second(): void {
    for (const node of this.#world.nodes) {
      const write = node.isUp ? this.#lackingWrite(node) : undefined
      if (write === undefined) continue
      const { tally, trace } = this.#world
      tally.action('seconds_behind')
      if (node.runtime?.registry.cluster.view().healthy !== true) continue
      const age = `${Math.round((this.#world.nowMs() - write.atMs) / 1000)} s`
      const what = `the ${write.kind} of ${trace.of(write.id)} that ${write.node.name} acknowledged ${age} ago`
      this.#world.fail(this.name, `${node.name} reports a healthy cluster, but lacks ${what}`)
    }
  }

  #lackingWrite(node: SimNode): Acknowledged | undefined {
    const { ledger, nodes } = this.#world
    const found = this.#found.get(node)
    const untilMs = this.#world.nowMs() - AGE_MS
    for (const [, writes] of ledger.operations()) {
      for (const write of writes) {
        if (write.atMs > untilMs || write.isExempt || found?.has(write) === true) continue
        if (!lacks(node, write.entry, nodes)) found?.add(write)
        else if ([...write.storedOn].some((holder) => this.#canKnow(node, holder))) return write
      }
    }
    return undefined
  }

  /** Returns true if the node itself or a peer with a lasting connection is `holder` or lists it as a member (S3c). */
  #canKnow(node: SimNode, holder: SimNode): boolean {
    const { nodes, paths } = this.#world
    const isPeer = (other: SimNode): boolean =>
      paths.isConnected(node, other) && (paths.connectedMs(node, other) ?? 0) >= AGE_MS
    return nodes
      .filter((other) => other === node || isPeer(other))
      .some((other) => other === holder || other.runtime?.inside.state.members.get(holder.id) !== undefined)
  }
}

export const trueHealth: CheckerKind = {
  name: 'true-health',
  rule: 'S3, S3c: no node reports a healthy cluster while it lacks a write that was acknowledged 30 s earlier.',
  make: (world) => new TrueHealth(world),
}
