import type { Connection, Stream } from '@libp2p/interface'
import type { LengthPrefixedStream } from '@libp2p/utils'
import type { Clock, Log, MeshHandlers, MeshProtocol, Metrics } from '@rollcall/core'
import { type NodeId, parseNodeId } from '@rollcall/protocol'
import { ANSWERED, framesOf, REJECTED, toError } from './framing.ts'
import { InboundStream } from './inbound-stream.ts'
import { RequestGate } from './request-gate.ts'
import { IDLE_TIMEOUT_MS, LINGER_MS, type MeshLimits, SERVE_TIMEOUT_MS } from './settings.ts'

export interface RequestServerInit {
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly limits: MeshLimits
  readonly onRequest: MeshHandlers['onRequest']
}

/**
 * Answers the requests of peers with bounded concurrency. One deadline covers a request from its first byte to the end
 * of the answer.
 */
export class RequestServer {
  readonly #init: RequestServerInit
  readonly #gate: RequestGate
  readonly #streams = new Set<InboundStream>()

  constructor(init: RequestServerInit) {
    this.#init = init
    this.#gate = new RequestGate({
      runningMax: init.limits.inboundRequestsMax,
      runningPerPeerMax: init.limits.inboundRequestsPerPeerMax,
      waitingMax: init.limits.inboundWaitingMax,
      waitingPerPeerMax: init.limits.inboundWaitingPerPeerMax,
    })
  }

  /** Serves a stream until the peer closes it or leaves it idle. Never rejects. */
  async serve(protocol: MeshProtocol, stream: Stream, connection: Connection): Promise<void> {
    const { clock, log } = this.#init
    const inbound: InboundStream = new InboundStream({ stream, clock, onFinished: () => this.#streams.delete(inbound) })
    this.#streams.add(inbound)
    const peer = parseNodeId(connection.remotePeer.toString())
    try {
      if (peer === undefined) throw new Error('the remote peer id is not a node id')
      let isOpen = true
      while (isOpen) {
        inbound.endAfter(IDLE_TIMEOUT_MS, 'idle for too long')
        isOpen = (await inbound.hasRequest()) && (await this.#serveNext(protocol, inbound, peer))
      }
      inbound.endAfter(LINGER_MS, 'the peer did not close the stream')
      await stream.close({ signal: inbound.gone })
    } catch (thrown) {
      const error = toError(thrown)
      log.debug('request stream failed', { protocol, peer, error: error.message })
      stream.abort(error)
    } finally {
      inbound.done()
    }
  }

  /** Aborts all streams. The results of running handlers are discarded. */
  stop(): void {
    for (const inbound of [...this.#streams]) inbound.end(new Error('mesh stopped'))
  }

  /** Answers the next request of a stream. Resolves with true if another may follow. */
  async #serveNext(protocol: MeshProtocol, inbound: InboundStream, peer: NodeId): Promise<boolean> {
    inbound.endAfter(SERVE_TIMEOUT_MS, 'request deadline exceeded')
    const entering = this.#gate.enter(peer, inbound.gone)
    this.#gauge()
    const leave = await entering
    try {
      inbound.stream.resume()
      const frames = framesOf(inbound.stream, this.#init.limits.requestBytesMax)
      const answer = leave === undefined ? this.#reject() : await this.#answer(protocol, frames, peer, inbound)
      await frames.writeV(answer, { signal: inbound.gone })
      frames.unwrap()
      // A rejected request is still unread, so the stream cannot be reused.
      return leave !== undefined
    } finally {
      leave?.()
      this.#gauge()
    }
  }

  #reject(): Uint8Array[] {
    this.#init.metrics.count('dropped_total', { queue: 'mesh_requests_in', reason: 'full' })
    return [REJECTED]
  }

  /** Returns the frames of the answer. The peer does not receive the reason of a failure. */
  async #answer(
    protocol: MeshProtocol,
    frames: LengthPrefixedStream,
    peer: NodeId,
    { gone, late }: InboundStream,
  ): Promise<Uint8Array[]> {
    const body = (await frames.read({ signal: gone })).subarray()
    try {
      // Keep the slot until the handler ends, even if the peer leaves: otherwise it could start any number of handlers.
      const answer = await unlessAborted(late, this.#init.onRequest(protocol, body, peer))
      const { responseBytesMax } = this.#init.limits
      if (answer.byteLength <= responseBytesMax) return [ANSWERED, answer]
      throw new Error(`response too large: ${answer.byteLength} bytes, limit ${responseBytesMax}`)
    } catch (error) {
      this.#init.log.warn('request handler failed', { protocol, peer, error: String(error) })
      return [REJECTED]
    }
  }

  #gauge(): void {
    this.#init.metrics.gauge('queue_length', this.#gate.waiting, { queue: 'mesh_requests_in' })
  }
}

/** Settles like `work`, or rejects with the reason of `signal` if that aborts first. */
const unlessAborted = <T>(signal: AbortSignal, work: Promise<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort))
  })
