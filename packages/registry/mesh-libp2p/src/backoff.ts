import { doubledMs } from '@rollcall/utils'
import { BACKOFF_BASE_MS, BACKOFF_FEW_MS, BACKOFF_MAX_MS, BACKOFF_SHARE_MS, QUICK_RETRIES } from './settings.ts'

/**
 * Returns the maximum delay between two dials of a peer, given the number of unreachable peers. A few are dialed every
 * few seconds, so the end of a partition is noticed quickly. Many share a bounded dial rate.
 */
export const maxBackoffMs = (unreachable: number): number =>
  Math.min(BACKOFF_MAX_MS, Math.max(BACKOFF_FEW_MS, unreachable * BACKOFF_SHARE_MS))

/**
 * Returns the delay in milliseconds after `failures` failed dials in a row.
 *
 * The first retries follow after 0.5–1 s, then the delay doubles up to `longestMs`. Jitter removes up to half of it, so
 * that nodes that lost the same peer do not reconnect together. No delay is near zero ("equal jitter", Exponential
 * Backoff And Jitter, AWS Architecture Blog, 2015).
 *
 * @param random number in [0, 1).
 */
export const backoffMs = (failures: number, random: number, longestMs: number = BACKOFF_MAX_MS): number => {
  const doublings = Math.max(0, failures - QUICK_RETRIES)
  const fullMs = doubledMs(doublings, { baseMs: BACKOFF_BASE_MS, capMs: longestMs })
  return fullMs * (0.5 + random / 2)
}
