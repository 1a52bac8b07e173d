import type { Clock } from '@rollcall/core'

/** Maximum delay of a Node timer. Longer ones fire immediately. */
const TIMER_MS_MAX = 2 ** 31 - 1

/**
 * Implements the clock port with the system clocks. Node timers can fire slightly early and wait at most 24.8 days.
 * This class corrects both.
 */
export class SystemClock implements Clock {
  wallMs(): number {
    return Date.now()
  }

  monotonicMs(): number {
    return performance.now()
  }

  schedule(delayMs: number, fn: () => void): () => void {
    if (!(delayMs >= 0)) throw new RangeError(`invalid timer delay: ${delayMs} ms`)
    if (delayMs === 0) {
      // A timer would wait at least 1 ms. Code that only yields to the event loop should not.
      const next = setImmediate(fn)
      return () => clearImmediate(next)
    }
    const dueMs = performance.now() + delayMs
    let timer: NodeJS.Timeout
    const wait = (): void => {
      const leftMs = dueMs - performance.now()
      if (leftMs <= 0) fn()
      else timer = setTimeout(wait, Math.min(Math.ceil(leftMs), TIMER_MS_MAX))
    }
    timer = setTimeout(wait, Math.min(delayMs, TIMER_MS_MAX))
    return () => clearTimeout(timer)
  }
}
