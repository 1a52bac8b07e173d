/** Keeps the ends of one instance's tasks until a node has logged them (R11a). */
import { type Clock, reasonOf } from '@rollcall/client'
import { TASK_ENDS_MAX, type TaskEnd } from '@rollcall/protocol'
import { doubledMs } from '@rollcall/utils'
import { atMost } from '../at-most.ts'

export interface Reporter {
  /** Resolves when any node has them. */
  reportEnds(ends: readonly TaskEnd[]): Promise<void>
  warn(problem: string): void
}

type Waiting = Omit<TaskEnd, 'ago_ms'> & { readonly endedMs: number }

export const WAITING_MAX = 10_000
/** Collects the ends of a busy agent, so that they need few requests. */
const GATHER_MS = 250
const RETRY = { baseMs: 500, capMs: 10_000 }
/** A short outage of the nodes loses nothing, and is not worth a warning. */
const WARN_AFTER_FAILURES = 8
const STOP_MS = 2_000

export class EndReports {
  readonly #clock: Clock
  readonly #reporter: Reporter
  readonly #waiting: Waiting[] = []
  #cancelTimer: (() => void) | undefined
  #sending: Promise<void> | undefined
  #failures = 0
  #hasDropped = false
  #isStopped = false

  constructor(clock: Clock, reporter: Reporter) {
    this.#clock = clock
    this.#reporter = reporter
  }

  add(end: Omit<TaskEnd, 'ago_ms'>): void {
    if (this.#waiting.length === WAITING_MAX) return this.#warnOfLoss()
    this.#waiting.push({ ...end, endedMs: this.#clock.monotonicMs() })
    this.#sendLater(GATHER_MS)
  }

  /** Tries once more. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer?.()
    if (this.#waiting.length > 0) await atMost(this.#clock, STOP_MS, this.#sending ?? this.#send())
  }

  #sendLater(delayMs: number): void {
    if (this.#isStopped || this.#sending !== undefined || this.#waiting.length === 0) return
    this.#cancelTimer ??= this.#clock.schedule(delayMs, () => {
      this.#cancelTimer = undefined
      this.#sending = this.#send().then(() => {
        this.#sending = undefined
        this.#sendLater(doubledMs(this.#failures, RETRY))
      })
    })
  }

  /** Never rejects. */
  async #send(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        const nowMs = this.#clock.monotonicMs()
        const batch = this.#waiting.slice(0, TASK_ENDS_MAX)
        await this.#reporter.reportEnds(
          batch.map(({ endedMs, ...end }) => ({ ...end, ago_ms: Math.round(nowMs - endedMs) })),
        )
        this.#waiting.splice(0, batch.length)
        this.#failures = 0
        this.#hasDropped = false
      }
    } catch (error) {
      if (++this.#failures === WARN_AFTER_FAILURES)
        this.#reporter.warn(`no node takes the ends of its tasks for the call log; retrying: ${reasonOf(error)}`)
    }
  }

  #warnOfLoss(): void {
    if (!this.#hasDropped)
      this.#reporter.warn(`${WAITING_MAX} ends of tasks wait for a node; further tasks stay unfinished in the call log`)
    this.#hasDropped = true
  }
}
