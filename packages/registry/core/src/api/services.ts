/** Writes to services with an owner (O1 to O6). The catalog reads them. */
import type { DeveloperId, EntityId, Operation, Result, ServiceId, ServiceRecord } from '@rollcall/protocol'
import type { Confirmation } from './cluster.ts'
import type { Deregistered, RequestContext } from './entities.ts'

export interface Services {
  /** Creates or updates the service that the operation names. Fails with `already_registered` or `service_not_found`. */
  apply(operation: Operation, context: RequestContext): Promise<Result<ServiceView>>
  /** Replaces a service by a tombstone. Its instances are removed. */
  remove(operation: Operation, context: RequestContext): Promise<Result<Deregistered<ServiceId>>>
  /** Waits a moment for the full nodes to have all changes of a service that this node has. */
  confirmation(id: ServiceId): Promise<Confirmation>
  /** Asks the peers for a service that this node does not know (G3). */
  locate(id: ServiceId): Promise<Result<ServiceView>>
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
