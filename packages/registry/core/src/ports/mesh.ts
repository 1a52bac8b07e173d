import type { NodeId } from '@rollcall/protocol'

/**
 * Network between nodes: broadcast on topics, and requests to single peers.
 *
 * The mesh transports opaque bytes. The runtime implements signatures, batching and numbering, so the simulator covers
 * them too. Broadcast is best effort: messages can be lost, repeated or reordered, and only sync repairs that. The mesh
 * redials all configured and learned peers without limit (G5).
 */
export interface Mesh {
  /** Id of this node. Constant from construction on. */
  readonly nodeId: NodeId
  /** Starts listening and dialing. Resolves when the node listens, before peers are connected. */
  start(handlers: MeshHandlers): Promise<void>
  /**
   * Broadcasts `message` to all reachable peers. Never throws or blocks. A message that is too large or exceeds the
   * bounded queue is dropped and counted in `dropped_total{queue="mesh"}`.
   */
  publish(topic: Topic, message: Uint8Array): void
  /**
   * Sends a request to a peer and resolves with the response. `body` has at most `LIMITS.requestBytesMax` bytes.
   * @throws MeshError `unreachable`, `timeout`, `too_large`, `rejected` (the peer's handler failed) or `stopped`.
   */
  request(peer: NodeId, protocol: MeshProtocol, body: Uint8Array, options: RequestOptions): Promise<Uint8Array>
  /** Returns the peers with an open connection, in ascending order of id. */
  connectedPeers(): readonly NodeId[]
  /** Returns the multiaddrs on which this node can be dialed, including `/p2p/<id>`. Empty before start. */
  addresses(): readonly string[]
  /** Adds a peer discovered through other nodes. It is redialed like a configured one. Bounded and idempotent. */
  learn(peer: NodeId, addresses: readonly string[]): void
  /** Configured and remembered addresses at which this node is connected to no peer. */
  readonly problems: readonly AddressProblem[]
  /** Closes the connection to `peer`, if there is one. The peer may reconnect if `admits` still accepts it. */
  disconnect(peer: NodeId): void
  /** Closes all connections and timers. Can be called repeatedly. */
  stop(): Promise<void>
}

export interface AddressProblem {
  /** Node at this address; undefined if none has answered there yet. */
  readonly peer: NodeId | undefined
  /** Names the address and the reason. */
  readonly text: string
}

export interface MeshHandlers {
  /**
   * Decides whether an authenticated peer may connect with this certificate (C2). No data is exchanged with the peer
   * before. A throw counts as a rejection.
   */
  admits(peer: NodeId, certificate: Uint8Array): Promise<boolean>
  /** Returns false for a member that must learn nothing. It gets no broadcasts, and only reports are exchanged with it (P10). */
  serves?(peer: NodeId): boolean
  /**
   * Validates a broadcast message before it is forwarded (G3). `from` is the last hop, not the author. Should resolve
   * within 100 ms. A throw counts as `ignore`.
   */
  onMessage(topic: Topic, message: Uint8Array, from: NodeId): Promise<ValidationResult>
  /** Handles a request of a peer. If it throws, the peer receives `rejected` without details. */
  onRequest(protocol: MeshProtocol, body: Uint8Array, from: NodeId): Promise<Uint8Array>
  /** Called when a connection to `peer` is open and broadcasts reach it. Repeats after each reconnection. */
  onPeerConnected(peer: NodeId): void
  onPeerDisconnected(peer: NodeId): void
}

/**
 * `accept`: deliver and forward. `ignore`: do neither, without a penalty. `reject`: provably invalid, lowers the score
 * of the sender.
 */
export type ValidationResult = 'accept' | 'ignore' | 'reject'

/** Append only. */
export const TOPICS = ['rollcall/transitions/1', 'rollcall/status/1'] as const
export type Topic = (typeof TOPICS)[number]

/** Those of the engine. Append only. */
export const MESH_PROTOCOLS = [
  /** Anti-entropy (S1). */
  '/rollcall/sync/1',
  /** Requests numbered messages from their origin after a gap (G4). */
  '/rollcall/repair/1',
  /** Requests one entry by id (G3), or the newest beat of an entity from its home node. */
  '/rollcall/entity/1',
  /** Requests the latest head of the caller's audit chain known to the peer (A1). */
  '/rollcall/audit/1',
  /** Requests decisions of the operator that the caller does not know (C3). */
  '/rollcall/decisions/1',
  /** Exchanges the reports of two nodes (V4). */
  '/rollcall/report/1',
  /** Lists purged tombstones (T6). */
  '/rollcall/dormant/1',
  /** Requests parts of contents by their hashes (K3). */
  '/rollcall/content/1',
  /** Requests the changes in the audit chain of the peer, with their actors (A2). */
  '/rollcall/changes/1',
  /** Compares and fetches rules (Q3). */
  '/rollcall/rules/1',
  /** Requests what the peer's own file says about access (P5). */
  '/rollcall/settings/1',
  /** Requests the old heads of the caller's audit chain that the peer has kept (A1b). */
  '/rollcall/heads/1',
] as const
export type MeshProtocol = (typeof MESH_PROTOCOLS)[number] | ModuleProtocol
/** A protocol that a module has declared. The mark keeps a mistyped name from passing for one. */
export type ModuleProtocol = string & { readonly isOfModule: true }

export interface RequestOptions {
  readonly timeoutMs: number
  readonly maxResponseBytes: number
}

export class MeshError extends Error {
  readonly code: 'unreachable' | 'timeout' | 'too_large' | 'rejected' | 'stopped'
  constructor(code: MeshError['code'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'MeshError'
    this.code = code
  }
}
