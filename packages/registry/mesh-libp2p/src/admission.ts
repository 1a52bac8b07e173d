import type { ConnectionEncrypter, SecureConnectionOptions, SecuredConnection } from '@libp2p/interface'
import { type NoiseComponents, noise } from '@libp2p/noise'
import { byteStream } from '@libp2p/utils'
import type { Clock, Log, MeshHandlers, Metrics, Random } from '@rollcall/core'
import { CERTIFICATE_BYTES, equalBytes, type NodeId, parseNodeId } from '@rollcall/protocol'
import { ADMISSION_TIMEOUT_MS, REJECTION_LOG_INTERVAL_MS } from './settings.ts'

export interface AdmissionInit {
  readonly self: NodeId
  /** Certificate of this node. */
  readonly certificate: Uint8Array
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
}

type Direction = 'inbound' | 'outbound'
type Rejected = 'stranger' | 'twin'

/**
 * Accepts connections with members of the cluster only (C2). Both sides send their certificate right after the Noise
 * handshake. Without a valid certificate no connection is created, so a stranger can neither open streams nor receive
 * gossip.
 *
 * Rejected alternative: accepting peers first and requesting the certificate over a stream. Strangers would take part
 * in gossip until they answer.
 */
export class Admission {
  readonly #init: AdmissionInit
  #admits: MeshHandlers['admits'] = async () => false
  readonly #loggedAtMs = new Map<Rejected, number>()
  /** Sent in place of the certificate to a peer with the key of this node. Only this process sends the same. */
  readonly #processMark: Uint8Array

  constructor(init: AdmissionInit) {
    this.#init = init
    this.#processMark = init.random.bytes(CERTIFICATE_BYTES)
  }

  /** Sets the membership check. Before that, all peers are rejected. */
  open(admits: MeshHandlers['admits']): void {
    this.#admits = admits
  }

  /**
   * Encrypts with Noise, then exchanges certificates.
   *
   * The multiplexer is negotiated afterwards. By default Noise negotiates it in its handshake, so the dialed side has a
   * complete connection before the dialer has checked the peer id. Negotiated later, the dialer's gater can reject a
   * second connection to the same peer before the other side sees it. This costs one round trip.
   */
  encrypter(): (components: NoiseComponents) => ConnectionEncrypter {
    return (components) => {
      const encrypter: ConnectionEncrypter = noise()(components)
      const secureInbound = encrypter.secureInbound.bind(encrypter)
      const secureOutbound = encrypter.secureOutbound.bind(encrypter)
      const later = { skipStreamMuxerNegotiation: true }
      encrypter.secureInbound = async (connection, options) =>
        this.#exchange(
          await secureInbound(connection, { ...options, ...later }),
          'inbound',
          addressOf(connection),
          options,
        )
      encrypter.secureOutbound = async (connection, options) =>
        this.#exchange(
          await secureOutbound(connection, { ...options, ...later }),
          'outbound',
          addressOf(connection),
          options,
        )
      return encrypter
    }
  }

  async #exchange(
    secured: SecuredConnection,
    direction: Direction,
    address: string,
    options: SecureConnectionOptions | undefined,
  ): Promise<SecuredConnection> {
    const timeout = AbortSignal.timeout(ADMISSION_TIMEOUT_MS)
    const signal = options?.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout])
    const bytes = byteStream(secured.connection)
    const id = secured.remotePeer.toString()
    const isOwnKey = id === this.#init.self
    await bytes.write(isOwnKey ? this.#processMark : this.#init.certificate, { signal })
    const certificate = (await bytes.read({ bytes: CERTIFICATE_BYTES, signal })).subarray()
    const peer = parseNodeId(id)
    if (isOwnKey) {
      // libp2p ends a connection of this process to itself.
      if (!equalBytes(certificate, this.#processMark)) throw this.#reportTwin(address)
    } else if (peer === undefined || !(await this.#admits(peer, certificate))) {
      this.#reportRejection(id, direction)
      throw new Error(
        `${id} is not a member of this cluster, or one of the two nodes waits for the handover of a new key`,
      )
    }
    return { ...secured, connection: bytes.unwrap() }
  }

  #reportTwin(address: string): Error {
    const problem = 'another process uses the key of this node'
    const advice = 'stop one of them, and give it an empty data directory and an invitation'
    if (this.#isDue('twin')) this.#init.log.error(`${problem}; ${advice}`, { address })
    return new Error(problem)
  }

  #reportRejection(peer: string, direction: Direction): void {
    const { log, metrics } = this.#init
    metrics.count('dropped_total', { queue: 'mesh_peers', reason: 'not_a_member' })
    if (!this.#isDue('stranger')) return
    if (direction === 'inbound') {
      log.warn(
        'rejected a node that is not a member; to add it, run `rollcall cluster invite` on this node. After `cluster rekey`, one of the two still needs the handover',
        { peer },
      )
    } else {
      log.warn(
        'dialed a node of another cluster; to join it, run `rollcall cluster invite` on that node. After `cluster rekey`, one of the two still needs the handover',
        { peer },
      )
    }
  }

  /** Allows one log line of each kind per `REJECTION_LOG_INTERVAL_MS`: strangers can connect all the time. */
  #isDue(kind: Rejected): boolean {
    const nowMs = this.#init.clock.monotonicMs()
    if (nowMs - (this.#loggedAtMs.get(kind) ?? Number.NEGATIVE_INFINITY) < REJECTION_LOG_INTERVAL_MS) return false
    this.#loggedAtMs.set(kind, nowMs)
    return true
  }
}

const addressOf = (connection: object): string => ('remoteAddr' in connection ? String(connection.remoteAddr) : '')
