import type { Connection } from '@libp2p/interface'
import {
  type AddressProblem,
  type Clock,
  type Log,
  type Mesh,
  MeshError,
  type MeshHandlers,
  type MeshProtocol,
  type Metrics,
  type RequestOptions,
  type Topic,
} from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { parseAddress } from './addresses.ts'
import type { Admission } from './admission.ts'
import { BroadcastMonitor } from './broadcast-monitor.ts'
import { ByteStreams } from './byte-streams.ts'
import { connectedPeersOf, connectionsTo, dropConnection } from './connections.ts'
import type { Dialer } from './dialer.ts'
import { Gossip } from './gossip.ts'
import type { MeshNode } from './libp2p-node.ts'
import type { PendingConnections } from './pending-connections.ts'
import { RequestClient } from './request-client.ts'
import { RequestServer } from './request-server.ts'
import { type MeshLimits, STREAMS_PER_PROTOCOL_MAX, TICK_MS } from './settings.ts'
import { superseded } from './supersede.ts'
import type { KnownPeer } from './targets.ts'

/** Components assembled by `createMesh`. */
export interface MeshParts {
  readonly nodeId: NodeId
  readonly node: MeshNode
  readonly dialer: Dialer
  /** Configured addresses of this node. */
  readonly ownAddresses: readonly string[]
  readonly admission: Admission
  readonly pending: PendingConnections
  readonly protocols: readonly MeshProtocol[]
  readonly limits: MeshLimits
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
}

/** Implements the mesh port on libp2p. Created by `createMesh`; can be started only once. */
export class LibP2pMesh implements Mesh {
  readonly nodeId: NodeId
  readonly streams: ByteStreams
  readonly #parts: MeshParts
  readonly #gossip: Gossip
  readonly #client: RequestClient
  /** Monotonic time at which each connection opened. libp2p records only wall clock time, which may jump. */
  readonly #openedAtMs = new WeakMap<Connection, number>()
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined
  #monitor: BroadcastMonitor | undefined
  #server: RequestServer | undefined
  #serves: (peer: NodeId) => boolean = () => true
  #cancelTick: () => void = () => undefined

  constructor(parts: MeshParts) {
    this.nodeId = parts.nodeId
    this.#parts = parts
    this.streams = new ByteStreams(parts.node, (peer) => this.#serves(peer))
    this.#gossip = new Gossip(parts.node.services.pubsub, parts)
    this.#client = new RequestClient({ ...parts, connectionTo: (peer) => connectionsTo(parts.node, peer).at(-1) })
  }

  start(handlers: MeshHandlers): Promise<void> {
    if (this.#starting !== undefined || this.#stopping !== undefined) {
      return Promise.reject(new Error('the mesh was already started or stopped'))
    }
    this.#starting = this.#start(handlers)
    return this.#starting
  }

  publish(topic: Topic, message: Uint8Array): void {
    this.#gossip.publish(topic, message)
  }

  request(peer: NodeId, protocol: MeshProtocol, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    return this.#refusal(peer, protocol) ?? this.#client.request(peer, protocol, body, options)
  }

  #refusal(peer: NodeId, protocol: MeshProtocol): Promise<never> | undefined {
    if (protocol === '/rollcall/report/1' || this.#serves(peer)) return undefined
    return Promise.reject(
      new MeshError('unreachable', `${peer} is not known to have the features that the cluster uses`),
    )
  }

  connectedPeers(): readonly NodeId[] {
    return [...connectedPeersOf(this.#parts.node)].sort()
  }

  addresses(): readonly string[] {
    if (this.#parts.node.status !== 'started') return []
    const suffix = `/p2p/${this.nodeId}`
    const addresses = this.#parts.node.getMultiaddrs().map(String)
    return addresses.map((address) => (address.endsWith(suffix) ? address : address + suffix))
  }

  learn(peer: NodeId, addresses: readonly string[]): void {
    this.#parts.dialer.learn(peer, addresses)
  }

  /** Lists the learned and remembered peers, to be passed as `remembered` at the next start. */
  knownPeers(): readonly KnownPeer[] {
    return this.#parts.dialer.known()
  }

  /** Stops dialing a peer, except at addresses of `join` that are not in `dispensable`. Returns those it gave up. */
  forget(peer: NodeId, dispensable: readonly string[]): readonly string[] {
    return this.#parts.dialer.forget(peer, dispensable)
  }

  get problems(): readonly AddressProblem[] {
    return this.#parts.dialer.problems(connectedPeersOf(this.#parts.node))
  }

  disconnect(peer: NodeId): void {
    for (const connection of connectionsTo(this.#parts.node, peer)) {
      dropConnection(connection, 'disconnected by this node', this.#parts.log)
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #start(handlers: MeshHandlers): Promise<void> {
    const { node, dialer, log, admission } = this.#parts
    admission.open(handlers.admits.bind(handlers))
    this.#serves = (peer) => handlers.serves?.(peer) ?? true
    this.#gossip.sendOnlyTo(this.#serves)
    const server = new RequestServer({
      ...this.#parts,
      onRequest: (protocol, body, from) => this.#refusal(from, protocol) ?? handlers.onRequest(protocol, body, from),
    })
    this.#server = server
    this.#monitor = new BroadcastMonitor({
      clock: this.#parts.clock,
      abandon: (peer) => this.#abandon(peer),
      onReached: (peer) => {
        log.info('peer connected', { peer })
        dialer.reached(peer)
        handlers.onPeerConnected(peer)
      },
      onLost: (peer) => {
        log.info('peer disconnected', { peer })
        handlers.onPeerDisconnected(peer)
      },
    })
    node.addEventListener('connection:open', ({ detail }) => this.#supersede(detail))
    node.addEventListener('peer:disconnect', () => this.#check())
    this.#gossip.onChange(() => this.#check())
    const streams = { maxInboundStreams: STREAMS_PER_PROTOCOL_MAX, maxOutboundStreams: STREAMS_PER_PROTOCOL_MAX }
    for (const protocol of this.#parts.protocols) {
      await node.handle(protocol, (stream, connection) => server.serve(protocol, stream, connection), streams)
    }
    await node.start()
    this.#gossip.open(handlers.onMessage.bind(handlers))
    dialer.dropOwn([...this.#parts.ownAddresses, ...this.addresses()].flatMap(bareOf))
    this.#tick()
    log.info('mesh listening', { addresses: this.addresses() })
  }

  async #stop(): Promise<void> {
    this.#cancelTick()
    this.#parts.dialer.stop()
    this.#client.stop()
    // libp2p ignores `stop` while it is starting. The caller of `start` receives a start failure.
    await Promise.allSettled([this.#starting])
    this.#gossip.close()
    await this.#parts.node.stop()
    // The server stops last: if a stream ends before its connection, the requester sees `rejected` instead of
    // `unreachable`.
    this.#server?.stop()
  }

  #tick(): void {
    if (this.#stopping !== undefined) return
    this.#cancelTick = this.#parts.clock.schedule(TICK_MS, () => this.#tick())
    this.#check()
    this.#parts.dialer.tick(connectedPeersOf(this.#parts.node))
  }

  #check(): void {
    if (this.#stopping !== undefined) return
    this.#monitor?.check(connectedPeersOf(this.#parts.node), this.#gossip.reachable())
  }

  #abandon(peer: NodeId): void {
    this.#parts.log.info('gossip does not reach a connected peer; reconnecting', { peer })
    for (const connection of connectionsTo(this.#parts.node, peer)) {
      dropConnection(connection, 'gossip does not work over this connection', this.#parts.log)
    }
  }

  #supersede(fresh: Connection): void {
    this.#openedAtMs.set(fresh, this.#parts.clock.monotonicMs())
    if (fresh.direction === 'inbound') this.#parts.pending.done(endpointOf(fresh))
    const withAge = (connection: Connection) => ({
      connection,
      direction: connection.direction,
      openedAtMs: this.#openedAtMs.get(connection) ?? 0,
    })
    const peer = fresh.remotePeer
    const older = this.#parts.node.getConnections(peer).filter(({ id, status }) => id !== fresh.id && status === 'open')
    const losers = superseded(withAge(fresh), older.map(withAge), this.nodeId < peer.toString())
    for (const { connection } of losers) dropConnection(connection, 'superseded by another connection', this.#parts.log)
  }
}

/** Returns IP address and port of a connection without the protocols on top. */
const endpointOf = ({ remoteAddr }: Connection): string => remoteAddr.toString().replace(/\/ws.*$/, '')

const bareOf = (text: string): string[] => {
  const address = parseAddress(text)
  return 'problem' in address ? [] : [address.bare]
}
