import { type RegistryEvent, sameRegistration } from '@rollcall/core'
import type { EntityId, Entry } from '@rollcall/protocol'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Maximum delay after the threshold until the home node shows a silent entity as inactive (L5). */
const LATE_MAX_MS = 1_000

/** Tolerance for rounding. */
const ROUNDING_MS = 1

/**
 * Checks that the home node of a silent entity marks it inactive within one second after the threshold, and never earlier. The
 * threshold runs from the acceptance of the last beat. Nodes with a stalled process, a failing disk or a wrong clock may be late
 * (L5, C6). A malicious member may use the time in the beat, which is earlier by up to the clock skew (L6).
 */
class DetectionTime implements Checker {
  readonly name = detectionTime.name
  readonly #world: World
  readonly #startedMs = new Map<SimNode, number>()
  /** Accepted beats whose threshold has not passed yet, oldest first. */
  readonly #pending: { readonly node: SimNode; readonly id: EntityId; readonly atMs: number }[] = []
  /** Time at which each node was last impaired. */
  readonly #impairedMs = new Map<SimNode, number>()

  constructor(world: World) {
    this.#world = world
  }

  /** Time at which each node stored the current registration of an entity. Earlier beats belong to another registration. */
  readonly #registeredMs = new Map<SimNode, Map<EntityId, number>>()

  changed(node: SimNode, id: EntityId, before: Entry | undefined, after: Entry): void {
    if (before !== undefined && sameRegistration(before, after)) return
    const registered = this.#registeredMs.get(node) ?? new Map<EntityId, number>()
    this.#registeredMs.set(node, registered.set(id, this.#world.nowMs()))
  }

  started(node: SimNode): void {
    this.#startedMs.set(node, this.#world.nowMs())
  }

  /** A clock can be contradicted for less than a second, and the node logs it. */
  logged(node: SimNode): void {
    if (node.mayDetectLate) this.#impairedMs.set(node, this.#world.nowMs())
  }

  second(): void {
    const nowMs = this.#world.nowMs()
    for (const node of this.#world.nodes) {
      if (node.mayDetectLate) this.#impairedMs.set(node, nowMs)
    }
    const dueMs = this.#world.settings.thresholdMs + LATE_MAX_MS
    while (this.#pending.length > 0 && nowMs - (this.#pending[0]?.atMs ?? nowMs) > dueMs) {
      const { node, id } = this.#pending.shift() ?? {}
      if (node !== undefined && id !== undefined) this.#check(node, id, dueMs)
    }
  }

  beatAccepted(node: SimNode, id: EntityId): void {
    // The threshold runs from the acceptance of the beat, but a slow disk may have delayed this acknowledgement.
    const state = node.runtime?.inside.state
    const acceptedMs = state?.entities.get(id)?.live.accepted?.atMs
    const isLate = acceptedMs !== undefined && node.machine.wallMs() - acceptedMs > ROUNDING_MS
    if (isLate) this.#impairedMs.set(node, this.#world.nowMs())
    this.#pending.push({ node, id, atMs: this.#world.nowMs() })
  }

  /** Checks an entity after the threshold of a beat: a newer beat arrived, the entity moved, or it is inactive here. */
  #check(node: SimNode, id: EntityId, dueMs: number): void {
    const silenceMs = this.#silenceMs(node, id)
    if (silenceMs === undefined || silenceMs <= dueMs) return
    if (node.runtime?.inside.state.deadlines.deadlineMs(id) === undefined) return
    this.#world.fail(
      this.name,
      `${node.name} shows ${this.#world.trace.of(id)} as active ${silenceMs} ms after its last beat`,
    )
  }

  observed(node: SimNode, { type, reason, entityId, homeNode }: RegistryEvent): void {
    if (type !== 'inactive' || reason !== 'silence' || homeNode !== node.id || entityId === undefined) return
    const silenceMs = this.#silenceMs(node, entityId)
    if (silenceMs === undefined) return
    // A member's report is due by the system clock (L6, C5), which may have jumped since `second` last looked.
    if (node.machine.wallMs() > this.#world.trueMs() + this.#world.settings.skewMs) return
    this.#world.tally.longest('detection_ms', silenceMs - this.#world.settings.thresholdMs)
    if (silenceMs >= this.#world.settings.thresholdMs - this.#earlyMaxMs(node, entityId)) return
    this.#world.fail(
      this.name,
      `${node.name} marks ${this.#world.trace.of(entityId)} inactive ${silenceMs} ms after its last beat`,
    )
  }

  /**
   * Returns the tolerance for early detection. A former home node or a malicious member may also report the silence, with a time
   * that differs by the clock skew.
   */
  #earlyMaxMs(node: SimNode, id: EntityId): number {
    const { nodes, ledger, settings, plan } = this.#world
    const isAlone =
      plan.faults.byzantinePeers === 0 &&
      nodes.every((other) => other === node || ledger.acceptance(id, other) === undefined)
    return isAlone ? ROUNDING_MS : 2 * settings.skewMs
  }

  /** Time since the last beat that this process accepted; undefined if it accepted none or was impaired since. */
  #silenceMs(node: SimNode, id: EntityId): number | undefined {
    const atMs = this.#world.ledger.acceptance(id, node)?.atMs
    const registeredMs = this.#registeredMs.get(node)?.get(id) ?? 0
    const healthySinceMs = Math.max(this.#startedMs.get(node) ?? 0, this.#impairedMs.get(node) ?? 0, registeredMs)
    return atMs === undefined || atMs <= healthySinceMs ? undefined : this.#world.nowMs() - atMs
  }
}

export const detectionTime: CheckerKind = {
  name: 'detection-time',
  rule: 'L5: the home node marks a silent entity inactive within one second after the threshold, and not before it.',
  make: (world) => new DetectionTime(world),
}
