export interface BackoffLimits {
  /** Maximum first delay in milliseconds. */
  readonly baseMs: number
  /** Maximum of all delays in milliseconds. */
  readonly capMs: number
}

/** Returns the maximum delay after `attempt` consecutive failures (0 for the first). Callers add their own jitter. */
export const doubledMs = (attempt: number, { baseMs, capMs }: BackoffLimits): number =>
  Math.min(capMs, baseMs * 2 ** Math.min(attempt, 52))
