/** Heartbeats and the sockets that carry them. */
import type { Beat, BeatOutcome, EntityId, ErrorCode, Failure, JsonObject, Status } from '@rollcall/protocol'
import type { RequestContext } from './entities.ts'

export interface Heartbeats {
  /** Processes one beat and resolves with its single counted outcome (L9). Never rejects. */
  receive(id: EntityId, beat: Beat, source: BeatSource): Promise<BeatAnswer>
  /** Announces a heartbeat socket, so that the registry can end its session. The socket ends it with `close()`. */
  openSession(session: SessionInit): Session
}

export interface BeatSource extends RequestContext {
  readonly session: Session
  readonly health?: JsonObject
}

export interface BeatAnswer {
  readonly outcome: BeatOutcome
  /** Code for the client; absent for `accepted` and `duplicate`. */
  readonly error?: ErrorCode | 'stale_heartbeat'
  readonly message: string
  /** Status of the entity on this node after the beat. */
  readonly status: Status
  /** Milliseconds within which the next beat is expected. */
  readonly nextExpectedMs: number
}

/** Reason why a node rejected a heartbeat of a known entity. */
export interface BeatRejection {
  readonly error: 'clock_skew' | 'signature_invalid'
  readonly message: string
  readonly atMs: number
  /** The key of the entity signed the heartbeat. Otherwise, anyone may have sent it. */
  readonly isSigned: boolean
}

export interface SessionInit {
  readonly kind: 'native' | 'zynd' | 'documented'
  readonly entities: readonly EntityId[]
  /** The session no longer serves this entity (L8c, T1). The socket tells the client, and closes when none is left. */
  onRevoked(id: EntityId, reason: RevocationReason, details?: Failure['details']): void
  /** The node is stopping: the client should connect to another of these nodes. */
  onMoved(nodes: readonly string[]): void
}

export interface Session {
  /** Unique on this node while it runs, ascending: a greater id is a newer session. */
  readonly id: number
  /**
   * Adds an entity to the session. Call it only after an accepted beat: a native session takes the entity over from older
   * ones (L8c), and a claim without a signature proves nothing. Idempotent.
   */
  add(id: EntityId): void
  /** Reports that the client has stopped answering, or that one of its entities has missed a beat (U2). */
  stall(id?: EntityId): void
  /** Reports that the client answers again. */
  resume(): void
  /** Ends the session. Its entities become suspect unless they said goodbye or return soon. */
  close(): void
}

/** Reason why a session no longer serves an entity. */
export type RevocationReason = 'superseded' | 'deregistered' | 'removed' | 'revoked'
