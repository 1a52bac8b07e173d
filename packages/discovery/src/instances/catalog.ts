import type { Clock, EntityView } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import { healthEntry } from '../consul/entry.ts'
import { endpointOf } from './address.ts'
import { serviceNameOf, tagsOf } from './labels.ts'

export interface Service {
  /** Active and inactive instances. */
  readonly entities: Map<EntityId, EntityView>
  /** Number of active instances with each tag. The empty tag counts all of them. */
  readonly tags: Map<string, number>
  /** Greater after each change of an instance. */
  index: number
}

/** Name that stands for the list of all services. */
export const ALL_SERVICES = ''

/**
 * Instances with an HTTP address by the name of their service, each with the number of its latest change. The cost of a
 * change does not depend on the number of entities.
 */
export class ServiceCatalog {
  readonly #services = new Map<string, Service>()
  readonly #entities = new Map<EntityId, EntityView>()
  readonly #listeners = new Map<string, Set<() => void>>()
  #latest: number
  /** Latest change of the names or tags of active services. */
  #listIndex: number
  /** Latest removal of a service. Stands for all services that do not exist. */
  #removedIndex: number

  constructor(clock: Clock) {
    // Microseconds, so that the numbers continue to rise after a restart.
    this.#latest = Math.round(1_000 * clock.wallMs())
    this.#listIndex = this.#latest
    this.#removedIndex = this.#latest
  }

  get services(): ReadonlyMap<string, Service> {
    return this.#services
  }

  /** Returns the number of the latest change of a service. */
  indexOf(name: string): number {
    return name === ALL_SERVICES ? this.#listIndex : (this.#services.get(name)?.index ?? this.#removedIndex)
  }

  /** Returns the number of entries in the list of a service. */
  sizeOf(name: string): number {
    return name === ALL_SERVICES ? this.#services.size : (this.#services.get(name)?.entities.size ?? 0)
  }

  /** Calls `listener` once, at the next change of a service. Returns a function that unsubscribes. */
  onceChanged(name: string, listener: () => void): () => void {
    const listeners = this.#listeners.get(name) ?? new Set()
    this.#listeners.set(name, listeners.add(listener))
    return () => {
      listeners.delete(listener)
      if (listeners.size === 0 && this.#listeners.get(name) === listeners) this.#listeners.delete(name)
    }
  }

  /** Sets the current state of an entity; undefined if it is gone. */
  replace(id: EntityId, entity: EntityView | undefined): void {
    const before = this.#entities.get(id)
    const after = entity === undefined || endpointOf(entity) === undefined ? undefined : entity
    if (before === after || (before !== undefined && after !== undefined && areAlike(before, after))) return
    // The addition comes first, so that a tag that stays is never counted as removed.
    if (after === undefined) this.#entities.delete(id)
    else this.#add(after)
    if (before !== undefined) this.#remove(before)
  }

  #add(entity: EntityView): void {
    const name = serviceNameOf(entity)
    const service = this.#services.get(name) ?? { entities: new Map(), tags: new Map(), index: 0 }
    this.#services.set(name, service)
    this.#entities.set(entity.id, entity)
    service.entities.set(entity.id, entity)
    service.index = this.#changed(name)
    this.#count(service, entity, 1)
  }

  #remove(entity: EntityView): void {
    const name = serviceNameOf(entity)
    const service = this.#services.get(name)
    if (service === undefined) return
    if (service.entities.get(entity.id) === entity) service.entities.delete(entity.id)
    service.index = this.#changed(name)
    this.#count(service, entity, -1)
    if (service.entities.size > 0) return
    this.#services.delete(name)
    this.#removedIndex = service.index
  }

  #count({ tags }: Service, entity: EntityView, change: 1 | -1): void {
    if (entity.status !== 'active') return
    for (const tag of ['', ...tagsOf(entity)]) {
      const before = tags.get(tag) ?? 0
      const after = before + change
      if (after === 0) tags.delete(tag)
      else tags.set(tag, after)
      if (before === 0 || after === 0) this.#listIndex = this.#changed(ALL_SERVICES)
    }
  }

  #changed(name: string): number {
    const listeners = this.#listeners.get(name) ?? []
    this.#listeners.delete(name)
    for (const listener of listeners) listener()
    return ++this.#latest
  }
}

const areAlike = (a: EntityView, b: EntityView): boolean =>
  a.status === b.status && (a.record === b.record || textOf(a) === textOf(b))

/** Events do not report cards. */
const textOf = (entity: EntityView): string => JSON.stringify(healthEntry(entity, { hasA2a: () => false }))
