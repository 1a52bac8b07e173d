import { newestOperationMs } from '@rollcall/core'
import type { Entry, NodeId } from '@rollcall/protocol'
import { lacks } from '../world/entries.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Time after which a restarted node no longer waits for peers that it cannot sync with (S4c). */
const ALONE_MS = 10_000

/** Entries of a peer at the first moment at which it was connected and ready. */
interface Source {
  readonly peer: SimNode
  readonly atMs: number
  readonly entries: readonly Entry[]
  /** The disk with these entries was replaced, so waiting longer would not bring them (S4b). */
  isLost?: true
}

/** A process that is not ready yet. */
interface Waiting {
  readonly isNew: boolean
  readonly startedMs: number
  /** Nodes that were part of a cluster when this process started, and still are. */
  readonly elders: Set<SimNode>
  readonly links: Set<NodeId>
  readonly sources: Source[]
}

/**
 * Checks that a node that becomes ready has the entries that one of its ready peers had when they connected, and that a new
 * node founds no cluster beside an existing one. A malicious member can end the wait by claiming to be ready and equal.
 */
class TrueReadiness implements Checker {
  readonly name = trueReadiness.name
  readonly #world: World
  readonly #waiting = new Map<SimNode, Waiting>()
  /** Nodes that were ready with their present disk. */
  readonly #elders = new Set<SimNode>()

  constructor(world: World) {
    this.#world = world
  }

  started(node: SimNode): void {
    const { ready = false, isNew = false } = node.runtime?.inside.state ?? {}
    if (isNew) this.diskReplaced(node)
    else this.#elders.add(node)
    if (ready) return
    const startedMs = this.#world.nowMs()
    this.#waiting.set(node, { isNew, startedMs, elders: new Set(this.#elders), links: new Set(), sources: [] })
  }

  ended(node: SimNode): void {
    this.#waiting.delete(node)
  }

  diskReplaced(node: SimNode): void {
    this.#elders.delete(node)
    for (const { elders, sources } of this.#waiting.values()) {
      elders.delete(node)
      for (const source of sources) if (source.peer === node) source.isLost = true
    }
  }

  linked(node: SimNode, id: NodeId, isOpen: boolean): void {
    const waiting = this.#waiting.get(node)
    if (waiting === undefined) return
    if (!isOpen) return void waiting.links.delete(id)
    waiting.links.add(id)
    const peer = this.#world.nodes.find((other) => other.id === id)
    if (peer?.runtime?.inside.state.ready === true) waiting.sources.push(this.#source(peer))
  }

  /** A node publishes its status in the step in which it becomes ready. */
  published(node: SimNode): void {
    const waiting = this.#waiting.get(node)
    const state = node.runtime?.inside.state
    if (waiting === undefined || state?.ready !== true) return
    this.#waiting.delete(node)
    this.#elders.add(node)
    for (const { links, sources } of this.#waiting.values()) if (links.has(node.id)) sources.push(this.#source(node))
    if ([...state.caughtUpWith].every((id) => this.#isHonest(id))) this.#check(node, waiting)
  }

  /** Nodes that never become ready would pass all other checkers. */
  settled(): void {
    const [node] = this.#waiting.keys()
    if (node !== undefined) this.#world.fail(this.name, `${node.name} is not ready after recovery`)
  }

  #isHonest(id: NodeId): boolean {
    return this.#world.nodes.some((node) => node.id === id)
  }

  #source(peer: SimNode): Source {
    const latestMs = this.#world.trueMs() + this.#world.settings.skewMs
    const held = Array.from(peer.runtime?.inside.state.entities.values() ?? [], ({ entry }) => entry)
    // The peer removes operations from the future (C7a).
    return { peer, atMs: this.#world.nowMs(), entries: held.filter((entry) => newestOperationMs(entry) <= latestMs) }
  }

  #check(node: SimNode, waiting: Waiting): void {
    const { nodes, trace, tally } = this.#world
    const [elder] = waiting.elders
    if (waiting.isNew && waiting.sources.length === 0 && elder !== undefined)
      return this.#world.fail(this.name, `${node.name} is ready without a ready peer, although ${elder.name} has data`)
    const gaps = waiting.sources.map((source) => ({
      source,
      entry: source.entries.find((entry) => lacks(node, entry, nodes)),
    }))
    if (gaps.some(({ entry }) => entry === undefined)) return tally.action('ready_after_sync')
    const { source, entry } = gaps.find(({ source }) => this.#mustWait(node, waiting, source)) ?? {}
    if (source === undefined || entry === undefined) return
    const what = `the ${entry.kind} of ${trace.of(entry.id)}`
    this.#world.fail(this.name, `${node.name} is ready without ${what}, which ${source.peer.name} had when they met`)
  }

  /** After 10 s, a restarted node waits only for peers whose sync no fault disturbed. */
  #mustWait(node: SimNode, { isNew, startedMs }: Waiting, { peer, atMs, isLost }: Source): boolean {
    if (isLost) return false
    const { paths, plan } = this.#world
    const nowMs = this.#world.nowMs()
    if (isNew || nowMs - startedMs < ALONE_MS) return true
    const isSteady = paths.isConnected(node, peer) && (paths.connectedMs(node, peer) ?? 0) >= nowMs - atMs
    // The decision may have waited for the disk while the peer connected.
    const isInTime = nowMs - atMs > 2 * plan.faults.diskDelayMs
    return isSteady && isInTime && plan.faults.requestLossRatio === 0 && plan.faults.oneWay.everyMs === 0
  }
}

export const trueReadiness: CheckerKind = {
  name: 'true-readiness',
  rule: 'S4, S4b, S4c: every node becomes ready, and then has what a ready peer had when they connected.',
  make: (world) => new TrueReadiness(world),
}
