import { type RegistryEvent, renewalPeriodMs, sameRegistration } from '@rollcall/core'
import type { EntityId, Entry, Status } from '@rollcall/protocol'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Uninterrupted series of beats accepted by one process. */
interface Streak {
  sinceMs: number
  lastMs: number
}

/**
 * Checks that every node connected to the home node of a beating entity shows the entity as active, whatever malicious members
 * send. A newly connected node has one renewal period and one interval to catch up, and some sync rounds if gossip fails.
 */
class NoFalseInactive implements Checker {
  readonly name = noFalseInactive.name
  readonly #world: World
  readonly #settledMs: number
  /** Time until a later beat corrects a delayed goodbye (L8). */
  readonly #correctionMs: number
  readonly #streaks = new Map<EntityId, Map<SimNode, Streak>>()
  /** Time of the last registration, deregistration or goodbye of each entity. */
  readonly #changedMs = new Map<EntityId, number>()
  /** Time since which each process has shown an entity as inactive. */
  readonly #inactiveSinceMs = new Map<SimNode, Map<EntityId, number>>()

  constructor(world: World) {
    this.#world = world
    const { settings, plan } = world
    const { faults } = plan
    const isLossy = faults.requestLossRatio > 0 || faults.gossipBlocked.everyMs > 0 || faults.lossRatio > 0
    const rounds = isLossy ? 6 : 2
    const noticeMs = Math.min(30_000, settings.thresholdMs / 2)
    const renewalMs = renewalPeriodMs(settings) + settings.intervalMs
    this.#settledMs = 2 * settings.intervalMs + renewalMs + rounds * settings.syncIntervalMs + noticeMs
    this.#correctionMs = 10 * (settings.batchWindowMs + faults.delayMaxMs) + (isLossy ? 2 * settings.syncIntervalMs : 0)
  }

  beatAccepted(node: SimNode, id: EntityId, status: Status): void {
    if (status === 'inactive') return this.#noteChange(id)
    const nowMs = this.#world.nowMs()
    const streaks = this.#streaks.get(id) ?? new Map<SimNode, Streak>()
    this.#streaks.set(id, streaks)
    const streak = streaks.get(node)
    if (streak === undefined || nowMs - streak.lastMs > 2.5 * this.#world.settings.intervalMs) {
      streaks.set(node, { sinceMs: nowMs, lastMs: nowMs })
    } else streak.lastMs = nowMs
  }

  changed(_node: SimNode, id: EntityId, before: Entry | undefined, after: Entry): void {
    if (before === undefined || !sameRegistration(before, after)) this.#noteChange(id)
  }

  ended(node: SimNode): void {
    for (const streaks of this.#streaks.values()) streaks.delete(node)
    this.#inactiveSinceMs.delete(node)
  }

  observed(node: SimNode, { type, reason, entityId }: RegistryEvent): void {
    if (type !== 'inactive' || entityId === undefined) return
    if (reason === 'goodbye') this.#noteChange(entityId)
    const inactiveSinceMs = this.#inactiveSinceMs.get(node) ?? new Map<EntityId, number>()
    this.#inactiveSinceMs.set(node, inactiveSinceMs)
    const nowMs = this.#world.nowMs()
    if (nowMs - (inactiveSinceMs.get(entityId) ?? Number.NEGATIVE_INFINITY) >= this.#settledMs)
      inactiveSinceMs.set(entityId, nowMs)
    this.#world.after(this.#correctionMs, () => this.#check(node, entityId))
  }

  interval(): void {
    for (const id of this.#streaks.keys()) for (const node of this.#world.nodes) this.#check(node, id)
  }

  #noteChange(id: EntityId): void {
    this.#changedMs.set(id, this.#world.nowMs())
  }

  #check(node: SimNode, id: EntityId): void {
    const nowMs = this.#world.nowMs()
    if (!node.isHealthy || nowMs - (this.#changedMs.get(id) ?? 0) < this.#settledMs) return
    if (nowMs - (this.#inactiveSinceMs.get(node)?.get(id) ?? Number.NEGATIVE_INFINITY) < this.#correctionMs) return
    const state = node.runtime?.inside.state
    const entity = state?.entities.get(id)
    if (state === undefined || (entity !== undefined && state.shownNow(entity) === 'active')) return
    // A goodbye takes effect immediately, although its response may wait for the disk.
    if (entity?.live.newest?.status === 'inactive') return
    const acceptor = this.#world.nodes.find((other) => this.#acceptsBeats(other, id) && this.#isReachable(node, other))
    if (acceptor === undefined) return
    const shown = entity === undefined ? 'does not know' : `shows ${state.shownNow(entity)}`
    this.#world.fail(
      this.name,
      `${node.name} ${shown} ${this.#world.trace.of(id)} although ${acceptor.name} accepts its beats`,
    )
  }

  #acceptsBeats(node: SimNode, id: EntityId): boolean {
    const streak = this.#streaks.get(id)?.get(node)
    if (streak === undefined) return false
    const nowMs = this.#world.nowMs()
    return nowMs - streak.sinceMs >= this.#settledMs && nowMs - streak.lastMs < 1.5 * this.#world.settings.intervalMs
  }

  #isReachable(node: SimNode, other: SimNode): boolean {
    return (this.#world.paths.connectedMs(node, other) ?? 0) >= this.#settledMs
  }
}

export const noFalseInactive: CheckerKind = {
  name: 'no-false-inactive',
  rule: 'L1, L3, L6, L8: no node connected to the home node of a beating entity shows the entity as inactive.',
  make: (world) => new NoFalseInactive(world),
}
