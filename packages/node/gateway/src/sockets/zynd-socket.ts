/**
 * `WS /v1/entities/{id}/ws`, as used by Zynd's SDKs (zynd-wire.md §6.1): `{timestamp, signature}` every 30 s.
 *
 * The node sends frames only to clients that request them with `?ack=1`. The Python SDK never reads, and fails after
 * sixteen unread frames.
 *
 * Duplicate, old or late heartbeats do not close the socket, and neither does a second process with the same key. These
 * clients would only reconnect every five seconds.
 */
import type { BeatAnswer, RevocationReason } from '@rollcall/core'
import { type Beat, type EntityId, parseZyndFrame } from '@rollcall/protocol'
import type { GatewaySocket } from './gateway-socket.ts'
import { type BeatError, HeartbeatSocket, REVOKED } from './heartbeat-socket.ts'
import type { Caller, SocketContext } from './server-socket.ts'
import type { SweepLimits } from './sweeper.ts'

export class ZyndSocket extends HeartbeatSocket {
  readonly #id: EntityId
  readonly #isAnswered: boolean
  /** Sweep of the last accepted beat, until the next one is missed. */
  #beatAt: number | undefined

  constructor(
    ws: GatewaySocket,
    caller: Caller,
    context: SocketContext,
    entity: { readonly id: EntityId; readonly isAnswered: boolean },
  ) {
    super('zynd', ws, caller, context)
    this.#id = entity.id
    this.#isAnswered = entity.isAnswered
    this.openSession('zynd', [entity.id])
  }

  /** These clients may not read, so pings prove nothing (U2). */
  override onSweep(sweep: number, limits: SweepLimits): void {
    super.onSweep(sweep, limits)
    if (this.#beatAt === undefined || sweep - this.#beatAt < limits.missedBeat) return
    this.#beatAt = undefined
    this.session?.stall()
  }

  protected override onText(text: string): void {
    const beat = parseZyndFrame(text)
    if (!beat.ok) {
      this.rejectFrame(beat.message)
      return
    }
    this.resetMalformedCount()
    void this.processBeat(this.#id, beat.value)
  }

  protected override sendAck(id: EntityId, beat: Beat, answer: BeatAnswer): void {
    this.#beatAt = this.context.sweeper.sweeps
    if (!this.#isAnswered) return
    this.send({
      type: 'ack',
      entity_id: id,
      timestamp: beat.text,
      timestamp_ms: beat.timeMs,
      server_time: this.context.clock.wallMs(),
      next_expected_ms: answer.nextExpectedMs,
      status: answer.status,
    })
  }

  protected override sendError(error: BeatError, message: string): void {
    if (this.#isAnswered) this.send({ type: 'error', entity_id: this.#id, error, message })
  }

  protected override onRevoked(_id: EntityId, reason: RevocationReason): void {
    if (reason === 'superseded') return
    const [error, message] = REVOKED[reason]
    this.sendError(error, message)
    this.close(reason)
  }
}
