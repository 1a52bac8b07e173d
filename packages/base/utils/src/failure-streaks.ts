/** Counts failures in a row, so that a caller can be sent elsewhere for a while. */
import { LruMap } from './lru-map.ts'

/** Failures in a row after which a caller moves, or an instance is failing. */
export const STREAK_MAX = 5
export const TRIAL_WAIT_MS = { min: 30_000, max: 300_000 } as const
const KEYS_MAX = 10_000

/** Returns the time until the next try, after this many tries that have failed. */
export const trialWaitMs = (failedTrials: number): number =>
  Math.min(TRIAL_WAIT_MS.min * 2 ** failedTrials, TRIAL_WAIT_MS.max)

interface Streak {
  failures: number
  waits: number
  waitsUntilMs: number
}

/** All times are monotonic. */
export class FailureStreaks {
  readonly #streaks = new LruMap<string, Streak>(KEYS_MAX)

  onFailure(key: string, nowMs: number): void {
    const streak = this.#streaks.getOrCompute(key, () => ({ failures: 0, waits: 0, waitsUntilMs: 0 }))
    // Calls that were under way together must not each double the wait.
    if (++streak.failures >= STREAK_MAX && nowMs >= streak.waitsUntilMs)
      streak.waitsUntilMs = nowMs + trialWaitMs(streak.waits++)
  }

  end(key: string): void {
    this.#streaks.delete(key)
  }

  has(key: string): boolean {
    return this.#streaks.has(key)
  }

  /** Returns true from the fifth failure until the end of the streak. */
  isLong(key: string): boolean {
    return (this.#streaks.peek(key)?.failures ?? 0) >= STREAK_MAX
  }

  /** Returns true while the caller should go elsewhere. After that it may try again. */
  isWaiting(key: string, nowMs: number): boolean {
    return nowMs < (this.#streaks.peek(key)?.waitsUntilMs ?? 0)
  }

  clear(): void {
    this.#streaks.clear()
  }
}
