/**
 * The API of the registry: routes, heartbeat sockets and event feeds in front of the `Registry` port. It also exports the
 * parts from which modules build their routes.
 */

export { serviceFilter } from './api/audit-log.ts'
export { findLocally } from './api/find.ts'
export { findAnywhere, REGISTRY_FIELD } from './api/find-anywhere.ts'
export { namedEntityInPath } from './api/names.ts'
export type { SearchInput } from './api/parse-search.ts'
export { entityInPath, LIST_FILTERS, listFilterOf, loggedCaller, requestContext } from './api/request-parts.ts'
export { SELECTOR_FIELDS, selectorOf } from './api/selector.ts'
export type { GatewayContext } from './context.ts'
export { withDeadline } from './deadline.ts'
export { createGateway } from './gateway.ts'
export type { Gateway, GatewayInit } from './init.ts'
export { countOf, type EntityFilter, entityPages, liveEntities } from './paging/entity-pages.ts'
export { jsonText, nextIteration, PAGE, pagesOf } from './paging/pages.ts'
export {
  type CardResult,
  type Cards,
  type EntityProtocol,
  type HeldCards,
  protocolOf,
  protocolsSpokenBy,
} from './ports/cards.ts'
export type { FoundHit, LinkCaller, LinkedAnswer, Links, Located, Origin } from './ports/links.ts'
export { payForList } from './request-cost.ts'
export { type Call, type Input, type Route, route } from './route.ts'
export { isoTime } from './views/entity-view.ts'
export { type LinksReport, unansweredIn } from './views/foreign-view.ts'
export { safeUrl } from './views/safe-url.ts'
export { AnyObject } from './views/schemas.ts'
