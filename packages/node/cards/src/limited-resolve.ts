/**
 * Limits concurrent look-ups. Each one blocks a thread of the pool that also verifies signatures and writes to disk, and a
 * remote name server determines for how long.
 */
import { promises as dns } from 'node:dns'
import type { Resolve } from '@rollcall/outbound'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'

const LOOKUPS_MAX = 2
const LOOKUPS_QUEUED_MAX = 64

const lookups = new ConcurrencyLimiter(LOOKUPS_MAX, LOOKUPS_QUEUED_MAX)

export const limitedResolve: Resolve = async (hostname) => {
  const answer = await lookups.run(() => dns.lookup(hostname, { all: true }))
  if (answer === undefined) throw new Error('DNS lookup queue full')
  return answer
}
