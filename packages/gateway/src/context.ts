/** Dependencies of the routes and sockets of the API. */
import type { Registry } from '@rollcall/core'
import type { HttpContext } from '@rollcall/http'
import type { ActivityBus } from './activity/activity-bus.ts'
import type { Lookup } from './api/lookup.ts'
import type { HourlyCount } from './hourly-count.ts'
import type { Cards } from './ports/cards.ts'
import type { Links } from './ports/links.ts'
import type { GatewaySettings } from './settings.ts'

export interface GatewayContext extends HttpContext {
  readonly registry: Registry
  readonly settings: GatewaySettings
  readonly lookup: Lookup
  readonly activity: ActivityBus
  readonly cards: Cards
  readonly links: Links
  readonly hourly: { readonly searches: HourlyCount; readonly transitions: HourlyCount }
}
