/**
 * Common behavior of the three heartbeat sockets. Each heartbeat is processed and counted once (L9). Internal errors
 * affect neither the socket nor the next heartbeat. Clients that send only invalid frames are disconnected.
 *
 * Malformed and rate-limited frames never reach the registry and are counted here. All other outcomes are counted
 * behind the registry port.
 */
import type { BeatAnswer, BeatSource, EntityView, RevocationReason, Session, SessionInit } from '@rollcall/core'
import { payForLookup } from '@rollcall/http'
import type { Beat, BeatOutcome, EntityId, ErrorCode, Failure, JsonObject, Result } from '@rollcall/protocol'
import type { GatewaySocket } from './gateway-socket.ts'
import { type Caller, ServerSocket, type SocketContext } from './server-socket.ts'

export type BeatError = ErrorCode | 'stale_heartbeat' | 'superseded'

/** Error code and message sent when a session ends for an entity. */
export const REVOKED = {
  superseded: ['superseded', 'a newer session of this instance took over'],
  deregistered: ['entity_deregistered', 'the instance was deregistered by its owner'],
  removed: ['removed', 'the operator removed it'],
  revoked: ['secret_revoked', 'the secret of the service was rotated, or the service was removed'],
} as const satisfies Record<RevocationReason, readonly [BeatError, string]>

const NO_OPTIONS = {}

export abstract class HeartbeatSocket extends ServerSocket {
  #source: BeatSource | undefined
  #inFlight = 0
  #malformedFrames = 0
  #badSignatures = 0

  constructor(kind: SessionInit['kind'], ws: GatewaySocket, caller: Caller, context: SocketContext) {
    super(kind, ws, caller, context)
  }

  /** Sends the acknowledgment of an accepted heartbeat. */
  protected abstract sendAck(id: EntityId, beat: Beat, answer: BeatAnswer): void
  /** Sends an error for a rejected heartbeat or frame. */
  protected abstract sendError(error: BeatError, message: string, id?: EntityId): void
  /** Called when the registry revokes an entity from this session (L8c, T1). */
  protected abstract onRevoked(id: EntityId, reason: RevocationReason, details?: Failure['details']): void
  /** Called when the node asks its sessions to move to other nodes. */
  protected onMoved(_nodes: readonly string[]): void {}
  /**
   * Closes the socket after too many consecutive invalid frames. Disabled for sockets whose errors must not affect
   * other entities.
   */
  protected readonly closesOnStrikes: boolean = true

  protected get session(): Session | undefined {
    return this.#source?.session
  }

  protected openSession(kind: SessionInit['kind'], entities: readonly EntityId[]): Session {
    const { address, requestId } = this
    const session = this.context.registry.heartbeats.openSession({
      kind,
      entities,
      onRevoked: (id, reason, details) => this.onRevoked(id, reason, details),
      onMoved: (nodes) => this.onMoved(nodes),
    })
    // Shared by all heartbeats of this socket, to avoid an allocation per heartbeat.
    this.#source = { requestId, address, session }
    return session
  }

  /**
   * Passes a heartbeat to the registry and sends the result to the client. Never rejects.
   *
   * @param prepare Runs before the registry call. A failure rejects the heartbeat.
   */
  protected async processBeat(
    id: EntityId,
    beat: Beat,
    {
      health,
      prepare,
    }: { readonly health?: JsonObject; readonly prepare?: (id: EntityId) => Promise<Failure | undefined> } = NO_OPTIONS,
  ): Promise<void> {
    if (this.#inFlight >= this.context.settings.beatsInFlightMax) {
      this.countBeat('rate_limited')
      this.sendError('rate_limited', 'too many pending heartbeats on this socket', id)
      return
    }
    const { writesPerKey } = this.context.limits
    const isGoodbye = beat.status === 'inactive'
    if (isGoodbye && writesPerKey.isEmpty(id)) {
      this.countBeat('rate_limited')
      this.sendError('rate_limited', 'too many changes of this instance', id)
      return
    }
    this.#inFlight++
    try {
      const source = this.#source
      if (source === undefined) throw new Error('heartbeat received before its session was opened')
      const rejected = prepare === undefined ? undefined : await prepare(id)
      if (rejected !== undefined) {
        this.countBeat('rate_limited')
        this.sendError(rejected.code, rejected.message, id)
        return
      }
      const answer = await this.context.registry.heartbeats.receive(
        id,
        beat,
        health === undefined ? source : { health, ...source },
      )
      // Like other writes, a change of status costs every node. Forged goodbyes do not count against the owner.
      if (isGoodbye && answer.outcome === 'accepted') writesPerKey.take(id)
      if (this.isOpen) this.#onResult(id, beat, answer)
    } catch (error) {
      this.reportError(error, id)
    } finally {
      this.#inFlight--
    }
  }

  /** Finds an entity on this node or on others (G3). */
  protected async locate(id: EntityId): Promise<Result<EntityView>> {
    const { registry, lookup } = this.context
    const known = await registry.entities.get(id, 'local')
    if (known.ok) return known
    const paid = payForLookup(this.context, this.address)
    return paid.ok ? lookup.find(id, 'local') : paid
  }

  protected countBeat(outcome: BeatOutcome): void {
    this.context.metrics.count('heartbeats_total', { outcome })
  }

  /** Rejects a malformed frame. */
  protected rejectFrame(message: string): void {
    this.countBeat('malformed')
    this.sendError('malformed', message)
    if (++this.#malformedFrames >= this.context.settings.strikesMax && this.closesOnStrikes) this.close('malformed')
  }

  protected resetMalformedCount(): void {
    this.#malformedFrames = 0
  }

  protected override onBinary(): void {
    this.rejectFrame('binary frame: expected a text frame')
  }

  protected override onOverLimit(): void {
    this.countBeat('rate_limited')
    this.sendError(
      'rate_limited',
      `too many frames (limit ${this.context.settings.limits.framesPerSecondPerSocket} per second)`,
    )
  }

  protected override onError(error: unknown): void {
    this.reportError(error)
  }

  protected override onEnd(): void {
    this.#source?.session.close()
  }

  /** Logs an internal error with its stack and counts the heartbeat as failed. The socket stays open. */
  protected reportError(error: unknown, id?: EntityId): void {
    this.context.log.error('heartbeat processing failed', { requestId: this.requestId, entityId: id, error })
    this.countBeat('storage_error')
    this.sendError('internal_error', 'internal error; see the node log', id)
  }

  #onResult(id: EntityId, beat: Beat, answer: BeatAnswer): void {
    this.#badSignatures = answer.outcome === 'signature_invalid' ? this.#badSignatures + 1 : 0
    if (answer.outcome === 'deregistered') this.onRevoked(id, 'deregistered')
    else if (answer.error === undefined) {
      if (answer.outcome === 'accepted') this.context.activity.heartbeat(id, answer.status)
      this.sendAck(id, beat, answer)
    } else this.sendError(answer.error, answer.message, id)
    if (this.#badSignatures >= this.context.settings.strikesMax && this.closesOnStrikes) this.close('signature_invalid')
  }
}
