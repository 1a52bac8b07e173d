/**
 * Slows down a flood of requests that the node refuses. A refusal costs a quarter of a search, and a client that ignores `Retry-After`
 * sends the next request as soon as it has one. A few connections could thus keep the node busy with nothing but refusals. While a
 * refusal is held back, its connection is quiet.
 */
import type { Clock } from '@rollcall/core'

/** Refusals that leave at once in each period, so that a client can try another node. They take a fortieth of the node's time. */
const AT_ONCE = 25
const PERIOD_MS = 100
const HOLD_MS = 2_000
const HELD_MAX = 10_000

export class RefusalPace {
  readonly #clock: Clock
  #periodEndMs = Number.NEGATIVE_INFINITY
  #inPeriod = 0
  #held = 0
  /** The addresses that were refused lately. The first refusal of any other leaves at once, so a flood delays only its own. */
  #refused = new Set<string>()
  #forgetMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `refuse` now or two seconds later. */
  pass(address: string, refuse: () => void): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + PERIOD_MS
      this.#inPeriod = 0
    }
    if (nowMs >= this.#forgetMs) {
      this.#forgetMs = nowMs + HOLD_MS
      this.#refused = new Set()
    }
    const isFirst = this.#refused.size < this.#refused.add(address).size
    if (++this.#inPeriod <= AT_ONCE || isFirst || this.#held >= HELD_MAX) return refuse()
    this.#held++
    this.#clock.schedule(HOLD_MS, () => {
      this.#held--
      refuse()
    })
  }
}
