/**
 * Waits with a deadline.
 *
 * Deadlines apply to an idle machine. On a busy machine they are extended in proportion to the load.
 */
import { availableParallelism, loadavg } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'

const POLL_MIN_MS = 25
const POLL_MAX_MS = 200

/**
 * Returns the pause before the next poll. It grows with the wait and with the cost of a poll: at the shortest pause, one
 * request after another takes a seventh of a processor.
 */
const pollMs = (waitedMs: number, askedMs: number): number =>
  Math.max(POLL_MIN_MS, Math.min(POLL_MAX_MS, waitedMs / 5, askedMs * 100))

/** Extends a duration in proportion to the load of the machine. `AbortSignal.timeout` takes only whole numbers. */
export const stretched = (ms: number): number =>
  Math.ceil(ms * Math.max(1, (loadavg()[0] ?? 0) / availableParallelism()))

/** Resolves with `promise`. Rejects with an error that mentions `what` after `ms`, extended by the load. */
export const within = async <T>(ms: number, what: string, promise: Promise<T>): Promise<T> => {
  const end = new AbortController()
  const limitMs = stretched(ms)
  const late = pause(limitMs, undefined, { signal: end.signal, ref: false }).then(
    () => {
      throw new Error(`${what}: not within ${limitMs.toFixed(0)} ms`)
    },
    () => new Promise<never>(() => undefined),
  )
  try {
    return await Promise.race([promise, late])
  } finally {
    end.abort()
  }
}

/** Polls `ask` until it returns a value other than undefined or false, for at most `ms`, extended by the load. */
export const until = async <T>(
  ms: number,
  what: string,
  ask: () => Promise<T | undefined | false>,
): Promise<{ readonly value: T; readonly tookMs: number }> => {
  const started = performance.now()
  const limitMs = stretched(ms)
  let last: unknown
  for (;;) {
    const askedAt = performance.now()
    try {
      const value = await ask()
      if (value !== undefined && value !== false) return { value, tookMs: performance.now() - started }
    } catch (error) {
      last = error
    }
    if (performance.now() - started > limitMs) {
      throw new Error(`${what}: not within ${limitMs.toFixed(0)} ms${last === undefined ? '' : ` (${String(last)})`}`)
    }
    await pause(pollMs(performance.now() - started, performance.now() - askedAt))
  }
}
