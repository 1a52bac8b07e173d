/** The feed of transitions, resumable by cursor. */
import type { DeveloperId, EntityId, GoodbyeReason, NodeId, ServiceId } from '@rollcall/protocol'

export interface Events {
  /** Cursor of the newest event: a subscription since it misses nothing from now on. */
  readonly cursor: string
  /**
   * Calls `listener` for every event after the cursor `since`, or from now on without one. If this node no longer holds the
   * cursor, the first event has the type `gap`. The listener must neither throw nor block. Returns the unsubscribe function.
   */
  subscribe(options: { readonly since?: string; readonly listener: (event: RegistryEvent) => void }): () => void
}

export type EntityTransitionKind = 'registered' | 'updated' | 'active' | 'inactive' | 'deregistered'
export type DeveloperTransitionKind = 'developer_registered' | 'developer_updated' | 'developer_deregistered'
export type ServiceTransitionKind = 'service_created' | 'service_updated' | 'service_removed'
export type TransitionKind = EntityTransitionKind | DeveloperTransitionKind | ServiceTransitionKind
/** An active entity became suspect, or is healthy again (U1). */
export type SuspicionKind = 'suspect' | 'recovered'
export type SuspicionReason = 'connection_lost' | 'node_unreachable'
/**
 * Cause of a transition. Active: `beat`. Inactive: `silence`, `goodbye`, `lease_ended`, `revoked` with its token, or
 * `from_future` after the clock of this node was wrong. Deregistered: `owner`, `removed` by an operator, `unused` without any heartbeat, or `from_future`;
 * an instance also `expired`, or `revoked` with its secret. Otherwise `owner`.
 */
export type TransitionReason =
  | 'owner'
  | 'beat'
  | 'silence'
  | 'goodbye'
  | 'lease_ended'
  | 'from_future'
  | 'removed'
  | 'unused'
  | 'expired'
  | 'revoked'
/** Changes of the holder of a handle or name (N1). `*_lost`: an older claim took it from this claimant. */
export type ClaimEventKind =
  'handle_claimed' | 'handle_lost' | 'handle_released' | 'name_registered' | 'name_lost' | 'name_released'

/** An update has changed the verdict on the calls of an instance (H9). `recovered`: it has none anymore. */
export type CallsChange = 'failing' | 'readmitted' | 'recovered'

export interface RegistryEvent {
  readonly cursor: string
  readonly type: TransitionKind | SuspicionKind | ClaimEventKind | 'tools_changed' | 'gap'
  readonly atMs: number
  readonly entityId?: EntityId
  /** Set for events about a developer, a handle or a name. */
  readonly developerId?: DeveloperId
  /** Set for events about a service or one of its instances. */
  readonly serviceId?: ServiceId
  readonly handle?: string
  readonly fqan?: string
  /** The new holder of what was lost. */
  readonly holder?: EntityId
  readonly name?: string
  readonly category?: string
  readonly from?: string
  readonly to?: string
  /** Cause of a transition, or of the loss of a claim. */
  readonly reason?: TransitionReason | SuspicionReason | 'conflict_duplicate_name'
  /** Reason that a goodbye stated. */
  readonly goodbyeReason?: GoodbyeReason
  readonly calls?: CallsChange
  /** Hashes after and before `tools_changed`. */
  readonly toolsHash?: string
  readonly previousToolsHash?: string
  readonly homeNode?: NodeId
  /** This node made the change and gossips it. */
  readonly isOwn?: boolean
}
