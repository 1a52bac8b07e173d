/** The routes of the registry. A new route belongs in the list of its file. */

import type { DeclaredRoute } from '@rollcall/http'
import { inView, type UnreadBytes } from '@rollcall/http'
import { adminRoutes, drainRoutes } from './api/admin.ts'
import { auditRoutes } from './api/audit.ts'
import { auditLogRoute } from './api/audit-log.ts'
import { clusterRoutes } from './api/cluster.ts'
import { decisionsRoutes } from './api/decisions.ts'
import { developersRoutes } from './api/developers.ts'
import { entitiesRoutes } from './api/entities.ts'
import { entityRoutes } from './api/entity.ts'
import { eventsRoutes } from './api/events.ts'
import { handlesRoutes } from './api/handles.ts'
import { healthRoutes } from './api/health.ts'
import { historyRoutes } from './api/history.ts'
import { jwksRoutes } from './api/jwks.ts'
import { namesRoutes } from './api/names.ts'
import { policyRoute } from './api/policy.ts'
import { searchRoutes } from './api/search.ts'
import { serviceRoutes } from './api/services.ts'
import { socketRoutes } from './api/sockets.ts'
import { teamRoutes } from './api/teams.ts'
import { tokenRoutes } from './api/tokens.ts'
import { tombstoneRoutes } from './api/tombstones.ts'
import { toolRoutes } from './api/tools.ts'
import { watcherRoutes } from './api/watchers.ts'
import type { GatewayContext } from './context.ts'
import type { EventFeeds } from './feeds/event-feeds.ts'
import type { GatewayInit } from './init.ts'
import { dashboardRoutes } from './pages/dashboard.ts'
import { openapiRoutes } from './pages/openapi.ts'
import type { Route } from './route.ts'
import { approveRoutes } from './zynd/approve.ts'
import { identityProofRoutes } from './zynd/identity-proof-route.ts'
import { networkRoutes } from './zynd/network.ts'
import { onboardingRoutes } from './zynd/onboarding.ts'
import { peersRoutes } from './zynd/peers.ts'
import { taxonomyRoutes } from './zynd/taxonomy-routes.ts'

export interface RoutesInit {
  readonly init: GatewayInit
  readonly shared: GatewayContext
  readonly feeds: EventFeeds
  readonly unread: UnreadBytes
  /** Includes those of the modules. */
  readonly allRoutes: () => readonly DeclaredRoute<never>[]
}

export const gatewayRoutes = ({ init, shared, feeds, unread, allRoutes }: RoutesInit): readonly Route[] => [
  ...healthRoutes(init),
  ...entitiesRoutes(shared),
  ...entityRoutes,
  ...jwksRoutes,
  ...searchRoutes,
  ...taxonomyRoutes(shared),
  ...clusterRoutes,
  ...networkRoutes,
  ...peersRoutes(init),
  ...decisionsRoutes,
  policyRoute,
  ...tokenRoutes,
  ...teamRoutes,
  ...identityProofRoutes(init),
  ...onboardingRoutes(),
  ...approveRoutes,
  ...inView('audit', auditRoutes(shared)),
  auditLogRoute,
  ...developersRoutes,
  ...handlesRoutes,
  ...namesRoutes,
  ...serviceRoutes,
  ...watcherRoutes,
  ...inView('events', [...eventsRoutes(feeds, unread), ...historyRoutes, ...tombstoneRoutes]),
  ...toolRoutes,
  ...drainRoutes(init),
  ...adminRoutes(init),
  ...socketRoutes,
  ...openapiRoutes(allRoutes),
  ...dashboardRoutes(init.login),
]
