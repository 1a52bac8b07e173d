/** Rate limits that count accepted writes. */

import { limitKeyOf, rateLimited } from '@rollcall/http'
import type { EntityId, Result } from '@rollcall/protocol'
import type { TokenBuckets } from '@rollcall/utils'
import type { FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'

const WRITES = { reason: 'writes_of_key', message: 'too many writes for this id' } as const
const REGISTRATIONS = {
  reason: 'registrations_of_address',
  message: 'too many registrations from this address',
} as const

interface Limit {
  readonly buckets: TokenBuckets
  readonly key: string
  readonly what: typeof WRITES | typeof REGISTRATIONS
}

/** Runs a write under the rate limit of its entity or developer. */
export const withKeyLimit = <T>(
  context: GatewayContext,
  id: EntityId,
  write: () => Promise<Result<T>>,
): Promise<Result<T>> => withLimit(context, { buckets: context.limits.writesPerKey, key: id, what: WRITES }, write)

/** Runs a registration under the rate limits of its address and of its entity or developer. */
export const withRegistrationLimits = <T>(
  context: GatewayContext,
  request: FastifyRequest,
  id: EntityId,
  write: () => Promise<Result<T>>,
): Promise<Result<T>> =>
  withLimit(
    context,
    { buckets: context.limits.registrationsPerDay, key: limitKeyOf(request.callerAddress), what: REGISTRATIONS },
    () => withKeyLimit(context, id, write),
  )

/**
 * Runs a write under a rate limit that counts accepted writes only. Otherwise, forged requests could exhaust the limit
 * of another key. The token is taken before the write and refunded on failure, so that concurrent writes cannot exceed
 * the limit.
 */
const withLimit = async <T>(
  context: GatewayContext,
  { buckets, key, what }: Limit,
  write: () => Promise<Result<T>>,
): Promise<Result<T>> => {
  const waitSeconds = buckets.take(key)
  if (waitSeconds > 0) {
    context.metrics.count('dropped_total', { queue: 'http', reason: what.reason })
    return rateLimited(what.message, waitSeconds)
  }
  let isAccepted = false
  try {
    const result = await write()
    isAccepted = result.ok
    return result
  } finally {
    if (!isAccepted) buckets.refund(key)
  }
}
