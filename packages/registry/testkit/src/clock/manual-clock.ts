import type { Clock } from '@rollcall/core'
import { type Timer, TimerHeap } from './timer-heap.ts'

/** 2026-01-01T00:00:00Z: recognizable as a date in a failing test. */
const DEFAULT_WALL_MS = 1_767_225_600_000

/**
 * Clock that advances only when a test calls it.
 *
 * Timers run in order of time, then of scheduling. During each, `monotonicMs()` is the time at which it was due. Timers
 * scheduled by other timers run in the same call if they are due in time. `stepWall` changes only the wall clock, so
 * timers are unaffected, as on a real machine.
 */
export class ManualClock implements Clock {
  #nowMs = 0
  #wallOffsetMs: number
  #sequence = 0
  #advancing = false
  readonly #timers = new TimerHeap()

  /** @param wallMs initial value of `wallMs()`. */
  constructor(wallMs: number = DEFAULT_WALL_MS) {
    this.#wallOffsetMs = wallMs
  }

  wallMs(): number {
    return this.#nowMs + this.#wallOffsetMs
  }

  monotonicMs(): number {
    return this.#nowMs
  }

  schedule(delayMs: number, fn: () => void): () => void {
    if (!(delayMs >= 0)) throw new RangeError(`invalid timer delay: expected at least 0 ms, got ${delayMs}`)
    const timer: Timer = { dueMs: this.#nowMs + delayMs, sequence: this.#sequence++, run: fn, canceled: false }
    this.#timers.push(timer)
    return () => this.#timers.cancel(timer)
  }

  /** Moves the wall clock by `ms`, forward or back. Timers and monotonic time are unaffected. */
  stepWall(ms: number): void {
    this.#wallOffsetMs += ms
  }

  /**
   * Returns a clock with the same monotonic time whose wall clock is off by `wallOffsetMs`. Advancing this clock runs
   * the timers of all views in one order.
   */
  view(wallOffsetMs = 0): ClockView {
    return new ClockView(this, wallOffsetMs)
  }

  /** Number of pending timers. */
  get pending(): number {
    return this.#timers.size
  }

  /** Returns the milliseconds until the next timer is due; undefined if there is none. */
  nextDelayMs(): number | undefined {
    const next = this.#timers.peek()
    return next === undefined ? undefined : next.dueMs - this.#nowMs
  }

  /**
   * Advances time by `ms` and runs the timers that are due. Microtasks run only after it returns, see `advanceAsync`.
   */
  advance(ms: number): void {
    const untilMs = this.#begin(ms)
    try {
      for (let timer = this.#takeDue(untilMs); timer !== undefined; timer = this.#takeDue(untilMs)) timer.run()
      this.#nowMs = untilMs
    } finally {
      this.#advancing = false
    }
  }

  /**
   * Like `advance`, but lets promises settle before the first timer and after each one, as between two real timers.
   * Does not wait for work on other threads, such as asynchronous crypto or disk access.
   */
  async advanceAsync(ms: number): Promise<void> {
    const untilMs = this.#begin(ms)
    try {
      await settle()
      for (let timer = this.#takeDue(untilMs); timer !== undefined; timer = this.#takeDue(untilMs)) {
        timer.run()
        await settle()
      }
      this.#nowMs = untilMs
    } finally {
      this.#advancing = false
    }
  }

  /**
   * Runs the next timer if it is due within `ms`. Otherwise advances time by `ms` and returns false. For callers that
   * settle promises between timers themselves, such as the simulator.
   */
  runNext(ms: number): boolean {
    const untilMs = this.#begin(ms)
    try {
      const timer = this.#takeDue(untilMs)
      if (timer === undefined) this.#nowMs = untilMs
      timer?.run()
      return timer !== undefined
    } finally {
      this.#advancing = false
    }
  }

  #begin(ms: number): number {
    if (!(ms >= 0)) throw new RangeError(`invalid duration: expected at least 0 ms, got ${ms}`)
    if (this.#advancing) throw new Error('the clock is already being advanced')
    this.#advancing = true
    return this.#nowMs + ms
  }

  #takeDue(untilMs: number): Timer | undefined {
    const next = this.#timers.peek()
    if (next === undefined || next.dueMs > untilMs) return undefined
    this.#nowMs = next.dueMs
    return this.#timers.pop()
  }
}

/** View of a `ManualClock` with a wall clock of its own. Created by `ManualClock.view`. */
export class ClockView implements Clock {
  readonly #base: ManualClock
  #wallOffsetMs: number

  constructor(base: ManualClock, wallOffsetMs: number) {
    this.#base = base
    this.#wallOffsetMs = wallOffsetMs
  }

  wallMs(): number {
    return this.#base.wallMs() + this.#wallOffsetMs
  }

  monotonicMs(): number {
    return this.#base.monotonicMs()
  }

  schedule(delayMs: number, fn: () => void): () => void {
    return this.#base.schedule(delayMs, fn)
  }

  /** Moves only the wall clock of this view. */
  stepWall(ms: number): void {
    this.#wallOffsetMs += ms
  }
}

/** Resolves when all promises have settled that need no timer or I/O: immediates run after all microtasks. */
const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
