/** Decides from the answer of a receiver whether and when a message is sent again (W6). */

import type { Clock, Random } from '@rollcall/core'
import { doubledMs } from '@rollcall/utils'
import type { PostAnswer } from '../init.ts'
import type { Delivery } from '../ledger/rows.ts'

export const FIRST_RETRY_MS = 2_000
export const RETRY_MAX_MS = 300_000
export const RETRY_AFTER_MAX_MS = 3_600_000
/** Answers that may be about this one message, which must not block later ones for days. */
const INVALID_MESSAGE: ReadonlySet<number> = new Set([400, 413, 422])
const INVALID_ATTEMPTS_MAX = 10
export const GONE = 410

/** Returns undefined if the receiver accepted the message. */
export const problemOf = (answer: PostAnswer): string | undefined => {
  if ('error' in answer) return answer.error
  const { status, detail = '' } = answer
  if (status >= 200 && status < 300) return undefined
  return `the receiver answered ${status}${detail}${status >= 300 && status < 400 ? '; redirects are not followed' : ''}`
}

export const afterAttempt = (
  { error: _, ...attempt }: Delivery,
  answer: PostAnswer,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Delivery => {
  const error = problemOf(answer)
  if (error === undefined) return { ...attempt, state: 'delivered' }
  const { status, retryAfter = '' } = 'status' in answer ? answer : { status: 0 }
  if (INVALID_MESSAGE.has(status) && attempt.attempts >= INVALID_ATTEMPTS_MAX)
    return { ...attempt, state: 'failed', error }
  const nowMs = clock.wallMs()
  const backoffMs =
    doubledMs(attempt.attempts - 1, { baseMs: FIRST_RETRY_MS, capMs: RETRY_MAX_MS }) * (0.75 + random.next() / 4)
  const askedMs = /^\d+$/.test(retryAfter) ? 1_000 * Number(retryAfter) : Date.parse(retryAfter) - nowMs || 0
  const nextMs = Math.ceil(nowMs + Math.max(backoffMs, Math.min(askedMs, RETRY_AFTER_MAX_MS)))
  return { ...attempt, state: 'retrying', error, nextMs, ...(status === 413 && { isShort: true }) }
}
