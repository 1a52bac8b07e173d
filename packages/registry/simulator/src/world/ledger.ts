/**
 * Ground truth of a history: the requests of owners with their outcomes, and the accepted beats of each node. Checkers compare the
 * state of the nodes with it.
 */
import { compareStandings, newestOperationMs } from '@rollcall/core'
import type { Beat, BeatOutcome, EntityId, Entry, Operation } from '@rollcall/protocol'
import type { SubmittedRequest } from '../byzantine/attacks.ts'
import { covers, entryOn, entryOnDisk } from './entries.ts'
import type { SimNode } from './sim-node.ts'
import type { Watcher } from './watch.ts'
import type { World } from './world.ts'

/** Operation acknowledged by a node. */
export interface Acknowledged {
  readonly kind: Operation['kind']
  readonly by: Operation['by']
  readonly id: EntityId
  readonly node: SimNode
  /** Times of the request and of the acknowledgement. */
  readonly submittedMs: number
  readonly atMs: number
  /** Entry after the operation. */
  readonly entry: Entry
  /** Nodes that acknowledged the operation and whose disks were not replaced since. */
  readonly storedOn: Set<SimNode>
  /** True if the operation may be lost: all disks that stored it were replaced, or its time was ahead of all correct clocks. */
  isExempt: boolean
  /** The clock of its node was behind by more than the skew. */
  readonly hadSlowClock: boolean
}

export interface Acceptance {
  readonly atMs: number
  readonly beat: Beat
}

/** Beats received and answered by a node, and those lost in a crash. */
export interface BeatCounts {
  received: number
  answered: number
  lost: number
}

export class Ledger implements Watcher {
  readonly #world: World
  readonly #operations = new Map<EntityId, Acknowledged[]>()
  readonly #acceptances = new Map<EntityId, Map<SimNode, Acceptance>>()
  readonly #beats = new Map<SimNode, BeatCounts>()
  readonly #uncertain = new Map<EntityId, Set<{ readonly atMs: number }>>()
  /** Requests of owners, oldest first. */
  readonly requests: SubmittedRequest[] = []

  constructor(world: World) {
    this.#world = world
  }

  submitted(id: EntityId, operation: Operation): void {
    this.requests.push({ id, operation, atMs: this.#world.nowMs() })
  }

  acknowledged(operation: Omit<Acknowledged, 'atMs' | 'storedOn' | 'isExempt' | 'hadSlowClock'>): void {
    // A node with a wrong clock assigned this time. The operation is removed once the clock is correct (M6).
    const isExempt = newestOperationMs(operation.entry) > this.#world.trueMs() + this.#world.settings.skewMs
    const hadSlowClock = operation.node.machine.wallMs() < this.#world.trueMs() - this.#world.settings.skewMs
    const storedOn = new Set([operation.node])
    const full = { ...operation, atMs: this.#world.nowMs(), storedOn, isExempt, hadSlowClock }
    this.#operations.set(operation.id, [...(this.#operations.get(operation.id) ?? []), full])
  }

  /** Returns the acknowledged operations of every entity, oldest first. */
  operations(): IterableIterator<readonly [EntityId, readonly Acknowledged[]]> {
    return this.#operations.entries()
  }

  operationsFor(id: EntityId): readonly Acknowledged[] {
    return this.#operations.get(id) ?? []
  }

  /** Returns the beat counts of a node (L9). */
  beatsOf(node: SimNode): BeatCounts {
    const counts = this.#beats.get(node) ?? { received: 0, answered: 0, lost: 0 }
    this.#beats.set(node, counts)
    return counts
  }

  /** Notes a beat that a node has received and that meets L2. Returns a function to call with its outcome, unless the node crashes. */
  received(id: EntityId, node: SimNode, { timeMs }: Beat): ((outcome: BeatOutcome) => void) | undefined {
    const { skewMs, answerTimeoutMs } = this.#world.settings
    const isStale = timeMs <= (this.acceptance(id, node)?.beat.timeMs ?? 0)
    if (isStale || Math.abs(timeMs - node.machine.wallMs()) > skewMs) return undefined
    const receipts = this.#uncertain.get(id) ?? new Set()
    const receipt = { atMs: this.#world.nowMs() }
    this.#uncertain.set(id, receipts.add(receipt))
    return (outcome) => {
      const waitedMs = Math.ceil(this.#world.nowMs() - receipt.atMs)
      if (outcome !== 'storage_error' || waitedMs < answerTimeoutMs) receipts.delete(receipt)
    }
  }

  /**
   * Returns when a node last received a beat that it accepted or may have accepted. A beat that waits for a failing disk is not
   * acknowledged, but the node already gives it to members that request it (L7, L9).
   */
  heardMs(id: EntityId): number {
    const uncertain = [...(this.#uncertain.get(id) ?? [])].map(({ atMs }) => atMs)
    return Math.max(this.newest(id)?.atMs ?? Number.NEGATIVE_INFINITY, ...uncertain)
  }

  accepted(id: EntityId, node: SimNode, beat: Beat): void {
    const known = this.#acceptances.get(id) ?? new Map<SimNode, Acceptance>()
    this.#acceptances.set(id, known.set(node, { atMs: this.#world.nowMs(), beat }))
  }

  ended(): void {
    this.#exemptLost()
  }

  diskReplaced(node: SimNode): void {
    for (const operations of this.#operations.values()) {
      for (const operation of operations)
        if (!contains(entryOnDisk(node, operation.id), operation)) operation.storedOn.delete(node)
    }
    this.#exemptLost()
  }

  changed(node: SimNode, id: EntityId): void {
    this.#onRemoval(node, id)
  }

  removed(node: SimNode, id: EntityId): void {
    this.#onRemoval(node, id)
  }

  /**
   * Expects nothing of a node that removed operations from the future because its clock is slow (C7a). What they had
   * superseded is gone from this node as well.
   */
  #onRemoval(node: SimNode, id: EntityId): void {
    const limitMs = node.machine.wallMs() + 2 * this.#world.settings.skewMs
    const operations = this.operationsFor(id)
    const future = operations.filter(({ entry }) => newestOperationMs(entry) > limitMs)
    const removed = operations.filter(
      (operation) =>
        operation.storedOn.has(node) &&
        future.some((later) => isAfter(later, operation)) &&
        !contains(entryOn(node, id), operation),
    )
    for (const operation of removed) operation.storedOn.delete(node)
    if (removed.length > 0) this.#exemptLost()
  }

  /** Exempts operations that no node has any more because all disks that stored them were replaced. */
  #exemptLost(): void {
    const { nodes } = this.#world
    for (const [id, operations] of this.#operations) {
      for (const operation of operations) {
        if (operation.isExempt || operation.storedOn.size > 0) continue
        operation.isExempt = !nodes.some((node) => contains(entryOn(node, id), operation))
      }
    }
  }

  /** Returns the last acceptance of a beat by a node, even if the node has crashed since. */
  acceptance(id: EntityId, node: SimNode): Acceptance | undefined {
    return this.#acceptances.get(id)?.get(node)
  }

  /** Returns the newest acceptance of a beat on any node. */
  newest(id: EntityId): (Acceptance & { readonly node: SimNode }) | undefined {
    let newest: (Acceptance & { readonly node: SimNode }) | undefined
    for (const [node, acceptance] of this.#acceptances.get(id) ?? []) {
      if (newest === undefined || acceptance.atMs > newest.atMs) newest = { ...acceptance, node }
    }
    return newest
  }
}

/** Returns true if an entry contains an acknowledged operation or one that supersedes it (M1, M2). */
export const contains = (entry: Entry | undefined, operation: Acknowledged): boolean => covers(entry, operation.entry)

/** Returns true if an operation supersedes another one or is equal to it. */
export const isAfter = (later: Acknowledged, earlier: Acknowledged): boolean =>
  compareStandings(later.entry, earlier.entry) >= 0
