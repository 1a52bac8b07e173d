/**
 * Lets requests run in turn, and rejects some of them while others wait for a long time.
 *
 * Requests use a few milliseconds of each iteration of the event loop. In between, the node reads heartbeats and accepts
 * connections. Without turns, heartbeats would wait behind all requests that arrived, and so would new clients: Node accepts one
 * connection per iteration.
 *
 * Each caller has a line of its own, and the lines take turns too. So whoever floods a node mostly delays itself.
 */
import type { Clock } from '@rollcall/core'

/** Time for requests in each iteration of the event loop. */
const SLICE_MS = 4
/**
 * The part of a slice that one caller gets while others use the node. Their requests may not be in a line at all: a call that waits for
 * its watcher goes on only when the iteration ends.
 */
const SHARED_PART = 1 / 8
/** A node counts as shared for this long after two callers have followed each other. */
const SHARED_MS = 100
/**
 * Requests that start together also take their later steps together, such as writing their answers. That saves a quarter of their
 * time, because the processor still has the code of a step at hand. The time of the last group decides the size of the next one.
 * So if slow requests follow quick ones, and do their work after an `await`, one group of up to `max` can exceed the slice.
 */
const GROUP = { first: 8, max: 32 } as const
/** New connections put off a turn for at most this long. At one for each turn, the last of 2,000 would wait 8 s to be accepted. */
const ACCEPTING_MS = 25
/** If they have, requests get this long before it may happen again. Clients that connect for each request would otherwise starve them. */
const SERVING_MS = 12
/** Reads are rejected if the next request has waited for longer than this, and all of them if it has waited twice as long. */
export const LONG_MS = 500
/** No request is rejected while at most this many wait. So few are late after a pause or slow work, and rejecting would save little. */
const FEW = 32
/** A sudden flood fills a line before its first request is late. */
const CROWDED = 500
const WAITING_MAX = 10_000
/**
 * The one line of all WebSocket upgrades. When a node dies, thousands of its instances arrive here at once, and with a line for each
 * address, any other request would wait for all of them.
 */
const UPGRADES = 'upgrades'

export type RequestKind = 'reads' | 'writes'

interface Waiting {
  readonly run: () => void
  readonly sinceMs: number
}

interface Line {
  readonly caller: string
  /** Oldest first, and never empty. */
  readonly waiting: Waiting[]
  /** When it began to wait for its next turn. */
  sinceMs: number
}

export class RequestQueue {
  readonly #clock: Clock
  readonly #lines = new Map<string, Line>()
  /** The lines in the order of their turns. */
  readonly #order: Line[] = []
  /** Lines that have had their turn and are not empty. They come after those that begin in this iteration. */
  readonly #served: Line[] = []
  #waitingCount = 0
  #isTurnTaken = false
  #groupSize: number = GROUP.first
  #hasAccepted = false
  #isPutOff = false
  #turnEndMs = Number.NEGATIVE_INFINITY
  #servesUntilMs = Number.NEGATIVE_INFINITY
  #lastCaller: string | undefined
  #sharedUntilMs = Number.NEGATIVE_INFINITY
  /** Shares of requests that are still to be rejected. A request is rejected when they add up to one. */
  readonly #due: Record<RequestKind, number> = { reads: 0, writes: 0 }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `run` when the request may start, which may be at once. It must not throw. */
  enter(caller: string, run: () => void): void {
    if (caller !== (this.#lastCaller ?? caller)) this.#sharedUntilMs = this.#clock.monotonicMs() + SHARED_MS
    this.#lastCaller = caller
    if (this.#isTurnTaken) return this.#wait(caller, run)
    this.#isTurnTaken = true
    setImmediate(this.#takeTurn)
    run()
  }

  /** Like `enter`, for an upgrade. Returns false if too many wait. */
  enterUpgrade(run: () => void): boolean {
    if (this.#lengthOf(UPGRADES) >= WAITING_MAX) return false
    this.enter(UPGRADES, run)
    return true
  }

  /** Puts off the next turn, because more connections may be waiting behind the one that was just accepted. */
  noteConnection(): void {
    this.#hasAccepted = true
  }

  isCrowded(caller: string): boolean {
    return this.#lengthOf(caller) >= CROWDED
  }

  #lengthOf(caller: string): number {
    return this.#lines.get(caller)?.waiting.length ?? 0
  }

  /** Returns true if a new request of this caller must be rejected. Writes are rejected only when no read is left. */
  rejects(caller: string, kind: RequestKind): boolean {
    // Upgrades take only the turns of one caller, however many wait.
    const requests = this.#waitingCount - this.#lengthOf(UPGRADES)
    if (requests <= FEW) return false
    const own = this.#lines.get(caller)?.waiting
    // A caller without a line waits as long as the next line has.
    const first = own?.[0] ?? this.#order[0]
    if (first === undefined) return false
    if ((own === undefined ? this.#lines.size : requests) >= WAITING_MAX) return true
    const level = (this.#clock.monotonicMs() - first.sinceMs) / LONG_MS - (kind === 'reads' ? 1 : 2)
    if (level <= 0) return false
    this.#due[kind] += Math.min(1, level)
    if (this.#due[kind] < 1) return false
    this.#due[kind]--
    return true
  }

  #wait(caller: string, run: () => void): void {
    const waiting = { run, sinceMs: this.#clock.monotonicMs() }
    const known = this.#lines.get(caller)
    this.#waitingCount++
    if (known !== undefined) return void known.waiting.push(waiting)
    const line = { caller, waiting: [waiting], sinceMs: waiting.sinceMs }
    this.#lines.set(caller, line)
    this.#order.push(line)
  }

  readonly #takeTurn = (): void => {
    const hasAccepted = this.#hasAccepted
    this.#hasAccepted = false
    this.#isTurnTaken = this.#waitingCount > 0
    if (!this.#isTurnTaken) {
      this.#groupSize = Math.min(this.#groupSize, GROUP.first)
      return
    }
    setImmediate(this.#takeTurn)
    const startedMs = this.#clock.monotonicMs()
    const wasPutOff = this.#isPutOff
    this.#isPutOff = hasAccepted && startedMs >= this.#servesUntilMs && startedMs - this.#turnEndMs < ACCEPTING_MS
    if (this.#isPutOff) return
    if (wasPutOff && hasAccepted) this.#servesUntilMs = startedMs + SERVING_MS
    const started = this.#runGroup(startedMs)
    const resize = (): void => {
      this.#turnEndMs = this.#clock.monotonicMs()
      this.#groupSize = Math.min(Math.ceil((started * SLICE_MS) / (this.#turnEndMs - startedMs)), GROUP.max)
    }
    // A tick that is queued from a microtask runs after all microtasks, and so after the steps that follow an `await`.
    queueMicrotask(() => process.nextTick(resize))
  }

  /** Gives each line at most one turn. Returns the number of requests that it has started. */
  #runGroup(startedMs: number): number {
    const part = startedMs < this.#sharedUntilMs || this.#lines.size > 1 ? SHARED_PART : 1
    this.#order.push(...this.#served.splice(0))
    let [started, nowMs] = [0, startedMs]
    while (started < this.#groupSize && nowMs - startedMs < SLICE_MS) {
      const line = this.#order.shift()
      if (line === undefined) break
      const [endMs, most] = [nowMs + part * SLICE_MS, started + part * this.#groupSize]
      do {
        this.#waitingCount--
        line.waiting.shift()?.run()
        nowMs = this.#clock.monotonicMs()
      } while (++started < most && nowMs < endMs && line.waiting.length > 0)
      line.sinceMs = nowMs
      if (line.waiting.length > 0) this.#served.push(line)
      else this.#lines.delete(line.caller)
    }
    return started
  }
}
