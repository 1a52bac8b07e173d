import type { FastifyRequest } from 'fastify'
import type { HttpContext } from '../context.ts'

/** A line for each request would add to the load. */
const PAUSE_MS = 10_000

/** Returns a function that names the sender of a rejected request in the log, now and then. A flood makes up most of those. */
export const overloadWarning = ({ clock, log }: HttpContext): ((request: FastifyRequest) => void) => {
  let nextMs = Number.NEGATIVE_INFINITY
  return ({ callerAddress, forwarded, principal }) => {
    if (clock.monotonicMs() < nextMs) return
    nextMs = clock.monotonicMs() + PAUSE_MS
    log.warn('the node is overloaded, and rejects requests such as one of this caller', {
      address: forwarded?.address || callerAddress,
      caller: principal.subject,
    })
  }
}
