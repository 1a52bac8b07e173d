/** Dependencies of the routes and sockets of the API. */

import type { Registry } from '@rollcall/core'
import type { HttpContext } from '@rollcall/http'
import type { CallsPort, Cards, Finder } from '@rollcall/module'
import type { ActivityBus } from './activity/activity-bus.ts'
import type { HourlyCount } from './hourly-count.ts'
import type { Lookup } from './lookup.ts'
import type { GatewaySettings } from './settings.ts'

export interface GatewayContext extends HttpContext {
  readonly registry: Registry
  readonly settings: GatewaySettings
  readonly lookup: Lookup
  readonly activity: ActivityBus
  readonly calls?: CallsPort | undefined
  readonly cards: Cards
  readonly finder: Finder
  readonly hourly: { readonly searches: HourlyCount; readonly transitions: HourlyCount }
}

/** What the finder of this registry is made from. */
export type LocalContext = Omit<GatewayContext, 'finder'>
