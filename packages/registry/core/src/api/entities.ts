/** Registered entities: signed writes, and reads by id. */
import type {
  EntityId,
  EntityRecord,
  EntityType,
  Failure,
  Health,
  JsonObject,
  NodeId,
  Operation,
  Result,
  Signs,
  Status,
} from '@rollcall/protocol'
import type { Principal } from '../decisions/principal.ts'
import type { BeatRejection } from './heartbeats.ts'

export interface Entities {
  /** Registers the entity that the operation names. `already_registered` where a live record is known. */
  register(operation: Operation, context: RequestContext): Promise<Result<EntityView>>
  /** Applies a signed update. An operation that sets no field returns the record unchanged. */
  update(id: EntityId, operation: Operation, context: RequestContext): Promise<Result<EntityView>>
  /** Replaces the entity by a tombstone (T1). */
  deregister(id: EntityId, operation: Operation, context: RequestContext): Promise<Result<Deregistered<EntityId>>>
  /**
   * Returns the entity as this node shows it; `fresh` asks its home node for the newest beat within 300 ms. Fails with
   * `entity_not_found`, or during the retention time with `entity_deregistered`, whose details hold the ISO times
   * `deregistered_at` and `purge_after` (T3).
   */
  get(id: EntityId, consistency: 'local' | 'fresh'): Promise<Result<EntityView>>
  /** Like `get`, but asks peers for an entity that this node does not know (G3). */
  locate(id: EntityId): Promise<Result<EntityView>>
  /** Returns entities of any status in ascending order of id. */
  list(filter: ListFilter): { readonly entities: readonly EntityView[]; readonly total: number }
  /** Returns tombstones of entities and developers in ascending order of id, beginning after `after`. */
  tombstones(page: { readonly after: EntityId | undefined; readonly limit: number }): readonly Deregistered<EntityId>[]
}

export interface RequestContext {
  readonly requestId: string
  /** Network address of the caller, for the log. */
  readonly address: string
  /** Without it, the write is that of a caller without a token, and the audit log names nobody. */
  readonly caller?: Principal
}

export interface Deregistered<Id> {
  readonly id: Id
  readonly deregisteredAtMs: number
}

export interface EntityView {
  readonly id: EntityId
  readonly record: EntityRecord
  /** Status on this node (L1). */
  readonly status: Status
  /** True if the entity is active, but its connection is lost (U1). */
  readonly suspect?: boolean
  /** Why it is inactive; undefined before its first beat. */
  readonly inactiveReason?: Signs['inactiveReason']
  /** Absent for an entity of a linked registry; `healthIn` reads both. */
  readonly state?: Health
  /** Its calls fail, here or at the watchers of its instance that pass calls on (H9). */
  readonly isFailing?: boolean
  /** It is active only by the last word of a watcher that is gone, and another watcher knows that it is not up (H2). */
  readonly isOverruled?: boolean
  /** Present if several watchers observe its instance. Returns their entities, first the one whose verdict counts (H2). */
  readonly coObservers?: (() => readonly EntityId[]) | undefined
  /** Time of the newest known beat, in the entity's clock; undefined before the first. */
  readonly lastBeatMs: number | undefined
  /** Wall time up to which `lastBeatMs` is known to be the newest. */
  readonly asOfMs: number
  /** The node that gossiped the newest beat; undefined if this node learned of the beat in another way. */
  readonly homeNode: NodeId | undefined
  /** Two processes recently used this key (L8a). */
  readonly duplicateInstance: boolean
  /** The newest health report of the entity, on its home node only. */
  readonly health: JsonObject | undefined
  /** Address at the relay of this node, if it has one and the entity is exposed (R1). */
  readonly relayUrl?: string | undefined
  /** Handle held by the entity's developer. */
  readonly developerHandle: string | undefined
  /** `registry-host/handle/name`, if the entity holds its name and its developer a handle. */
  readonly fqan: string | undefined
  /** Error that explains why the entity does not hold the name it claims. */
  readonly nameProblem: Failure | undefined
  /** Last heartbeat that this node rejected, if the entity is inactive and has sent no valid heartbeat since. */
  readonly lastRejection: BeatRejection | undefined
}

export interface ListFilter {
  /** Start of the id, for example `zns:e97f`. */
  readonly idPrefix?: string
  /** Only ids greater than this one. Unlike an offset, it does not shift when entities before it are removed. */
  readonly after?: EntityId | undefined
  readonly type?: EntityType
  readonly category?: string
  readonly developerId?: string
  /** Entities of the developer that holds this handle. */
  readonly developerHandle?: string
  readonly limit: number
  readonly offset: number
}
