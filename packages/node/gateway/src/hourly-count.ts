import type { Clock } from '@rollcall/core'

const MINUTES = 60

/** Counts events of the last hour in buckets of one minute. */
export class HourlyCount {
  readonly #clock: Clock
  readonly #perMinute = new Uint32Array(MINUTES)
  #minute: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#minute = this.#now()
  }

  add(): void {
    this.#expire()
    const slot = this.#minute % MINUTES
    this.#perMinute[slot] = (this.#perMinute[slot] ?? 0) + 1
  }

  total(): number {
    this.#expire()
    return this.#perMinute.reduce((sum, count) => sum + count, 0)
  }

  #now(): number {
    return Math.floor(this.#clock.monotonicMs() / 60_000)
  }

  #expire(): void {
    const minute = this.#now()
    const passed = Math.min(minute - this.#minute, MINUTES)
    for (let i = 1; i <= passed; i++) this.#perMinute[(this.#minute + i) % MINUTES] = 0
    this.#minute = minute
  }
}
