import type { Connection, Stream } from '@libp2p/interface'
import { type Clock, MeshError, type MeshProtocol, type Metrics, type RequestOptions } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { ANSWERED, framesOf, isTooLarge, toError } from './framing.ts'
import { IdleStreams } from './idle-streams.ts'
import { RequestGate } from './request-gate.ts'
import { type MeshLimits, STREAMS_PER_PROTOCOL_MAX } from './settings.ts'

export interface RequestClientInit {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly limits: MeshLimits
  /** Returns the connection to use for a peer; undefined if none is open. */
  connectionTo(peer: NodeId): Connection | undefined
}

/**
 * Sends requests to peers, one at a time per stream. Never dials: without a connection, a request fails with
 * `unreachable` at once.
 */
export class RequestClient {
  readonly #init: RequestClientInit
  readonly #gate: RequestGate
  readonly #idle: IdleStreams
  readonly #underWay = new Set<AbortController>()
  #stopped = false

  constructor(init: RequestClientInit) {
    this.#init = init
    this.#idle = new IdleStreams(init.clock)
    this.#gate = new RequestGate({
      runningMax: init.limits.outboundRequestsMax,
      runningPerPeerMax: init.limits.outboundRequestsPerPeerMax,
      waitingMax: init.limits.outboundWaitingMax,
      waitingPerPeerMax: init.limits.outboundWaitingMax,
    })
  }

  /** Throws the errors of `Mesh.request`. The timeout includes the time in the queue. */
  async request(peer: NodeId, protocol: MeshProtocol, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    if (this.#stopped) throw stoppedError()
    const { requestBytesMax } = this.#init.limits
    if (body.byteLength > requestBytesMax) {
      throw new MeshError('too_large', `request too large: ${body.byteLength} bytes, limit ${requestBytesMax}`)
    }
    const abort = new AbortController()
    this.#underWay.add(abort)
    const cancelTimeout = this.#init.clock.schedule(options.timeoutMs, () =>
      abort.abort(new MeshError('timeout', `${peer} did not answer within ${options.timeoutMs} ms`)),
    )
    try {
      return await this.#throughGate(peer, protocol, body, options, abort.signal)
    } finally {
      cancelTimeout()
      this.#underWay.delete(abort)
    }
  }

  /** Fails all running and later requests with `stopped`. */
  stop(): void {
    this.#stopped = true
    for (const abort of this.#underWay) abort.abort(stoppedError())
    this.#idle.stop()
  }

  async #throughGate(
    peer: NodeId,
    protocol: MeshProtocol,
    body: Uint8Array,
    options: RequestOptions,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const entering = this.#gate.enter(peer, signal)
    this.#gauge()
    const leave = await entering
    if (leave === undefined) {
      this.#init.metrics.count('dropped_total', { queue: 'mesh_requests_out', reason: 'full' })
      throw new MeshError('rejected', 'the queue of outgoing requests is full')
    }
    try {
      const connection = this.#init.connectionTo(peer)
      if (connection === undefined) throw new MeshError('unreachable', `no connection to ${peer}`)
      return await this.#send(connection, protocol, body, options, signal)
    } finally {
      leave()
      this.#gauge()
    }
  }

  async #send(
    connection: Connection,
    protocol: MeshProtocol,
    body: Uint8Array,
    options: RequestOptions,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const maxBytes = Math.min(options.maxResponseBytes, this.#init.limits.responseBytesMax)
    let stream: Stream | undefined
    try {
      stream = this.#idle.take(connection, protocol) ?? (await openStream(connection, protocol, signal))
      const frames = framesOf(stream, maxBytes)
      await frames.write(body, { signal })
      const outcome = (await frames.read({ signal })).subarray()
      if (outcome[0] !== ANSWERED[0])
        throw new MeshError('rejected', `${connection.remotePeer} rejected the request ${protocol}`)
      const answer = (await frames.read({ signal })).subarray()
      // The frame limit is at least one byte, for the outcome.
      if (answer.byteLength > maxBytes) throw tooLargeError(connection, maxBytes)
      frames.unwrap()
      this.#idle.keep(connection, protocol, stream)
      return answer
    } catch (thrown) {
      const error = this.#toMeshError(thrown, connection, maxBytes, signal)
      stream?.abort(error)
      throw error
    }
  }

  #toMeshError(thrown: unknown, connection: Connection, maxBytes: number, signal: AbortSignal): MeshError {
    if (thrown instanceof MeshError) return thrown
    if (signal.reason instanceof MeshError) return signal.reason
    const peer = connection.remotePeer
    const cause = toError(thrown)
    if (isTooLarge(thrown)) return tooLargeError(connection, maxBytes)
    if (connection.status !== 'open') return new MeshError('unreachable', `lost the connection to ${peer}`, { cause })
    return new MeshError('rejected', `request to ${peer} failed: ${cause.message}`, { cause })
  }

  #gauge(): void {
    this.#init.metrics.gauge('queue_length', this.#gate.waiting, { queue: 'mesh_requests_out' })
  }
}

const openStream = (connection: Connection, protocol: MeshProtocol, signal: AbortSignal): Promise<Stream> =>
  connection.newStream(protocol, { signal, maxOutboundStreams: STREAMS_PER_PROTOCOL_MAX })

const stoppedError = (): MeshError => new MeshError('stopped', 'mesh stopped')

const tooLargeError = ({ remotePeer }: Connection, maxBytes: number): MeshError =>
  new MeshError('too_large', `response of ${remotePeer} exceeds ${maxBytes} bytes`)
