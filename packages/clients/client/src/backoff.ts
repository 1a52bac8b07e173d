/**
 * Exponential backoff with full jitter.
 *
 * Full jitter picks a uniform delay between 0 and the ceiling. It spreads clients that lost a node at the same time
 * better than a fixed delay with small noise. Source: "Exponential backoff and jitter", AWS Architecture Blog.
 */
import { doubledMs } from '@rollcall/utils'

export interface BackoffLimits {
  /** Maximum first delay in milliseconds. */
  readonly baseMs: number
  /** Maximum of all delays in milliseconds. */
  readonly capMs: number
}

/** From 1 s, doubling up to 60 s: clients reconnect within a minute after any outage. */
export const HEARTBEAT_BACKOFF: BackoffLimits = { baseMs: 1_000, capMs: 60_000 }

/** Returns the maximum delay after `attempt` consecutive failures (0 for the first). */
export const backoffCeilingMs = (attempt: number, limits: BackoffLimits = HEARTBEAT_BACKOFF): number =>
  doubledMs(attempt, limits)

/** Returns the delay in milliseconds. `random` is a number in [0, 1). */
export const backoffMs = (attempt: number, random: number, limits: BackoffLimits = HEARTBEAT_BACKOFF): number =>
  random * backoffCeilingMs(attempt, limits)
