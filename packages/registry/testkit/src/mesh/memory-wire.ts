import type { Clock, MeshProtocol, Topic } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'

/** Broadcast in flight. `bytes` is immutable; each receiver gets a copy. */
export interface Broadcast {
  readonly topic: Topic
  readonly key: string
  readonly bytes: Uint8Array
}

/** Connection between two nodes. A closed link is replaced, never reopened. */
export interface Link {
  readonly ends: readonly [dialer: NodeId, dialed: NodeId]
  open: boolean
  /** The dialing node has been notified that the link is open. */
  established: boolean
}

/** Methods of a node that the network calls. */
export interface WirePeer {
  readonly nodeId: NodeId
  readonly name: string
  readonly certificate: Uint8Array
  /** Returns true if `peer` may connect with this certificate. Never rejects. */
  admits(peer: NodeId, certificate: Uint8Array): Promise<boolean>
  /** Returns true if this node considers itself connected to `peer`. */
  holds(peer: NodeId): boolean
  linkOpened(peer: NodeId, link: Link): void
  linkClosed(peer: NodeId, link: Link): void
  receive(broadcast: Broadcast, from: NodeId): void
  /** Answers a request. Never rejects: a handler failure is returned as an answer. */
  answer(protocol: MeshProtocol, body: Uint8Array, from: NodeId): Promise<Answer>
}

export type Answer = { readonly ok: true; readonly body: Uint8Array } | { readonly ok: false }

/** Methods of the network that its nodes call. */
export interface MemoryWire {
  readonly clock: Clock
  /** Returns the milliseconds until the next round of a node's dial loop, with jitter. */
  redialDelayMs(): number
  attach(peer: WirePeer): void
  /** Removes a node. Its peers notice after one delay of the link. */
  detach(peer: WirePeer): void
  /** Closes a link for both ends. */
  close(link: Link): void
  /** Returns the node that is running at `address`, if any. */
  nodeAt(address: string): NodeId | undefined
  /** Tries to open a link to the node at `address`. Does nothing if there is none. */
  dial(from: WirePeer, address: string): void
  /** Sends a broadcast over an open link. Returns false if it was dropped because the queue of the link is full. */
  broadcast(link: Link, from: NodeId, to: NodeId, broadcast: Broadcast): boolean
  /** Sends a request over an open link. `onAnswer` is called when the answer arrives, which may be never. */
  request(link: Link, from: NodeId, to: NodeId, request: WireRequest): void
}

export interface WireRequest {
  readonly protocol: MeshProtocol
  readonly body: Uint8Array
  onAnswer(answer: Answer): void
}
