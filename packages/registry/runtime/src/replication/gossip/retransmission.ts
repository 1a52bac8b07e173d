/**
 * Requests missing messages from their origin (G4). If too many are missing or the origin no longer has them, a sync
 * repairs the rest. After a partition a sync is cheaper: it transfers each entry once and without message signatures.
 */
import type { Log, Mesh, ValidationResult } from '@rollcall/core'
import { decodeWith, encode, LIMITS, type NodeId } from '@rollcall/protocol'
import type { MissingMessages } from './gap-detector.ts'

export interface RetransmissionInit {
  readonly mesh: Mesh
  readonly log: Log
  /** Yields the sent messages of a run with numbers `from` to `to`. Stops at the first that is no longer kept. */
  readonly sealed: (run: number, from: number, to: number) => Iterable<Uint8Array>
  readonly receive: (message: Uint8Array) => Promise<ValidationResult>
  /** Syncs with the origin, or with every peer if the origin is not connected: a single peer may withhold entries. */
  readonly sync: (missing: MissingMessages) => void
}

const TIMEOUT_MS = 5_000
/** Bounds the time that encoding or decoding an answer blocks the event loop. */
const ANSWER_BYTES_MAX: number = 256 * 1024

export class Retransmission {
  readonly #init: RetransmissionInit

  constructor(init: RetransmissionInit) {
    this.#init = init
  }

  async request(missing: MissingMessages): Promise<void> {
    const { mesh, log, sync } = this.#init
    const { origin, run, from, to } = missing
    const wanted = to - from + 1
    if (mesh.connectedPeers().includes(origin) && wanted <= LIMITS.repairRangeMax) {
      try {
        const found = await this.#retrieve(origin, run, from, to)
        log.debug('received retransmitted messages', { origin, from, to, found })
        if (found >= wanted) return
      } catch (error) {
        log.debug('retransmission failed; starting a sync', { origin, from, to, error })
      }
    }
    sync(missing)
  }

  answer(body: Uint8Array): Uint8Array {
    const request = decodeWith('repair request', body, 64, (reader) => ({
      run: reader.uint('run'),
      from: reader.uint('from'),
      to: reader.uint('to'),
    }))
    if (!request.ok) throw new Error(request.message)
    const { run, from, to } = request.value
    const messages: Uint8Array[] = []
    let bytes = 0
    for (const message of this.#init.sealed(run, from, Math.min(to, from + LIMITS.repairRangeMax - 1))) {
      bytes += message.length + 8
      // Send at least one message: any single message fits into an answer.
      if (messages.length > 0 && bytes > ANSWER_BYTES_MAX) break
      messages.push(message)
    }
    return encode([messages])
  }

  /** Requests the messages in several answers and processes them. Resolves with the number that the origin had. */
  async #retrieve(origin: NodeId, run: number, from: number, to: number): Promise<number> {
    for (let next = from; next <= to;) {
      const messages = await this.#ask(origin, run, next, to)
      if (messages.length === 0) return next - from
      for (const message of messages) await this.#init.receive(message)
      next += messages.length
    }
    return to - from + 1
  }

  async #ask(origin: NodeId, run: number, from: number, to: number): Promise<Uint8Array[]> {
    const body = encode([run, from, to])
    const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: ANSWER_BYTES_MAX + LIMITS.gossipBytesMax }
    const answer = await this.#init.mesh.request(origin, '/rollcall/repair/1', body, options)
    const decoded = decodeWith('repair answer', answer, options.maxResponseBytes, (reader) =>
      reader.list('messages', LIMITS.repairRangeMax, (items) => items.bytes('message', LIMITS.gossipBytesMax)),
    )
    if (!decoded.ok) throw new Error(decoded.message)
    return decoded.value
  }
}
