import type { Connection, Stream } from '@libp2p/interface'
import type { Clock, MeshProtocol } from '@rollcall/core'
import { IDLE_STREAMS_MAX, REUSE_MS } from './settings.ts'

interface Idle {
  readonly stream: Stream
  readonly sinceMs: number
  readonly cancel: () => void
}

/**
 * Keeps streams after an answer for the next request to the same peer. Opening a stream costs both sides a negotiation
 * and a round trip, which is more than most requests cost.
 */
export class IdleStreams {
  readonly #clock: Clock
  readonly #idle = new Map<string, Idle[]>()
  #stopped = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the most recently used stream that is still usable, if any. */
  take(connection: Connection, protocol: MeshProtocol): Stream | undefined {
    const key = keyOf(connection, protocol)
    const newest = (): Idle | undefined => this.#idle.get(key)?.at(-1)
    for (let last = newest(); last !== undefined; last = newest()) {
      this.#forget(key, last)
      // The timer may not have fired yet if the process was suspended.
      const isFresh = this.#clock.monotonicMs() - last.sinceMs < REUSE_MS
      if (isFresh && isUsable(last.stream)) return last.stream
      last.stream.abort(new Error('idle for too long'))
    }
    return undefined
  }

  /** Keeps a stream for reuse, or closes it if it cannot be reused. */
  keep(connection: Connection, protocol: MeshProtocol, stream: Stream): void {
    const key = keyOf(connection, protocol)
    const beside = this.#idle.get(key) ?? []
    if (this.#stopped || beside.length >= IDLE_STREAMS_MAX || !isUsable(stream)) {
      stream.abort(new Error('not reusable'))
      return
    }
    const idle: Idle = {
      stream,
      sinceMs: this.#clock.monotonicMs(),
      cancel: this.#clock.schedule(REUSE_MS, () => {
        this.#forget(key, idle)
        stream.abort(new Error('idle for too long'))
      }),
    }
    this.#idle.set(key, [...beside, idle])
  }

  /** Closes all streams, and those passed to `keep` later. */
  stop(): void {
    this.#stopped = true
    for (const { stream, cancel } of [...this.#idle.values()].flat()) {
      cancel()
      stream.abort(new Error('mesh stopped'))
    }
    this.#idle.clear()
  }

  #forget(key: string, idle: Idle): void {
    idle.cancel()
    const left = (this.#idle.get(key) ?? []).filter((other) => other !== idle)
    if (left.length > 0) this.#idle.set(key, left)
    else this.#idle.delete(key)
  }
}

const keyOf = (connection: Connection, protocol: MeshProtocol): string => `${connection.id} ${protocol}`

/** Returns true if the stream is open in both directions and contains no unexpected data. */
const isUsable = ({ status, writeStatus, remoteWriteStatus, readBufferLength }: Stream): boolean =>
  status === 'open' && writeStatus === 'writable' && remoteWriteStatus === 'writable' && readBufferLength === 0
