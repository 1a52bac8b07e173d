/** The settings of the frame: those of the node, and limits of its own. */
import type { NodeConfig } from '@rollcall/settings'
import { partOfHeap } from './heap.ts'

/** Limits that operators cannot set. */
export interface HttpTuning {
  /** Maximum heap for the bodies of all open requests. Beyond it, large requests are refused. */
  readonly bodyHeapBytesMax: number
  /** Beyond this number, new connections are closed. */
  readonly connectionsMax: number
  /** Maximum bytes buffered for all clients together. Beyond it, connections are closed. */
  readonly unreadBytesMax: number
  /** Maximum bytes buffered for the clients of one address. */
  readonly unreadBytesPerAddressMax: number
  /** Time without progress after which the connection of a client with buffered data is closed. */
  readonly unreadTimeoutMs: number
  /** Time limit of a stop for requests in progress and closing handshakes. */
  readonly stopTimeoutMs: number
}

export type HttpSettings = NodeConfig & HttpTuning

/** Twice as many connections as the node has room for entities, each of which may have a socket. */
const CONNECTION_HEAP_BYTES = 8 * 1024

export const HTTP_TUNING: HttpTuning = {
  // Entities may take half of the heap.
  bodyHeapBytesMax: partOfHeap(1 / 4),
  connectionsMax: partOfHeap(1 / CONNECTION_HEAP_BYTES),
  unreadBytesMax: partOfHeap(1 / 4, 256 * 1024 * 1024),
  unreadBytesPerAddressMax: partOfHeap(1 / 8, 64 * 1024 * 1024),
  unreadTimeoutMs: 30_000,
  stopTimeoutMs: 5_000,
}
