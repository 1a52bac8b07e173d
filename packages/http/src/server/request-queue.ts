/**
 * Lets requests run in turn, and rejects some of them while others wait for a long time.
 *
 * Requests use a few milliseconds of each iteration of the event loop. In between, the node reads heartbeats and accepts
 * connections. Without turns, heartbeats would wait behind all requests that arrived, and so would new clients: Node accepts one
 * connection per iteration.
 */
import type { Clock } from '@rollcall/core'

/** Time for requests in each iteration of the event loop. */
const SLICE_MS = 4
/**
 * Time for requests in an iteration that accepted a connection. It serves fewer requests per second, but with the full slice the
 * last of 2,000 new clients would wait about 8 s to be accepted.
 */
const SHORT_SLICE_MS = 1
/**
 * Requests that start together also take their later steps together, such as writing their answers. That saves a quarter of their
 * time, because the processor still has the code of a step at hand. The time of the last group decides the size of the next one.
 * So if slow requests follow quick ones, and do their work after an `await`, one group of up to `max` can exceed the slice.
 */
const GROUP = { first: 8, max: 32 } as const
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
  #groupSize: number = GROUP.first
  #nextSliceMs = SLICE_MS
  /** Shares of requests that are still to be rejected. A request is rejected when they add up to one. */
  readonly #due: Record<RequestKind, number> = { reads: 0, writes: 0 }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `run` when the request may start, which may be at once. It must not throw. */
  enter(run: () => void): void {
    if (this.#isTurnTaken) return void this.#waiting.push({ run, sinceMs: this.#clock.monotonicMs() })
    this.#isTurnTaken = true
    setImmediate(this.#runSome)
    run()
  }

  /** Shortens the next turn, because more connections may be waiting behind the one that was just accepted. */
  noteConnection(): void {
    this.#nextSliceMs = SHORT_SLICE_MS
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

  readonly #runSome = (): void => {
    const sliceMs = this.#nextSliceMs
    this.#nextSliceMs = SLICE_MS
    this.#isTurnTaken = this.#waiting.length > 0
    if (!this.#isTurnTaken) {
      this.#groupSize = Math.min(this.#groupSize, GROUP.first)
      return
    }
    setImmediate(this.#runSome)
    const startedMs = this.#clock.monotonicMs()
    const size = Math.min((this.#groupSize * sliceMs) / SLICE_MS, this.#waiting.length)
    const tookMs = (): number => this.#clock.monotonicMs() - startedMs
    let started = 0
    do this.#waiting.shift()?.run()
    while (++started < size && tookMs() < sliceMs)
    const resize = (): void => {
      this.#groupSize = Math.min(Math.ceil((started * SLICE_MS) / tookMs()), GROUP.max)
    }
    // A tick that is queued from a microtask runs after all microtasks, and so after the steps that follow an `await`.
    queueMicrotask(() => process.nextTick(resize))
  }
}
