import {
  type Mesh,
  MeshError,
  type MeshHandlers,
  type MeshProtocol,
  type Metrics,
  type RequestOptions,
  type Topic,
} from '@rollcall/core'
import { LIMITS, type NodeId } from '@rollcall/protocol'
import type { Answer, Broadcast, Link, MemoryWire, WirePeer } from './memory-wire.ts'
import { messageKey, SeenCache } from './seen-cache.ts'

const LEARNED_PEERS_MAX = 256
/** Time to remember seen messages, as in the real mesh. */
const SEEN_MS = 30_000

export interface MemoryMeshInit {
  readonly nodeId: NodeId
  /** Address of the node: `/memory/<name>`. Default: its id. */
  readonly name?: string
  /** Certificate sent to each peer before a link opens. Default: empty. */
  readonly certificate?: Uint8Array
  /** Addresses to keep dialing, with or without `/p2p/<id>`. */
  readonly join?: readonly string[]
  readonly metrics?: Metrics
}

/** Node of a `MemoryMeshNetwork`. Implements the whole mesh port, including message validation and forwarding. */
export class MemoryMesh implements Mesh, WirePeer {
  readonly nodeId: NodeId
  readonly name: string
  readonly certificate: Uint8Array
  readonly #wire: MemoryWire
  readonly #metrics: Metrics | undefined
  readonly #seen = new SeenCache(SEEN_MS)
  readonly #links = new Map<NodeId, Link>()
  readonly #joinAddresses: readonly string[]
  readonly #learned = new Map<NodeId, readonly string[]>()
  readonly #pending = new Set<PendingRequest>()
  #state: 'new' | 'running' | 'stopped' = 'new'
  #handlers: MeshHandlers | undefined
  #cancelRedial: () => void = () => undefined

  /** Use `MemoryMeshNetwork.createMesh`. */
  constructor(wire: MemoryWire, init: MemoryMeshInit) {
    this.#wire = wire
    this.nodeId = init.nodeId
    this.name = init.name ?? init.nodeId
    this.certificate = init.certificate ?? new Uint8Array()
    this.#joinAddresses = init.join ?? []
    this.#metrics = init.metrics
  }

  async start(handlers: MeshHandlers): Promise<void> {
    if (this.#state !== 'new') throw new Error('the mesh was already started or stopped')
    this.#wire.attach(this)
    this.#handlers = handlers
    this.#state = 'running'
    this.#dialAll()
  }

  publish(topic: Topic, message: Uint8Array): void {
    const reason = this.#dropReason(message)
    if (reason !== undefined) {
      this.#drop(reason)
      return
    }
    const broadcast = { topic, key: messageKey(topic, message), bytes: message.slice() }
    if (this.#seen.add(broadcast.key, this.#wire.clock.monotonicMs())) this.#forward(broadcast, undefined)
  }

  request(peer: NodeId, protocol: MeshProtocol, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#state === 'stopped') return reject(new MeshError('stopped', 'mesh stopped'))
      if (body.byteLength > LIMITS.requestBytesMax) {
        return reject(
          new MeshError('too_large', `request too large: ${body.byteLength} bytes, limit ${LIMITS.requestBytesMax}`),
        )
      }
      const link = this.#links.get(peer)
      if (link === undefined || !this.#serves(peer, protocol))
        return reject(new MeshError('unreachable', `no connection to ${peer}`))
      const pending: PendingRequest = {
        link,
        settle: (outcome) => {
          if (!this.#pending.delete(pending)) return
          cancelTimeout()
          if (outcome instanceof MeshError) reject(outcome)
          else resolve(outcome)
        },
      }
      const cancelTimeout = this.#wire.clock.schedule(options.timeoutMs, () =>
        pending.settle(new MeshError('timeout', `${peer} did not answer within ${options.timeoutMs} ms`)),
      )
      this.#pending.add(pending)
      this.#wire.request(link, this.nodeId, peer, {
        protocol,
        body: body.slice(),
        onAnswer: (answer) => pending.settle(toResult(answer, peer, options.maxResponseBytes)),
      })
    })
  }

  connectedPeers(): readonly NodeId[] {
    return [...this.#links.keys()].sort()
  }

  addresses(): readonly string[] {
    return this.#state === 'running' ? [`/memory/${this.name}/p2p/${this.nodeId}`] : []
  }

  learn(peer: NodeId, addresses: readonly string[]): void {
    if (peer === this.nodeId || addresses.length === 0) return
    if (!this.#learned.has(peer) && this.#learned.size >= LEARNED_PEERS_MAX) {
      this.#metrics?.count('dropped_total', { queue: 'mesh_peers', reason: 'full' })
      return
    }
    this.#learned.set(peer, [...addresses])
    if (this.#state === 'running' && !this.#links.has(peer)) this.#dial(addresses)
  }

  get problems(): Mesh['problems'] {
    return this.#joinAddresses.flatMap((address) => {
      const peer = this.#wire.nodeAt(address)
      const isReached = peer !== undefined && (peer === this.nodeId || this.#links.has(peer))
      return isReached ? [] : [{ peer, text: `not connected to ${address}` }]
    })
  }

  disconnect(peer: NodeId): void {
    const link = this.#links.get(peer)
    if (link !== undefined) this.#wire.close(link)
  }

  /** Shuts down cleanly: peers are notified after one delay of their link. */
  async stop(): Promise<void> {
    if (this.#state === 'stopped') return
    const wasRunning = this.#state === 'running'
    this.#state = 'stopped'
    this.#cancelRedial()
    this.#links.clear()
    for (const { settle } of this.#pending) settle(new MeshError('stopped', 'mesh stopped'))
    if (wasRunning) this.#wire.detach(this)
  }

  admits(peer: NodeId, certificate: Uint8Array): Promise<boolean> {
    const handlers = this.#handlers
    if (handlers === undefined) return Promise.resolve(false)
    return attempt(() => handlers.admits(peer, certificate)).catch(() => false)
  }

  holds(peer: NodeId): boolean {
    return this.#links.has(peer)
  }

  linkOpened(peer: NodeId, link: Link): void {
    if (this.#links.has(peer)) this.#handlers?.onPeerDisconnected(peer)
    this.#links.set(peer, link)
    this.#handlers?.onPeerConnected(peer)
  }

  linkClosed(peer: NodeId, link: Link): void {
    for (const pending of this.#pending) {
      if (pending.link === link) pending.settle(new MeshError('unreachable', `lost the connection to ${peer}`))
    }
    // A newer link may already exist if the end of the old one was noticed late.
    if (this.#links.get(peer) !== link) return
    this.#links.delete(peer)
    this.#handlers?.onPeerDisconnected(peer)
  }

  receive(broadcast: Broadcast, from: NodeId): void {
    const handlers = this.#handlers
    if (handlers === undefined || !this.#seen.add(broadcast.key, this.#wire.clock.monotonicMs())) return
    const validated = attempt(() => handlers.onMessage(broadcast.topic, broadcast.bytes.slice(), from))
    void validated.then(
      (verdict) => {
        if (verdict === 'accept' && this.#state === 'running') this.#forward(broadcast, from)
      },
      () => this.#drop('validator_failed'),
    )
  }

  async answer(protocol: MeshProtocol, body: Uint8Array, from: NodeId): Promise<Answer> {
    const handlers = this.#handlers
    if (handlers === undefined || !this.#serves(from, protocol)) return { ok: false }
    return attempt(() => handlers.onRequest(protocol, body, from)).then(
      (answer) => ({ ok: true, body: answer.slice() }),
      () => ({ ok: false }),
    )
  }

  #serves(peer: NodeId, protocol?: MeshProtocol): boolean {
    return protocol === '/rollcall/report/1' || this.#handlers?.serves?.(peer) !== false
  }

  #dropReason(message: Uint8Array): string | undefined {
    if (this.#state !== 'running') return 'stopped'
    return message.byteLength > LIMITS.gossipBytesMax ? 'oversize' : undefined
  }

  #forward(broadcast: Broadcast, source: NodeId | undefined): void {
    for (const peer of this.connectedPeers()) {
      const link = this.#links.get(peer)
      if (peer === source || link === undefined || !this.#serves(peer)) continue
      if (!this.#wire.broadcast(link, this.nodeId, peer, broadcast)) this.#drop('full')
    }
  }

  #dialAll(): void {
    this.#dial(this.#joinAddresses)
    for (const [peer, addresses] of this.#learned) if (!this.#links.has(peer)) this.#dial(addresses)
    this.#cancelRedial = this.#wire.clock.schedule(this.#wire.redialDelayMs(), () => this.#dialAll())
  }

  #dial(addresses: readonly string[]): void {
    for (const address of addresses) this.#wire.dial(this, address)
  }

  #drop(reason: string): void {
    this.#metrics?.count('dropped_total', { queue: 'mesh', reason })
  }
}

interface PendingRequest {
  readonly link: Link
  settle(outcome: Uint8Array | MeshError): void
}

const toResult = (answer: Answer, peer: NodeId, maxResponseBytes: number): Uint8Array | MeshError => {
  if (!answer.ok) return new MeshError('rejected', `${peer} rejected the request`)
  if (answer.body.byteLength <= maxResponseBytes) return answer.body
  return new MeshError(
    'too_large',
    `response of ${peer} too large: ${answer.body.byteLength} bytes, limit ${maxResponseBytes}`,
  )
}

/** Calls a handler. Converts a synchronous throw to a rejection. */
const attempt = async <T>(handler: () => Promise<T>): Promise<T> => handler()
