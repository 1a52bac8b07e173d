import type { Clock, Random } from '@rollcall/core'

/**
 * Delivers timers, messages and responses to a simulated process. While closed, events are queued in order, as after SIGSTOP.
 * With a lag, events are delivered late, as on a busy machine. After `kill`, all events are dropped.
 */
export class Gate {
  readonly #clock: Clock
  readonly #random: Random
  #waiting: (() => void)[] = []
  #isOpen = true
  #isAlive = true
  #lagMs = 0
  #isScheduled = false

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  get isAlive(): boolean {
    return this.#isAlive
  }

  /** True if events are delivered immediately. */
  get isPrompt(): boolean {
    return this.#isAlive && this.#isOpen && this.#lagMs === 0 && this.#waiting.length === 0
  }

  /** Runs `callback` in the next event-loop iteration of the process; never, if the process is killed. */
  enter(callback: () => void): void {
    if (this.isPrompt) callback()
    else if (this.#isAlive) {
      this.#waiting.push(callback)
      this.#schedule()
    }
  }

  close(): void {
    this.#isOpen = false
  }

  open(): void {
    this.#isOpen = true
    this.#schedule()
  }

  /** Delays events by up to `lagMs`; 0 ends the delay. */
  lag(lagMs: number): void {
    this.#lagMs = lagMs
  }

  kill(): void {
    this.#isAlive = false
    this.#waiting = []
  }

  #schedule(): void {
    if (this.#isScheduled || !this.#isOpen || this.#waiting.length === 0) return
    this.#isScheduled = true
    this.#clock.schedule(this.#lagMs * this.#random.next(), () => this.#runNext())
  }

  /** Delivers the queued events one by one, so that promises settle in between. */
  #runNext(): void {
    if (!this.#isOpen || !this.#isAlive) {
      this.#isScheduled = false
      return
    }
    this.#waiting.shift()?.()
    if (this.#waiting.length > 0) this.#clock.schedule(0, () => this.#runNext())
    else this.#isScheduled = false
  }
}
