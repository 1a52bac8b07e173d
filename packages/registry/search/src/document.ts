import type { EntityId, EntityLabels, EntityType, ServiceId, ToolList } from '@rollcall/protocol'

/** Status of an entity as this node shows it. */
export type SearchStatus = 'active' | 'inactive'

/** Searchable fields of an entity, derived from the state of the registry. */
export interface SearchDocument {
  readonly id: EntityId
  readonly type: EntityType
  readonly name: string
  readonly category: string
  readonly tags: readonly string[]
  readonly summary: string
  /** Skills and other words the entity declares of itself. */
  readonly capabilityWords: readonly string[]
  readonly tools?: ToolList | undefined
  readonly version?: string | undefined
  readonly labels?: EntityLabels | undefined
  /** Service of which the entity is an instance. */
  readonly serviceId?: ServiceId | undefined
  readonly developerId?: string | undefined
  readonly developerHandle?: string
  /** Full name, `host/handle/name`; compared without case and without `zns://`. */
  readonly fqan?: string
  /** Provider: the proven developer, or else the host of the endpoint. Undefined if neither is known. */
  readonly provider?: string | undefined
  /** Milliseconds since 1970. */
  readonly registeredAtMs: number
  readonly status: SearchStatus
  /** True if the entity is active, but its connection is lost. */
  readonly isSuspect?: boolean
  /** Time of the last beat the cluster knows, milliseconds since 1970; 0 if it never beat. Orders browsing. */
  readonly lastActiveMs: number
}
