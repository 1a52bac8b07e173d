/**
 * Finds the entities whose health or routing changes without a transition: by a goodbye or a revocation of an inactive one, a verdict, the end of
 * the time to start, the fate of a watcher, or what another observer sees.
 */
import {
  beatOfUse,
  type Clock,
  type Effects,
  instanceKeyOf,
  type RegistryState,
  showsFailing,
  startEndMs,
} from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'

export class QuietChanges {
  readonly #state: RegistryState
  readonly #clock: Clock
  readonly #startEnds = new Map<EntityId, number>()
  #showsFailing: boolean

  constructor(state: RegistryState, clock: Clock) {
    this.#state = state
    this.#clock = clock
    this.#showsFailing = showsFailing(state)
    for (const id of state.services.watches.ids()) this.#awaitStart(id)
  }

  after({ reindex, replaced, transitions, suspicions }: Effects): ReadonlySet<EntityId> {
    const { entities, services, unrouted } = this.#state
    const { watches } = services
    const changed = new Set<EntityId>()
    if (reindex.length === 0) return changed
    const announced = new Set([...transitions, ...suspicions].map(({ id }) => id))
    for (const id of reindex) {
      const { entry, live } = entities.get(id) ?? {}
      const isGoodbye = live?.active === false && beatOfUse(live)?.status === 'inactive'
      const isEnded = isGoodbye || (entry !== undefined && unrouted.has(entry))
      if (isEnded && !announced.has(id)) changed.add(id)
      if (!isEnded && !announced.has(id)) continue
      for (const watched of watches.entriesOf(id)) this.#addObservers(changed, watched)
      this.#addObservers(changed, id)
      this.#awaitStart(id)
    }
    for (const record of replaced) {
      if (record.profile.verdict !== undefined) changed.add(record.id)
      for (const other of watches.observersAt(instanceKeyOf(record))) changed.add(other)
    }
    return changed
  }

  /** Returns the entities whose time to start has just ended, or whose verdict counts now that all nodes know it. */
  due(): ReadonlySet<EntityId> {
    const nowMs = this.#clock.wallMs()
    const due = new Set<EntityId>()
    for (const [id, endMs] of this.#startEnds) if (endMs <= nowMs && this.#startEnds.delete(id)) due.add(id)
    if (this.#showsFailing === showsFailing(this.#state)) return due
    this.#showsFailing = !this.#showsFailing
    const { watches } = this.#state.services
    for (const id of watches.ids()) if (watches.get(id)?.verdict?.state === 'failing') this.#addObservers(due, id)
    return due
  }

  #addObservers(changed: Set<EntityId>, id: EntityId): void {
    const { watches } = this.#state.services
    const watch = watches.get(id)
    if (watch !== undefined) for (const observer of [id, ...watches.observersAt(watch.key)]) changed.add(observer)
  }

  #awaitStart(id: EntityId): void {
    const entity = this.#state.entities.get(id)
    const endMs = entity === undefined ? 0 : startEndMs(this.#state, entity)
    if (endMs > 0) this.#startEnds.set(id, endMs)
    else this.#startEnds.delete(id)
  }
}
