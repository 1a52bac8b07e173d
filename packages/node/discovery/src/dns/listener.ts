/** Common types of the UDP and TCP listeners. */

import type { Clock, Log, Metrics } from '@rollcall/core'
import type { Query } from './message.ts'

/**
 * Answers a packet. The response has the records that fit into the size that `bytesMax` returns. Returns undefined if the packet must
 * not be answered. Never throws.
 */
export type Respond = (packet: Buffer, address: string, bytesMax: (query: Query) => number) => Buffer | undefined

export interface ListenerInit {
  readonly host: string
  /** 0 selects a free port. */
  readonly port: number
  readonly respond: Respond
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
}

export interface Listener {
  readonly host: string
  readonly port: number
  stop(): Promise<void>
}
