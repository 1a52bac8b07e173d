/**
 * The services that teams offer for calls. Each start of an editor and each round of alerts reads all of them, so they are kept
 * here, and only those that an event has named are read again.
 */
import type { CatalogService, EntityView, Registry, RegistryEvent } from '@rollcall/core'
import type { EntityId, ServiceId } from '@rollcall/protocol'

export interface OfferedService {
  readonly service: CatalogService
  /** Those with an offer, of any status. */
  readonly entities: readonly EntityView[]
  /** The tools that one caller may call. Absent if no rule concerns the service. */
  readonly permitted?: ReadonlySet<string>
}

/** Beyond this number of unread changes, it is cheaper to read all teams again. */
const CHANGED_MAX = 10_000

export class OfferedServices {
  readonly #registry: Registry
  readonly #services = new Map<ServiceId, OfferedService>()
  readonly #serviceOf = new Map<EntityId, ServiceId>()
  readonly #changed = new Set<EntityId>()
  #all: readonly OfferedService[] | undefined
  /** A cluster without teams needs none. */
  #subscriptions: readonly (() => void)[] | undefined
  /** The ids of the teams that were read. Undefined if all must be read again. */
  #teams: string | undefined

  constructor(registry: Registry) {
    this.#registry = registry
  }

  stop(): void {
    for (const end of this.#subscriptions ?? []) end()
    this.#subscriptions = []
  }

  /** Returns the same array until a service has changed. */
  all(): readonly OfferedService[] {
    const { cluster, entities, catalog, events } = this.#registry
    const teams = cluster.teams.list().map(({ id }) => id)
    if (teams.length > 0)
      this.#subscriptions ??= [
        events.subscribe({ listener: (event) => this.#onEvent(event) }),
        catalog.subscribe((id) => this.#note(id)),
      ]
    if (this.#teams !== teams.join()) {
      this.#teams = teams.join()
      this.#all = undefined
      this.#services.clear()
      this.#serviceOf.clear()
      for (const developerId of teams)
        for (const { id, record } of entities.list({ developerId, offset: 0, limit: Number.POSITIVE_INFINITY })
          .entities)
          if (record.profile.callable !== undefined) this.#changed.add(id)
    }
    const due = new Set<ServiceId | undefined>()
    for (const id of this.#changed) {
      const service = catalog.of(id)
      due.add(this.#serviceOf.get(id))
      if (cluster.teams.get(service?.developerId) !== undefined) due.add(service?.id)
    }
    this.#changed.clear()
    for (const id of due) if (id !== undefined) this.#read(id)
    this.#all ??= [...this.#services.values()]
    return this.#all
  }

  #read(id: ServiceId): void {
    const { catalog } = this.#registry
    for (const entity of this.#services.get(id)?.entities ?? [])
      if (this.#serviceOf.get(entity.id) === id) this.#serviceOf.delete(entity.id)
    const service = catalog.get(id)
    const entities = catalog.entities(id).filter(({ record }) => record.profile.callable !== undefined)
    if (entities.length > 0 || this.#services.has(id)) this.#all = undefined
    if (service === undefined || entities.length === 0) return void this.#services.delete(id)
    this.#services.set(id, { service, entities })
    for (const entity of entities) this.#serviceOf.set(entity.id, id)
  }

  #onEvent({ type, entityId, serviceId, developerId }: RegistryEvent): void {
    if (entityId !== undefined) this.#note(entityId)
    else if (serviceId !== undefined) for (const { id } of this.#services.get(serviceId)?.entities ?? []) this.#note(id)
    else if (type === 'gap' || this.#registry.cluster.teams.get(developerId) !== undefined) this.#teams = undefined
  }

  #note(id: EntityId): void {
    if (!this.#teams || this.#changed.add(id).size <= CHANGED_MAX) return
    this.#teams = undefined
    this.#changed.clear()
  }
}
