/** Periodic timers of a runtime, and named one-shot timers. `stop` cancels them all. */
import type { Clock, Random } from '@rollcall/core'

export class Timers {
  readonly #clock: Clock
  readonly #random: Random
  readonly #cancels = new Set<() => void>()
  readonly #once = new Map<string, () => void>()
  #stopped = false

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** Runs `fn` every `periodMs`. The first delay is random, so that nodes do not act in lockstep. */
  every(periodMs: number, fn: () => unknown): void {
    const arm = (delayMs: number): void => {
      if (this.#stopped) return
      const cancel = this.#clock.schedule(delayMs, () => {
        this.#cancels.delete(cancel)
        fn()
        arm(periodMs)
      })
      this.#cancels.add(cancel)
    }
    arm(periodMs * this.#random.next())
  }

  /** Runs `fn` after `delayMs`, unless a timer with this name is already pending. Returns false in that case. */
  once(name: string, delayMs: number, fn: () => void): boolean {
    if (this.#stopped || this.#once.has(name)) return false
    const cancel = this.#clock.schedule(delayMs, () => {
      this.#once.delete(name)
      fn()
    })
    this.#once.set(name, cancel)
    return true
  }

  stop(): void {
    this.#stopped = true
    for (const cancel of [...this.#cancels, ...this.#once.values()]) cancel()
    this.#cancels.clear()
    this.#once.clear()
  }
}
