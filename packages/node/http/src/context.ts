/** What the frame knows of its node. Routes get at least this. */

import type { Clock, Log, Metrics, Random, Registry } from '@rollcall/core'
import type { Verifier } from '@rollcall/protocol'
import { TokenBuckets } from '@rollcall/utils'
import type { Authenticator } from './callers/authenticator.ts'
import type { Login } from './callers/login.ts'
import { ReadAccess } from './callers/read-access.ts'
import { WebPages } from './callers/web-pages.ts'
import type { HttpSettings } from './settings.ts'

export interface HttpContext extends ContextInit {
  readonly readAccess: ReadAccess
  readonly pages: WebPages
  readonly limits: RequestLimits
  /** Returns true once the server was told to stop. */
  isStopping: () => boolean
}

export interface ContextInit {
  readonly registry: Pick<Registry, 'cluster'>
  readonly settings: HttpSettings
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  readonly verifier: Verifier
  readonly info: NodeInfo
  readonly authenticator: Authenticator
  readonly login?: Login | undefined
}

/** Description of this node in `GET /v1/info` and in the OpenAPI document. */
export interface NodeInfo {
  readonly name: string
  readonly version: string
  /** Public URL of the HTTP API; empty if there is none. */
  readonly url: string
}

export interface RequestLimits {
  readonly reads: TokenBuckets
  readonly writes: TokenBuckets
  readonly writesPerKey: TokenBuckets
  /** Accepted registrations of new entities, by address. */
  readonly registrationsPerDay: TokenBuckets
}

const DAY_MS = 86_400_000

export const makeContext = (init: ContextInit, isStopping: () => boolean): HttpContext => {
  const { registry, settings, clock, random, log, metrics, verifier, info, authenticator, login } = init
  const onEvicted = (): void => metrics.count('dropped_total', { queue: 'rate_limits', reason: 'table_full' })
  const buckets = (size: number, periodMs = 60_000): TokenBuckets => new TokenBuckets(clock, size, onEvicted, periodMs)
  const limits = {
    reads: buckets(settings.limits.readsPerAddressPerMinute),
    writes: buckets(settings.limits.registrationsPerAddressPerMinute),
    writesPerKey: buckets(settings.limits.registrationsPerKeyPerMinute),
    registrationsPerDay: buckets(settings.limits.registrationsPerAddressPerDay, DAY_MS),
  }
  const readAccess = new ReadAccess(registry.cluster)
  return {
    registry,
    settings,
    clock,
    random,
    log,
    metrics,
    verifier,
    info,
    authenticator,
    login,
    readAccess,
    pages: new WebPages(settings),
    limits,
    isStopping,
  }
}
