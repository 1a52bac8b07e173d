import type { FastifyRequest } from 'fastify'
import type { HttpContext } from '../context.ts'

/** A line for each request would add to the load. */
const PAUSE_MS = 10_000

/** An operator who hears of failed requests must still find the cause. */
const SHOWN_MS = 300_000

/** Returns a function that warns of a rejected request, and names its sender in the log, now and then. A flood makes up most of those. */
export const overloadWarning = ({ clock, log, registry }: HttpContext): ((request: FastifyRequest) => void) => {
  let warnedMs = Number.NEGATIVE_INFINITY
  registry.cluster.watchFor('overloaded', () =>
    clock.monotonicMs() - warnedMs < SHOWN_MS ? 'it has rejected requests' : undefined,
  )
  return ({ callerAddress, forwarded, principal }) => {
    if (clock.monotonicMs() - warnedMs < PAUSE_MS) return
    warnedMs = clock.monotonicMs()
    log.warn('the node is overloaded, and rejects requests such as one of this caller', {
      address: forwarded?.address || callerAddress,
      caller: principal.subject,
    })
  }
}
