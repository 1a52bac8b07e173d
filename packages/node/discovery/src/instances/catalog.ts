import { type Clock, type EntityView, isRouted, routeRankOf } from '@rollcall/core'
import { type EntityId, foldText } from '@rollcall/protocol'
import { endpointOf } from './address.ts'
import { healthEntry } from './consul-entry.ts'
import type { Groups } from './groups.ts'
import { tagsOf } from './labels.ts'

export interface Service {
  /** Active and inactive instances. */
  readonly entities: Map<EntityId, EntityView>
  /** Tags of the active instances, by the form in which they compare. The empty tag counts all instances. */
  readonly tags: Map<string, { readonly text: string; count: number }>
  /** Greater after each change of an instance or a name. */
  index: number
}

/** Name that stands for the list of all services. */
export const ALL_SERVICES = ''
/** Name that stands for the instances of all services. */
export const ALL_INSTANCES = '*'

interface Placed {
  readonly entity: EntityView
  readonly groups: readonly string[]
}

/**
 * Instances with an HTTP address by their group, each group with the number of its latest change. The cost of a change
 * does not depend on the number of entities.
 */
export class ServiceCatalog {
  readonly groups: Groups
  readonly #services = new Map<string, Service>()
  readonly #placed = new Map<EntityId, Placed>()
  readonly #listeners = new Map<string, Set<() => void>>()
  #latest: number
  /** Latest change of the names or tags of active services. */
  #listIndex: number
  /** Latest removal of a service. Stands for all services that do not exist. */
  #removedIndex: number

  constructor(clock: Clock, groups: Groups) {
    this.groups = groups
    // Microseconds, so that the numbers continue to rise after a restart.
    this.#latest = Math.round(1_000 * clock.wallMs())
    this.#listIndex = this.#latest
    this.#removedIndex = this.#latest
  }

  /** Services by the key of their group. */
  get services(): ReadonlyMap<string, Service> {
    return this.#services
  }

  /** Returns the service that a name reaches. */
  find(name: string): Service | undefined {
    return this.#services.get(this.groups.resolve(name))
  }

  /** Returns the number of the latest change of a service. */
  indexOf(name: string): number {
    if (name === ALL_INSTANCES) return this.#latest
    return name === ALL_SERVICES ? this.#listIndex : (this.find(name)?.index ?? this.#removedIndex)
  }

  /** Returns the number of entries in the list of a service. */
  sizeOf(name: string): number {
    if (name === ALL_INSTANCES) return this.#placed.size
    return name === ALL_SERVICES ? this.#services.size : (this.find(name)?.entities.size ?? 0)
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
    const before = this.#placed.get(id)
    const after = entity && endpointOf(entity) && { entity, groups: this.groups.groupsOf(id) }
    if (before === after || (before !== undefined && after !== undefined && areAlike(before, after))) return
    // The addition comes first, so that a tag that stays is never counted as removed.
    if (after === undefined) this.#placed.delete(id)
    else {
      this.#placed.set(id, after)
      for (const group of after.groups) this.#add(group, after.entity)
    }
    if (before !== undefined)
      for (const group of before.groups) this.#remove(group, before.entity, after?.groups.includes(group) === true)
  }

  /** Notes that a short name reaches another group. */
  moved(name: string, ...groups: readonly (string | undefined)[]): void {
    const known = groups.flatMap((group) => (group !== undefined && this.#services.has(group) ? group : []))
    if (known.length === 0) return
    this.#removedIndex = this.#changed(name)
    this.#listIndex = this.#changed(ALL_SERVICES)
    for (const group of known) this.#touch(group)
  }

  #add(group: string, entity: EntityView): void {
    const service = this.#services.get(group) ?? { entities: new Map(), tags: new Map(), index: 0 }
    this.#services.set(group, service)
    service.entities.set(entity.id, entity)
    this.#touch(group)
    this.#count(service, entity, 1)
  }

  #remove(group: string, entity: EntityView, isReplaced: boolean): void {
    const service = this.#services.get(group)
    if (service === undefined) return
    if (!isReplaced) service.entities.delete(entity.id)
    this.#touch(group)
    this.#count(service, entity, -1)
    if (service.entities.size > 0) return
    this.#services.delete(group)
    this.#removedIndex = service.index
  }

  #count({ tags }: Service, entity: EntityView, change: 1 | -1): void {
    if (!isRouted(entity)) return
    for (const text of ['', ...tagsOf(entity)]) {
      const key = foldText(text)
      const tag = tags.get(key) ?? { text, count: 0 }
      const isNew = tag.count === 0
      tag.count += change
      if (tag.count === 0) tags.delete(key)
      else tags.set(key, tag)
      if (isNew || tag.count === 0) this.#listIndex = this.#changed(ALL_SERVICES)
    }
  }

  #touch(group: string): void {
    for (const name of [ALL_INSTANCES, ...this.groups.namesOf(group)]) this.#changed(name)
    const service = this.#services.get(group)
    if (service !== undefined) service.index = this.#changed(group)
  }

  #changed(name: string): number {
    const listeners = this.#listeners.get(name)
    if (listeners !== undefined && this.#listeners.delete(name)) for (const listener of listeners) listener()
    return ++this.#latest
  }
}

const areAlike = ({ entity: a, groups }: Placed, { entity: b, groups: others }: Placed): boolean =>
  a.state?.is === b.state?.is &&
  routeRankOf(a) === routeRankOf(b) &&
  (a.coObservers === undefined) === (b.coObservers === undefined) &&
  String(groups) === String(others) &&
  (a.record === b.record || textOf(a) === textOf(b))

/** Returns what clients see or select by. Events do not report cards. */
const textOf = (entity: EntityView): string => {
  const { tags, category, labels, observedBy } = entity.record.profile
  const entry = healthEntry({ entity, service: '', state: 'passing' }, { hasA2a: () => false })
  return JSON.stringify([entry, tags, category, labels, observedBy])
}
