/** Dependencies of routes and sockets. */

import type { Clock, Log, Metrics, Random, Registry } from '@rollcall/core'
import type { Verifier } from '@rollcall/protocol'
import { TokenBuckets } from '@rollcall/utils'
import { Authenticator } from './access/authenticator.ts'
import { ReadAccess } from './access/read-access.ts'
import { ActivityBus } from './activity/activity-bus.ts'
import { Lookup } from './api/lookup.ts'
import type { RelayPort } from './api/relay.ts'
import { Cards } from './cards/cards.ts'
import { HourlyCount } from './hourly-count.ts'
import { Links } from './links/links.ts'
import type { Login } from './login/login.ts'
import { type GatewaySettings, gatewaySettings } from './settings.ts'

export interface GatewayContext {
  readonly registry: Registry
  readonly lookup: Lookup
  readonly activity: ActivityBus
  readonly settings: GatewaySettings
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  readonly info: GatewayInfo
  readonly authenticator: Authenticator
  readonly login?: Login | undefined
  readonly readAccess: ReadAccess
  readonly verifier: Verifier
  readonly cards: Cards
  readonly links: Links
  readonly limits: RequestLimits
  readonly hourly: { readonly searches: HourlyCount; readonly transitions: HourlyCount }
  /** Returns true once `stop` was called. */
  isStopping: () => boolean
}

/** Description of this node in `GET /v1/info` and in the OpenAPI document. */
export interface GatewayInfo {
  readonly name: string
  readonly version: string
  /** Public URL of the HTTP API; empty if there is none. */
  readonly url: string
}

type ContextInit = Pick<GatewayContext, 'registry' | 'clock' | 'random' | 'log' | 'metrics' | 'info' | 'login'> & {
  readonly settings?: Partial<GatewaySettings>
  readonly verifier: Verifier
  readonly relay?: RelayPort | undefined
  readonly authenticator?: Authenticator
}

export interface RequestLimits {
  readonly reads: TokenBuckets
  readonly writes: TokenBuckets
  readonly writesPerKey: TokenBuckets
  /** Accepted registrations of new entities, by address. */
  readonly registrationsPerDay: TokenBuckets
}

const DAY_MS = 86_400_000

export const makeContext = (init: ContextInit, isStopping: () => boolean): GatewayContext => {
  const { registry, clock, metrics } = init
  const settings = gatewaySettings(init.settings ?? {})
  const buckets = (size: number, periodMs = 60_000): TokenBuckets =>
    new TokenBuckets(
      clock,
      size,
      () => metrics.count('dropped_total', { queue: 'rate_limits', reason: 'table_full' }),
      periodMs,
    )
  return {
    registry,
    lookup: new Lookup(registry, clock),
    activity: new ActivityBus({ clock, registry, metrics }),
    settings,
    clock,
    random: init.random,
    log: init.log,
    metrics,
    info: init.info,
    login: init.login,
    readAccess: new ReadAccess(settings),
    verifier: init.verifier,
    authenticator: init.authenticator ?? new Authenticator({ sources: [], clock }),
    links: new Links(settings.links, { ...init, refreshMs: settings.linkRefreshMs, timeoutMs: settings.linkTimeoutMs }),
    cards: new Cards({ settings, clock, log: init.log, metrics, verifier: init.verifier, relay: init.relay }),
    limits: {
      reads: buckets(settings.readsPerAddressPerMinute),
      writes: buckets(settings.writesPerAddressPerMinute),
      writesPerKey: buckets(settings.writesPerKeyPerMinute),
      registrationsPerDay: buckets(settings.registrationsPerAddressPerDay, DAY_MS),
    },
    hourly: { searches: new HourlyCount(clock), transitions: new HourlyCount(clock) },
    isStopping,
  }
}
