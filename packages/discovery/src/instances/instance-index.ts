/**
 * The index of live instances, for DNS, Consul and Traefik. The registry has no lookup by name, so the index reads all
 * entities once and then follows the events. It is built on first use.
 *
 * It always has the ids of the active instances of each service. The catalog with addresses and tags needs the profiles in
 * memory, so it exists only while clients ask for it.
 */

import type { Clock, Entities, EntityView, Events, RegistryEvent } from '@rollcall/core'
import { nextIteration, PAGE } from '@rollcall/gateway'
import type { EntityId } from '@rollcall/protocol'
import { ServiceCatalog } from './catalog.ts'
import { serviceNameOf } from './labels.ts'

/** Parts of the registry port that the index uses. */
export interface InstanceRegistry {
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
  /** Active instances by service. Those that are active longest come first, so that new ones cannot displace them. */
  readonly #ids = new Map<string, Set<EntityId>>()
  readonly #names = new Map<EntityId, string>()
  #catalog: { readonly value: ServiceCatalog; readonly built: Promise<void>; usedMs: number } | undefined
  #unsubscribe: (() => void) | undefined
  /** True if the ids are needed without the catalog. */
  #isKept = false

  constructor(registry: InstanceRegistry, clock: Clock) {
    this.#registry = registry
    this.#clock = clock
  }

  /** Must resolve before `active` is called. */
  load(): Promise<void> {
    this.#isKept = true
    return this.#read(undefined)
  }

  async catalog(): Promise<ServiceCatalog> {
    if (this.#catalog === undefined) {
      const value = new ServiceCatalog(this.#clock)
      this.#catalog = { value, built: this.#read(value), usedMs: 0 }
    }
    const { value, built } = this.#catalog
    this.#catalog.usedMs = this.#clock.monotonicMs()
    await built
    return value
  }

  /** Returns active instances of a service, or the active entity whose id has these 32 hexadecimal digits. */
  active(name: string, limit: number): readonly EntityView[] {
    const isId = /^[0-9a-f]{32}$/.test(name)
    const found: EntityView[] = []
    for (const id of isId ? [`zns:${name}`, `zns:svc:${name}`] : (this.#ids.get(name) ?? [])) {
      const entity = this.#entity(id)
      if (entity?.status === 'active') found.push(entity)
      // Nodes remove some entities without an event, such as those with operations from the future.
      else if (entity === undefined && !isId) this.#list(id as EntityId, undefined)
      if (found.length === limit) break
    }
    return found
  }

  /** Ends the subscription to events. The index can still be read. */
  stop(): void {
    this.#unsubscribe?.()
    this.#unsubscribe = undefined
  }

  async #read(catalog: ServiceCatalog | undefined): Promise<void> {
    this.#unsubscribe ??= this.#registry.events.subscribe({ listener: (event) => this.#follow(event) })
    const limit = catalog === undefined ? IDS_PAGE : PAGE
    let after: EntityId | undefined
    do {
      const { entities } = this.#registry.entities.list({ after, limit, offset: 0 })
      for (const entity of entities) {
        this.#list(entity.id, entity)
        catalog?.replace(entity.id, entity)
      }
      after = entities.length < limit ? undefined : entities.at(-1)?.id
      await nextIteration()
    } while (after !== undefined)
  }

  #follow({ entityId: id }: RegistryEvent): void {
    if (id === undefined) return
    if (this.#catalog !== undefined && this.#clock.monotonicMs() - this.#catalog.usedMs > IDLE_MS)
      this.#catalog = undefined
    if (this.#catalog === undefined && !this.#isKept) {
      this.stop()
      this.#ids.clear()
      this.#names.clear()
      return
    }
    const entity = this.#entity(id)
    this.#list(id, entity)
    this.#catalog?.value.replace(id, entity)
  }

  #entity(idPrefix: string): EntityView | undefined {
    return this.#registry.entities.list({ idPrefix, limit: 1, offset: 0 }).entities[0]
  }

  /** Lists an entity under its service while it is active. */
  #list(id: EntityId, entity: EntityView | undefined): void {
    const name = entity?.status === 'active' ? serviceNameOf(entity) : ''
    const before = this.#names.get(id) ?? ''
    if (name === before) return
    const others = this.#ids.get(before)
    others?.delete(id)
    if (others?.size === 0) this.#ids.delete(before)
    if (name === '') {
      this.#names.delete(id)
      return
    }
    this.#names.set(id, name)
    this.#ids.set(name, (this.#ids.get(name) ?? new Set<EntityId>()).add(id))
  }
}

/** Keeps one index for each view of the registry. Principals that see the same share it, whichever protocol they use. */
export class InstanceIndexes {
  readonly #clock: Clock
  readonly #indexes = new Map<InstanceRegistry, InstanceIndex>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  of(registry: InstanceRegistry): InstanceIndex {
    const index = this.#indexes.get(registry) ?? new InstanceIndex(registry, this.#clock)
    this.#indexes.set(registry, index)
    return index
  }

  stop(): void {
    for (const index of this.#indexes.values()) index.stop()
  }
}
