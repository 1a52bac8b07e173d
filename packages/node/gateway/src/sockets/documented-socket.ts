/**
 * `WS /v1/heartbeat`, as described in Zynd's documentation (zynd-wire.md §6.2). One socket carries many entities, and
 * each frame names its entity. Errors never close the socket, because the other entities on it are not at fault.
 */
import type { BeatAnswer, RevocationReason } from '@rollcall/core'
import { type Beat, type EntityId, type Failure, LIMITS, parseDocumentedFrame } from '@rollcall/protocol'
import type { GatewaySocket } from './gateway-socket.ts'
import { type BeatError, HeartbeatSocket, REVOKED } from './heartbeat-socket.ts'
import type { Caller, SocketContext } from './server-socket.ts'
import type { SweepLimits } from './sweeper.ts'

export class DocumentedSocket extends HeartbeatSocket {
  protected override readonly closesOnStrikes = false
  readonly #seen = new Set<EntityId>()
  /** Sweep of the last accepted beat of each entity that has missed none since, oldest first. */
  readonly #beatAt = new Map<EntityId, number>()

  constructor(ws: GatewaySocket, caller: Caller, context: SocketContext) {
    super('documented', ws, caller, context)
    this.openSession('documented', [])
  }

  override onSweep(sweep: number, limits: SweepLimits): void {
    super.onSweep(sweep, limits)
    for (const [id, beatAt] of this.#beatAt) {
      if (sweep - beatAt < limits.missedBeat) return
      this.#beatAt.delete(id)
      this.session?.stall(id)
    }
  }

  protected override onText(text: string): void {
    const frame = parseDocumentedFrame(text)
    if (!frame.ok) {
      this.rejectFrame(frame.message)
      return
    }
    this.resetMalformedCount()
    const { entityId, beat } = frame.value
    if (this.#seen.has(entityId)) void this.processBeat(entityId, beat)
    else if (this.#seen.size < LIMITS.sessionEntitiesMax)
      void this.processBeat(entityId, beat, { prepare: this.#locate })
    else {
      this.countBeat('rate_limited')
      this.sendError('rate_limited', `too many entities on this socket (limit ${LIMITS.sessionEntitiesMax})`, entityId)
    }
  }

  /** Looks up an entity that may be known only to peers (G3). If it is unknown, the registry rejects the heartbeat. */
  readonly #locate = async (id: EntityId): Promise<Failure | undefined> => {
    const found = await this.locate(id)
    if (!found.ok) return found.code === 'rate_limited' ? found : undefined
    if (!this.isOpen) return undefined
    this.#seen.add(id)
    this.session?.add(id)
    return undefined
  }

  protected override sendAck(id: EntityId, beat: Beat, answer: BeatAnswer): void {
    this.#beatAt.delete(id)
    this.#beatAt.set(id, this.context.sweeper.sweeps)
    this.send({
      type: 'ack',
      agent_id: id,
      timestamp: beat.text,
      server_time: this.context.clock.wallMs(),
      next_expected_ms: answer.nextExpectedMs,
      status: answer.status,
    })
  }

  protected override sendError(error: BeatError, message: string, id?: EntityId): void {
    this.send({ type: 'error', agent_id: id, error, message })
  }

  protected override onRevoked(id: EntityId, reason: RevocationReason): void {
    if (reason === 'superseded') return
    this.#seen.delete(id)
    const [error, message] = REVOKED[reason]
    this.sendError(error, message, id)
  }
}
