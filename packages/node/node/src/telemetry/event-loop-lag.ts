import type { Clock, Metrics } from '@rollcall/core'

const INTERVAL_MS = 20

/**
 * Records the event loop lag as the delay of a timer that is due every 20 ms.
 *
 * @returns a function that stops the timer.
 */
export const measureEventLoopLag = (init: {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly onLag?: (lagMs: number) => void
}): (() => void) => {
  const { clock, metrics, onLag } = init
  const wait = (): (() => void) => {
    const dueMs = clock.monotonicMs() + INTERVAL_MS
    return clock.schedule(INTERVAL_MS, () => {
      const lagMs = Math.max(0, clock.monotonicMs() - dueMs)
      metrics.observe('event_loop_lag_seconds', lagMs / 1_000)
      onLag?.(lagMs)
      cancel = wait()
    })
  }
  let cancel = wait()
  return () => cancel()
}

const LONG_MS = 500
const WINDOW_MS = 300_000
/** A start or a large backup causes a few long delays, and an overload keeps causing them. */
const LONG_DELAYS_MAX = 60

/** Tells from the lag whether the processor is too slow for the work of the node. */
export class Delays {
  readonly #clock: Clock
  /** Monotonic times of the latest long delays. */
  #longMs: readonly number[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  note(lagMs: number): void {
    if (lagMs > LONG_MS) this.#longMs = [...this.#longMs, this.#clock.monotonicMs()].slice(-LONG_DELAYS_MAX)
  }

  /** Returns the sign of an overload, if there is one. */
  overload(): string | undefined {
    const firstMs = this.#longMs.at(-LONG_DELAYS_MAX) ?? Number.NEGATIVE_INFINITY
    return this.#clock.monotonicMs() - firstMs < WINDOW_MS ? 'requests have often waited for the processor' : undefined
  }
}
