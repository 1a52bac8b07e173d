/**
 * The index of live instances, for DNS, Consul and Traefik. Asking the catalog for each query would be too slow, so the
 * index reads all entities once and then follows the events. It is built on first use.
 *
 * It always has the groups with the ids of their members. The catalog with addresses and tags needs the profiles in
 * memory, so it exists only while clients ask for it.
 */

import type { Clock, Entities, EntityView, Events, Names, RegistryEvent } from '@rollcall/core'
import { nextIteration, PAGE } from '@rollcall/http'
import type { EntityId } from '@rollcall/protocol'
import { ServiceCatalog } from './catalog.ts'
import { Groups, type NameCatalog } from './groups.ts'

/** Parts of the registry port that the index uses. */
export interface InstanceRegistry {
  readonly catalog: NameCatalog
  readonly names: Pick<Names, 'handleOf'>
  readonly entities: Pick<Entities, 'list'>
  readonly events: Pick<Events, 'subscribe'>
}

/** Time without a request after which the catalog is deleted. Longer than any request can wait. */
const IDLE_MS = 3_600_000

/** Entities read at once if their profiles are not needed. */
const IDS_PAGE = 200

export class InstanceIndex {
  readonly #registry: InstanceRegistry
  readonly #clock: Clock
  #groups: Groups
  #catalog: { readonly value: ServiceCatalog; readonly built: Promise<void>; usedMs: number } | undefined
  #unsubscribe: (() => void) | undefined
  /** True if the groups are needed without the catalog. */
  #isKept = false

  constructor(registry: InstanceRegistry, clock: Clock) {
    this.#registry = registry
    this.#clock = clock
    this.#groups = this.#noGroups()
  }

  /** Must resolve before `groups` is read. */
  load(): Promise<void> {
    this.#isKept = true
    return this.#read(IDS_PAGE)
  }

  get groups(): Groups {
    return this.#groups
  }

  async catalog(): Promise<ServiceCatalog> {
    if (this.#catalog === undefined) {
      const value = new ServiceCatalog(this.#clock, this.#groups)
      this.#catalog = { value, built: Promise.resolve().then(() => this.#read(PAGE)), usedMs: 0 }
    }
    const { value, built } = this.#catalog
    this.#catalog.usedMs = this.#clock.monotonicMs()
    await built
    return value
  }

  /** Returns an entity as the registry has it now. */
  entity(id: EntityId): EntityView | undefined {
    const entity = this.#registry.entities.list({ idPrefix: id, limit: 1, offset: 0 }).entities[0]
    // Nodes remove some entities without an event, such as those with operations from the future.
    if (entity === undefined) this.#set(id, undefined)
    return entity
  }

  /** Ends the subscription to events. The index can still be read. */
  stop(): void {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
  }

  #noGroups(): Groups {
    return new Groups(this.#registry.catalog, (name, from, to) => this.#catalog?.value.moved(name, from, to))
  }

  async #read(limit: number): Promise<void> {
    this.#unsubscribe ??= this.#subscribe()
    let after: EntityId | undefined
    do {
      const { entities } = this.#registry.entities.list({ after, limit, offset: 0 })
      for (const entity of entities) this.#set(entity.id, entity)
      after = entities.length < limit ? undefined : entities.at(-1)?.id
      await nextIteration()
    } while (after !== undefined)
  }

  #subscribe(): () => void {
    const { events, catalog } = this.#registry
    const ends = [
      events.subscribe({ listener: (event) => this.#follow(event) }),
      catalog.subscribe((id) => this.#set(id, this.entity(id))),
    ]
    return () => {
      for (const end of ends) end()
    }
  }

  #follow({ type, entityId, developerId, serviceId, name }: RegistryEvent): void {
    if (this.#catalog !== undefined && this.#clock.monotonicMs() - this.#catalog.usedMs > IDLE_MS)
      this.#catalog = undefined
    if (this.#catalog === undefined && !this.#isKept) {
      this.stop()
      this.#groups = this.#noGroups()
      return
    }
    if (entityId !== undefined) {
      const entity = this.entity(entityId)
      if (entity !== undefined) this.#set(entityId, entity)
    }
    if (type.startsWith('handle_') && developerId !== undefined) {
      const owned = this.#registry.entities.list({ developerId, limit: Number.MAX_SAFE_INTEGER, offset: 0 })
      for (const entity of owned.entities) this.#set(entity.id, entity)
    }
    if (type.startsWith('service_') && serviceId !== undefined && name !== undefined)
      this.#groups.setService({ id: serviceId, name }, developerId && this.#registry.names.handleOf(developerId))
  }

  #set(id: EntityId, entity: EntityView | undefined): void {
    this.#groups.set(id, entity)
    this.#catalog?.value.replace(id, entity)
  }
}
