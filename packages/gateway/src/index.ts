/**
 * The API of the registry: routes, heartbeat sockets and event feeds in front of the `Registry` port. It also exports the
 * parts from which modules build their routes.
 */

export { findLocally } from './api/find.ts'
export { findAnywhere } from './api/find-anywhere.ts'
export { namedEntityInPath } from './api/names.ts'
export type { SearchInput } from './api/parse-search.ts'
export type { GatewayContext } from './context.ts'
export { withDeadline } from './deadline.ts'
export { createGateway } from './gateway.ts'
export type { Gateway, GatewayInit } from './init.ts'
export {
  type CardResult,
  type Cards,
  type EntityProtocol,
  type HeldCards,
  protocolOf,
  protocolsSpokenBy,
} from './ports/cards.ts'
export type { FoundHit, LinkCaller, LinkedAnswer, Links, Located, Origin } from './ports/links.ts'
export { type Call, type Input, type Route, route } from './route.ts'
export { type LinksReport, unansweredIn } from './views/foreign-view.ts'
