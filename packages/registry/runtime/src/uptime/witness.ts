/** Tells what this node knows of an entity now. It knows nothing of one that went silent behind a node that it cannot hear. */
import { beatOfUse, type Clock, type EntityState, entityHealth, isFailing, type RegistryState } from '@rollcall/core'
import { type NodeId, recordIn } from '@rollcall/protocol'
import type { Mark } from './track.ts'

export class Witness {
  readonly #state: RegistryState
  readonly #clock: Clock
  readonly #returnMs: number
  /** Monotonic times until which the entities of a node may still turn up. This node is listed after it was away. */
  readonly #awaited = new Map<NodeId, number>()

  /** @param returnMs time that entities get to turn up after their node is back */
  constructor(state: RegistryState, clock: Clock, returnMs: number) {
    this.#clock = clock
    this.#state = state
    this.#returnMs = returnMs
    this.#awaited.set(state.self, Number.POSITIVE_INFINITY)
  }

  /** Follows which nodes are heard. Returns those whose entities have now had their time to turn up. */
  tick(monotonicMs: number, isAway: boolean): NodeId[] {
    const { members, self } = this.#state
    const untilMs = monotonicMs + this.#returnMs
    if (isAway || this.#awaited.get(self) === Number.POSITIVE_INFINITY) this.#awaited.set(self, untilMs)
    for (const member of members.all())
      if (members.state(member, monotonicMs) !== 'alive') this.#awaited.set(member.id, untilMs)
    const back = [...this.#awaited].flatMap(([node, dueMs]) => (dueMs <= monotonicMs ? [node] : []))
    for (const node of back) this.#awaited.delete(node)
    return back
  }

  awaits(node: NodeId): boolean {
    return this.#awaited.has(node) || this.#state.orphans.unreachable.has(node)
  }

  /** Returns the node that would know of an entity whose end no node has reported. */
  silentNodeOf({ live }: EntityState): NodeId | undefined {
    const beat = beatOfUse(live)
    if (beat?.status !== 'active' || live.suspicion?.isRefuted === false) return undefined
    if (live.isOrphan !== true && (live.active || live.silenceMs >= beat.timeMs)) return undefined
    return beat.node ?? live.home ?? this.#state.self
  }

  markOf(entity: EntityState | undefined): Mark {
    const beat = entity && recordIn(entity.entry) && beatOfUse(entity.live)
    if (entity === undefined || beat === undefined) return 'not_registered'
    const node = this.silentNodeOf(entity)
    if (node !== undefined && this.#awaited.has(this.#state.self)) return 'node_away'
    if (node !== undefined && this.awaits(node)) return 'cut_off'
    const nowMs = this.#clock.wallMs()
    const health = entityHealth(this.#state, entity, nowMs)
    if (isFailing(this.#state, entity.entry.id, health, nowMs)) return 'failing'
    const { is, reason } = health
    if (is === 'failed') return reason === 'check_failed' || reason === 'exited' ? reason : 'crashed'
    return is === 'unknown' ? 'unobserved' : is
  }
}
