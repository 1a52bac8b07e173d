import {
  beatOfUse,
  type Clock,
  type EntityVitals,
  entityHealth,
  isRefused,
  isWatcherPresent,
  type LivenessTimes,
  type MemberVitals,
  type RegistryState,
  type Vitals,
} from '@rollcall/core'
import { type Beat, type EntityId, FEATURE_NAMES, type NodeId, recordIn } from '@rollcall/protocol'
import type { Fetcher } from '../replication/fetcher.ts'

export class VitalsService implements Vitals {
  readonly times: LivenessTimes
  readonly #state: RegistryState
  readonly #clock: Clock
  readonly #fetcher: Fetcher

  constructor({
    state,
    clock,
    fetcher,
  }: { readonly state: RegistryState; readonly clock: Clock; readonly fetcher: Fetcher }) {
    const { intervalMs, thresholdMs, skewMs, suspectMs } = state.settings
    this.times = { intervalMs, thresholdMs, skewMs, suspectMs, leaseMs: state.leaseMs }
    this.#state = state
    this.#clock = clock
    this.#fetcher = fetcher
  }

  hasCaughtUp(): boolean {
    return this.#state.ready
  }

  *ids(): Iterator<EntityId> {
    for (const { entry } of this.#state.entities.values()) yield entry.id
  }

  entity(id: EntityId, laterBeat?: Beat): EntityVitals | undefined {
    const entity = this.#state.entities.get(id)
    const record = recordIn(entity?.entry)
    if (entity === undefined || record === undefined) return undefined
    const { live } = entity
    const { watches } = this.#state.services
    const watch = watches.get(id)
    const health = entityHealth(this.#state, entity, this.#clock.wallMs(), laterBeat)
    return {
      record,
      isActive: live.active,
      health,
      isNeglected: health.is === 'unknown' && !live.active && isWatcherPresent(this.#state, watch?.watcher),
      observed:
        watch?.isObserved !== true
          ? undefined
          : watch.watcher && watches.watchers.has(watch.watcher)
            ? 'vouched'
            : 'alone',
      home: live.home,
      beat: beatOfUse(live),
      gossipedMs: live.gossiped?.timeMs,
      lostAfterMs: live.suspicion?.isRefuted === false ? live.suspicion.timeMs : undefined,
      silenceMs: live.silenceMs,
    }
  }

  entriesOf(watcher: EntityId): ReadonlySet<EntityId> {
    return this.#state.services.watches.entriesOf(watcher)
  }

  members(): readonly NodeId[] {
    return [...this.#state.members.all()].map(({ id }) => id)
  }

  member(id: NodeId): MemberVitals | undefined {
    const { members, orphans } = this.#state
    const member = members.get(id)
    if (member === undefined) return undefined
    const { name, heardMs, status, supported, isLeaving = false } = member
    const isServing = status?.ready === true && !orphans.unreachable.has(id)
    const isOutdated = FEATURE_NAMES.some((one) => supported?.includes(one) === false) && !isRefused(this.#state, id)
    return { name, heardMs, run: status?.run, isLeaving, isEdge: status?.mode === 'edge', isServing, isOutdated }
  }

  async askPeer(id: EntityId, peer: NodeId, timeoutMs: number): ReturnType<Vitals['askPeer']> {
    for (const delta of await this.#fetcher.peek(id, peer, timeoutMs))
      if (delta.kind === 'entry' && delta.entry.kind === 'record') return { beat: delta.beat }
    return undefined
  }
}
