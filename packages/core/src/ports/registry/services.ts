/** Services with an owner, and their instances (O1 to O6). */
import type { DeveloperId, EntityId, Operation, Result, ServiceId, ServiceRecord } from '@rollcall/protocol'
import type { Deregistered, EntityView, RequestContext } from './entities.ts'
import { isRouted, mergeObserved, type Observable } from './observed.ts'

export interface Services {
  /** Creates or updates the service that the operation names. Fails with `already_registered` or `service_not_found`. */
  apply(operation: Operation, context: RequestContext): Promise<Result<ServiceView>>
  /** Replaces a service by a tombstone. Its instances are removed. */
  remove(operation: Operation, context: RequestContext): Promise<Result<Deregistered<ServiceId>>>
  get(id: ServiceId): ServiceView | undefined
  /** Like `get`, but asks peers for a service that this node does not know (G3). */
  locate(id: ServiceId): Promise<Result<ServiceView>>
  /**
   * Returns the service of the developer with this handle. Without a handle, returns the service that holds the bare name;
   * undefined if entities without a service hold it.
   */
  find(of: { readonly handle?: string | undefined; readonly name: string }): ServiceView | undefined
  /** Returns services in ascending order of name, then of id. */
  list(filter: ServiceFilter): { readonly services: readonly ServiceView[]; readonly total: number }
  /** Returns the instances of any status, in ascending order of id. */
  instances(id: ServiceId): readonly EntityView[]
}

export interface ServiceFilter {
  readonly name?: string | undefined
  readonly developerId?: string | undefined
  readonly limit: number
  readonly offset: number
}

export interface ServiceView {
  readonly id: ServiceId
  readonly record: ServiceRecord
  /** Handle held by the owner. */
  readonly developerHandle: string | undefined
  /** `registry-host/handle/name`, if the owner holds a handle. */
  readonly fqan: string | undefined
  /** True if the name without a handle reaches this service (O6). */
  readonly holdsName: boolean
  /** The holder of the bare name if that is somebody else, or an older claim that gets it when the owner's entities are gone. */
  readonly rival: NameClaim | undefined
  /** Time after which inactive instances disappear. */
  readonly expireMs: number
}

export interface NameClaim {
  /** Id of a service or of an entity. */
  readonly id: EntityId
  readonly name: string
  readonly developerId: DeveloperId | undefined
  readonly developerHandle: string | undefined
}

/**
 * Returns the entities to which callers are sent: the active ones that are not suspect, or else all active ones (U1). Filter
 * before calling it, so that a false report can empty no answer. An endpoint with several watchers appears once.
 */
export const routable = <T extends Observable>(entities: readonly T[]): T[] => {
  const active = entities.filter(isRouted)
  const healthy = active.filter(({ suspect }) => suspect !== true)
  return mergeObserved(healthy.length > 0 ? healthy : active)
}
