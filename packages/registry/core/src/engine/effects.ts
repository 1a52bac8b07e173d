/** Results of a step as data. They must be applied in this order: persist, publish, reindex, observe, answer. */
import type {
  BeatOutcome,
  Delta,
  EntityId,
  EntityRecord,
  Entry,
  Failure,
  Feature,
  GoodbyeReason,
  NodeId,
  Result,
  ServiceId,
  SignedDecision,
  Status,
} from '@rollcall/protocol'
import type {
  CallsChange,
  RegistryEvent,
  RevocationReason,
  SuspicionReason,
  TransitionKind,
  TransitionReason,
} from '../api/index.ts'
import type { AuditLink } from '../audit/chain.ts'
import type { Shown } from '../kinds/entry-rules.ts'
import type { Claim } from '../names/claims.ts'
import type { StoreOp } from '../ports/store.ts'
import type { Token } from './events.ts'

export interface Effects {
  readonly store: readonly StoreOp[]
  /** True if a caller waits for durability. */
  readonly durable: boolean
  /** Changes made by this node, to be gossiped. */
  readonly publish: readonly Delta[]
  /** Entities whose search document may have changed. */
  readonly reindex: readonly EntityId[]
  /** Records that this step replaced or removed. */
  readonly replaced: readonly EntityRecord[]
  /** What this step has added to the audit chain. */
  readonly links: readonly AuditLink[]
  readonly transitions: readonly TransitionNote[]
  /** Active entities that became suspect or recovered (U1). */
  readonly suspicions: readonly SuspicionNote[]
  /** Changed holders and lost claims of handles and names (N1). */
  readonly claims: readonly ClaimChange[]
  readonly notices: readonly Notice[]
  /** Sessions on this node that no longer serve an entity. */
  readonly revoke: readonly Revocation[]
  readonly answers: readonly Answer[]
  /** True if the tick has more work to do. The next one should follow immediately. */
  readonly isUnfinished: boolean
}

/** An accepted transition, as reported by events, metrics and the audit chain. */
export interface TransitionNote {
  readonly kind: TransitionKind
  readonly id: EntityId
  /** Texts that describe the entry. After its end, those of the last record. */
  readonly labels: Pick<RegistryEvent, 'name' | 'category' | 'developerId'>
  readonly from: Shown | 'unknown'
  /** `deregistered`: the entry was removed and left no tombstone. */
  readonly to: Shown | 'deregistered'
  readonly reason: TransitionReason
  readonly goodbyeReason?: GoodbyeReason | undefined
  readonly calls?: CallsChange | undefined
  /** Service of an instance. */
  readonly serviceId?: ServiceId | undefined
  readonly homeNode: NodeId | undefined
  /** Time of the latest operation or heartbeat. */
  readonly changedAtMs: number
  /** True if this node made the change and gossips it. Undefined for removals, which are never gossiped. */
  readonly isOwn: boolean | undefined
  readonly atMs: number
}

/** A change of `suspect`. It is no transition, because the status stays. */
export interface SuspicionNote {
  readonly id: EntityId
  readonly name: string
  readonly category: string
  readonly serviceId: ServiceId | undefined
  /** Undefined if the entity has recovered. */
  readonly reason: SuspicionReason | undefined
  readonly atMs: number
}

/** A changed holder of a handle or name. */
export interface ClaimChange {
  readonly claim: Claim
  readonly before: EntityId | undefined
  readonly holder: EntityId | undefined
  /** Live claimants that lost the claim in this step. */
  readonly lost: readonly EntityId[]
  readonly atMs: number
}

/** Conditions to log and count. They have no other effect. */
export type Notice =
  | { readonly type: 'duplicate_instance'; readonly id: EntityId; readonly address: string; readonly other: string }
  | { readonly type: 'decision'; readonly decision: SignedDecision }
  /** The system clock moved by more than the skew relative to the monotonic clock (C5). */
  | { readonly type: 'clock_step'; readonly stepMs: number }
  /** The clock of this node differs from those of most members, or agrees again (C6). */
  | { readonly type: 'clock_wrong' | 'clock_right' }
  /** Number of entries with operations from the future, which were removed or got a new time (C7). */
  | { readonly type: 'future_removed'; readonly entries: number }
  /** The node rejects registrations because its capacity is used up, or accepts them again (B3). */
  | { readonly type: 'full' | 'not_full'; readonly units: number }
  /** Nodes without this feature are refused from now on (V6). */
  | { readonly type: 'feature_used'; readonly feature: Feature }
  /** The node has caught up after its start (S4). */
  | { readonly type: 'ready'; readonly syncedPeers: number }
  | { readonly type: 'late'; readonly lateMs: number }
  /** A sync did not count as complete, because an entry of the peer was rejected as from the future (S4). */
  | { readonly type: 'sync_rejected'; readonly peer: NodeId; readonly ready: boolean }
  /** The audit chain of a member no longer contains a link that it signed (A1a). */
  | { readonly type: 'audit_rewritten'; readonly peer: NodeId; readonly link: number; readonly knownLink: number }
  | { readonly type: 'rejected'; readonly id: EntityId; readonly from: NodeId; readonly reason: RejectionReason }

/** Reason for rejecting an entry of a peer. Append only. */
export type RejectionReason =
  'from_future' | 'removed' | 'unused' | 'full' | 'deregistered' | 'revoked' | 'expired' | 'incomplete'

export interface Revocation {
  readonly id: EntityId
  readonly reason: RevocationReason
  /** Limits the revocation to one superseded session. Undefined ends all sessions of the entity. */
  readonly sessionId?: number
  /** Evidence for the client (O8). */
  readonly details?: Failure['details']
}

export type Answer =
  | {
      readonly token: Token
      readonly kind: 'operation'
      readonly result: Result<{ readonly id: EntityId; readonly timeMs: number }>
      /** Entry as a successful operation left it. A later event of the same step may have replaced it already. */
      readonly entry?: Entry | undefined
    }
  | { readonly token: Token; readonly kind: 'beat'; readonly outcome: BeatOutcome; readonly status: Status }
