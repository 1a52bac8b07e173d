/** All services, declared and implied, with one name and one health (H1 to H7). */
import type { EntityRecord, ServiceRecord } from '@rollcall/protocol'
import {
  type DeveloperId,
  type EntityId,
  type Health,
  healthOf,
  type InstanceState,
  type Result,
  type ServiceId,
  type ServiceState,
} from '@rollcall/protocol'
import type { EntityView } from './entities.ts'
import type { ServiceSummary } from './history.ts'
import type { ServiceFilter, ServiceView } from './services.ts'

export interface Catalog {
  get(id: ServiceId): CatalogService | undefined
  /** Returns the service of an entity; undefined for a watcher. */
  of(entity: EntityId): CatalogService | undefined
  /** Returns true if no other entity belongs to its service. Unlike `of`, it computes no hash. */
  isAlone(entity: EntityId): boolean
  /** Returns the service that an id, `NAME` or `TEAM/NAME` means. Fails with `service_not_found` or `ambiguous`. */
  find(text: string): Result<CatalogService>
  /** Returns all that a name reaches. A text is an id, `NAME` or `TEAM/NAME`. A `FullName` reaches only its team. */
  resolve(name: string | FullName): Resolved
  /** Returns the declared service that a DNS label reaches, or else an entity with the name that it reaches (O6). */
  holderOf(label: string): ServiceRecord | EntityRecord | undefined
  /** Returns declared services in ascending order of name, then of id. */
  declared(filter: ServiceFilter): Omit<CatalogPage, 'counts'>
  /** Returns the entities of a service, of any status, in ascending order of id. */
  entities(id: ServiceId): readonly EntityView[]
  instances(id: ServiceId): readonly Instance[]
  /** Reads only the observers of the entity, and so never finds it replaced. */
  instanceOf(entity: EntityId): Instance | undefined
  /** Returns the health of a service that exists. */
  health(id: ServiceId): ServiceHealth | undefined
  /** Returns true if strangers may be among the instances that run, so that a call must name one of them. */
  isContested(id: ServiceId): Promise<boolean>
  /** The first call reads all entities. */
  list(query: CatalogQuery): Promise<CatalogPage>
  watchers(): readonly WatcherView[]
  watcher(id: EntityId): WatcherView | undefined
  /**
   * Calls `listener` with entities whose health or routing may have changed without an event of their own. It must neither throw
   * nor block. Returns the unsubscribe function.
   */
  subscribe(listener: (id: EntityId) => void): () => void
}

/** The two parts of `TEAM/NAME`. */
export interface FullName {
  readonly handle: string
  readonly name: string
}

export interface Resolved {
  /** `find` chooses among them. Several can only share a name without a team, and then take turns in routing. */
  readonly services: readonly CatalogService[]
  /** The entity to which its owner has bound the name. Callers reach no other. */
  readonly bound: EntityView | undefined
  /** Returns the entities that the name reaches, of any status, in ascending order of id. */
  entities(): readonly EntityView[]
}

export interface CatalogService {
  readonly id: ServiceId
  readonly name: string
  readonly developerId: DeveloperId | undefined
  readonly developerHandle: string | undefined
  /** Undefined for an implied service. */
  readonly declared: ServiceView | undefined
}

export interface Instance {
  /** One for each observer. The verdict of the first is the one that counts. */
  readonly entityIds: readonly [EntityId, ...EntityId[]]
  readonly health: Health
  /** Since when it is not healthy. */
  readonly sinceMs: number | undefined
}

export interface ServiceHealth {
  readonly is: ServiceState
  readonly counts: Readonly<Record<InstanceState, number>>
  /** Instances that should run: all but starting and stopped ones. */
  readonly total: number
  /** Time and cause of its latest trouble, or of its stop. */
  readonly sinceMs: number | undefined
  readonly cause: string | undefined
  /** It was stopped, or created without a start, more than a day ago. */
  readonly isIdle: boolean
  /** Of a declared service: the latest change in its stored history. */
  readonly last: ServiceSummary['last']
}

export interface CatalogQuery {
  readonly order: 'worst' | 'name'
  readonly state?: ServiceState | undefined
  /** Only idle services, or only the others. */
  readonly isIdle?: boolean | undefined
  /** Reads all services, so it must be fast. */
  readonly accepts?: ((service: Pick<CatalogService, 'name' | 'developerId'>) => boolean) | undefined
  readonly offset: number
  readonly limit: number
}

export interface CatalogPage {
  readonly services: readonly CatalogService[]
  readonly total: number
  /** Of all services. Idle ones do not count as stopped. */
  readonly counts: Readonly<Record<ServiceState | 'idle', number>>
}

export interface WatcherView {
  readonly entity: EntityView
  readonly name: string
  readonly isPresent: boolean
  /** Since when it is gone. */
  readonly sinceMs: number | undefined
  /** Services in which it has entries, and those of them that no other watcher observes while it is gone. */
  readonly services: number
  readonly unobserved: number
  /** Those of them of which all instances are stopped, while it is gone. */
  readonly stopped: number
}

/** Returns the health of one entity. Other observers of its instance may see more. */
export const healthIn = ({ state, status, suspect, inactiveReason }: EntityView): Health =>
  state ?? healthOf({ isActive: status === 'active', isSuspect: suspect === true, inactiveReason })

/** Returns `TEAM/NAME`, or the name of a service whose owner has no handle. */
export const titleOf = ({ name, developerHandle }: Pick<CatalogService, 'name' | 'developerHandle'>): string =>
  developerHandle === undefined ? name : `${developerHandle}/${name}`
