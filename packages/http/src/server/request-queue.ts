/**
 * Lets requests run in turn, and rejects some of them while others wait for a long time.
 *
 * Requests use a few milliseconds of each iteration of the event loop. In between, the node reads heartbeats and accepts
 * connections. Without turns, heartbeats would wait behind all requests that arrived, and so would new clients: Node accepts one
 * connection per iteration.
 */
import type { Clock } from '@rollcall/core'

/** Time for requests in each iteration of the event loop. */
const SLICE_MS = 1
/** Reads are rejected if the next request has waited for longer than this, and all of them if it has waited twice as long. */
const LONG_MS = 500
const WAITING_MAX = 10_000

export type RequestKind = 'reads' | 'writes'

interface Waiting {
  readonly run: () => void
  readonly sinceMs: number
}

export class RequestQueue {
  readonly #clock: Clock
  /** Oldest first. */
  readonly #waiting: Waiting[] = []
  #isTurnTaken = false
  /** Shares of requests that are still to be rejected. A request is rejected when they add up to one. */
  readonly #due: Record<RequestKind, number> = { reads: 0, writes: 0 }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves when the request may run. */
  turn(): Promise<void> {
    if (!this.#isTurnTaken) {
      this.#isTurnTaken = true
      setImmediate(this.#runSome)
      return Promise.resolve()
    }
    return new Promise<void>((run) => this.#waiting.push({ run, sinceMs: this.#clock.monotonicMs() }))
  }

  /** Returns true if a new request of this kind must be rejected. Writes are rejected only when no read is left. */
  rejects(kind: RequestKind): boolean {
    const [first] = this.#waiting
    if (first === undefined) return false
    if (this.#waiting.length >= WAITING_MAX) return true
    const level = (this.#clock.monotonicMs() - first.sinceMs) / LONG_MS - (kind === 'reads' ? 1 : 2)
    if (level <= 0) return false
    this.#due[kind] += Math.min(1, level)
    if (this.#due[kind] < 1) return false
    this.#due[kind]--
    return true
  }

  readonly #runSome = async (): Promise<void> => {
    const endMs = this.#clock.monotonicMs() + SLICE_MS
    do {
      const first = this.#waiting.shift()
      if (first === undefined) {
        this.#isTurnTaken = false
        return
      }
      first.run()
      // Resolves when the request ended or waits for something else.
      await new Promise<void>((resolve) => process.nextTick(resolve))
    } while (this.#clock.monotonicMs() < endMs)
    setImmediate(this.#runSome)
  }
}
