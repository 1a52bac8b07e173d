/** Developers: their records and keys (N1, N2). */
import type { DeveloperId, DeveloperProfile, DeveloperRecord, Operation, Result } from '@rollcall/protocol'
import type { Deregistered, RequestContext } from './entities.ts'

export interface Developers {
  /**
   * Applies an operation that a developer signed about itself: registration, update, claim or release of a handle. A
   * developer known only by proofs of its entities must register first (N2). Fails with `developer_not_found`,
   * `already_registered`, `form_mismatch` or `conflict_duplicate_name` (with `holder`).
   */
  apply(id: DeveloperId, operation: Operation, context: RequestContext): Promise<Result<DeveloperView>>
  /** Replaces a developer by a tombstone (T1). Its entities stay. */
  deregister(id: DeveloperId, operation: Operation, context: RequestContext): Promise<Result<Deregistered<DeveloperId>>>
  /** Returns a developer known by its own record or by the proof of a live entity. Asks peers if this node knows neither. */
  get(id: DeveloperId): Promise<Result<DeveloperView>>
  /** Verifies a developer's signature over a message that changes no state. */
  isSignedBy(id: DeveloperId, message: Uint8Array, signature: Uint8Array): Promise<Result<boolean>>
}

/** A developer as this node knows it: a function of replicated state. */
export interface DeveloperView {
  readonly id: DeveloperId
  readonly publicKey: Uint8Array
  /** Its own record; undefined if it is known only by proofs of its entities. */
  readonly record: DeveloperRecord | undefined
  readonly profile: DeveloperProfile
  /** The handle it holds. */
  readonly handle: string | undefined
  /** A handle it claims while another developer holds it by an older claim. */
  readonly handleConflict: { readonly handle: string; readonly holder: DeveloperId } | undefined
  /** Number of live entities with its proof. */
  readonly entities: number
  /** Time of its registration, or of its oldest live entity. */
  readonly sinceMs: number
  /** Time of its newest operation, or `sinceMs`. */
  readonly updatedAtMs: number
}
