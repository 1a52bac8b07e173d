/**
 * Limits the response data buffered for clients that do not read, in total and per address. Without a limit, a client
 * could fill the memory of the node with cheap requests for long lists.
 *
 * Beyond a limit, connections are closed: first those without progress for the longest time, then those with the
 * largest buffers.
 */
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Clock, Log, Metrics } from '@rollcall/core'
import { limitKeyOf } from '../address.ts'
import type { HttpSettings } from '../settings.ts'

const SWEEP_MS = 1_000

interface Reader {
  readonly socket: Socket
  /** Rate-limit key of the address. */
  key: string
  /** Upper bound of the buffered bytes. */
  bytes: number
  /** Bytes sent by the time of the last sweep. */
  delivered: number
  /** Number of sweeps without progress. */
  stalled: number
}

export interface UnreadBytesInit {
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly settings: HttpSettings
}

export class UnreadBytes {
  readonly #init: UnreadBytesInit
  readonly #readers = new Map<Duplex, Reader>()
  readonly #perAddress = new Map<string, number>()
  #total = 0
  #cancelSweep: (() => void) | undefined

  constructor(init: UnreadBytesInit) {
    this.#init = init
  }

  start(): void {
    this.#cancelSweep = this.#init.clock.schedule(SWEEP_MS, () => this.#sweep())
  }

  stop(): void {
    this.#cancelSweep?.()
  }

  /** Tracks a connection until it closes, and adds `bytes` that are about to be written to it. */
  add(socket: Duplex, address: string, bytes = 0): void {
    // Injected requests have no connection. That of a client who has left would never close again, and so be kept for good.
    if (!(socket instanceof Socket) || socket.destroyed) return
    const reader = this.#readers.get(socket) ?? this.#track(socket)
    this.#count(reader, 0)
    reader.key = limitKeyOf(address)
    this.#count(reader, bytes)
    const { unreadBytesMax, unreadBytesPerAddressMax } = this.#init.settings
    if ((this.#perAddress.get(reader.key) ?? 0) > unreadBytesPerAddressMax) {
      const neighbors = [...this.#readers.values()].filter(({ key }) => key === reader.key)
      this.#enforceLimit(neighbors, reader, unreadBytesPerAddressMax)
    }
    if (this.#total > unreadBytesMax) this.#enforceLimit([...this.#readers.values()], reader, unreadBytesMax)
  }

  #track(socket: Socket): Reader {
    const reader = { socket, key: '', bytes: 0, delivered: 0, stalled: 0 }
    this.#readers.set(socket, reader)
    socket.once('close', () => this.#untrack(reader))
    return reader
  }

  #untrack(reader: Reader): void {
    this.#count(reader, 0)
    this.#readers.delete(reader.socket)
  }

  #count(reader: Reader, bytes: number): void {
    const change = bytes - reader.bytes
    if (change === 0) return
    reader.bytes = bytes
    this.#total += change
    const ofAddress = (this.#perAddress.get(reader.key) ?? 0) + change
    if (ofAddress === 0) this.#perAddress.delete(reader.key)
    else this.#perAddress.set(reader.key, ofAddress)
  }

  /** Closes connections until at most `bytesMax` are buffered for the remaining ones. */
  #enforceLimit(readers: readonly Reader[], writing: Reader, bytesMax: number): void {
    // Updates the counts, because clients have read data since the last write. The current response is not in its
    // socket buffer yet.
    for (const reader of readers) if (reader !== writing) this.#count(reader, reader.socket.writableLength)
    let unread = readers.reduce((sum, { bytes }) => sum + bytes, 0)
    for (const reader of [...readers].sort((a, b) => b.stalled - a.stalled || b.bytes - a.bytes)) {
      if (unread <= bytesMax) return
      unread -= reader.bytes
      this.#disconnect(reader)
    }
  }

  #sweep(): void {
    for (const reader of this.#readers.values()) {
      const unread = reader.socket.writableLength
      this.#count(reader, unread)
      const delivered = unread === 0 ? 0 : reader.socket.bytesWritten - unread
      reader.stalled = unread > 0 && delivered === reader.delivered ? reader.stalled + 1 : 0
      reader.delivered = delivered
      if (reader.stalled * SWEEP_MS >= this.#init.settings.unreadTimeoutMs) this.#disconnect(reader)
    }
    this.start()
  }

  #disconnect(reader: Reader): void {
    const { log, metrics } = this.#init
    metrics.count('dropped_total', { queue: 'answers', reason: 'slow_reader' })
    log.info('connection closed: client does not read', { address: reader.key, unreadBytes: reader.bytes })
    this.#untrack(reader)
    reader.socket.destroy()
  }
}
