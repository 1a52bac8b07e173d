/**
 * HTTP API, heartbeat sockets and event feed in front of the `Registry` port.
 *
 * It also exports the parts from which `discovery` builds its routes.
 *
 * @example
 * const gateway = createGateway({ registry, clock, random, log, metrics, info: { name: 'node-a', version: '0.1.0', url: '' } })
 * const { port } = await gateway.start({ host: '127.0.0.1', port: 0 })
 * await gateway.stop()
 */
export { Authenticator, type TokenSource, tokenOf, UNKNOWN_TOKEN } from './access/authenticator.ts'
export { ReadAccess, scopeDenial } from './access/read-access.ts'
export { addressOf, limitKeyOf } from './address.ts'
export { AddressCounts } from './address-counts.ts'
export type { RelayedAnswer, RelayPort } from './api/relay.ts'
export { entityInPath, FILTER_CHARS_MAX, LIST_FILTERS, listFilterOf } from './api/request-parts.ts'
export { SELECTOR_FIELDS, selectorOf } from './api/selector.ts'
export { Cards } from './cards/cards.ts'
export { type EntityProtocol, type HeldCards, protocolOf, protocolsSpokenBy } from './cards/protocols.ts'
export type { GatewayContext, GatewayInfo } from './context.ts'
export { withDeadline } from './deadline.ts'
export { createGateway } from './gateway.ts'
export { bodyText } from './http/body.ts'
export { errorBody, rateLimited, retryAfterSeconds } from './http/errors.ts'
export { followRenewals } from './http/https-server.ts'
export { writeFailure } from './http/raw-response.ts'
export type { Extension, Gateway, GatewayInit, TlsCredentials, TlsSource } from './init.ts'
export { searchWithLinks } from './links/linked-search.ts'
export type { LinkCaller } from './links/links.ts'
export { findAnywhere, type Located } from './links/look-up.ts'
export { unansweredIn } from './links/report.ts'
export { remoteHolders } from './login/holders.ts'
export { type Login, startLogin } from './login/login.ts'
export { countOf, type EntityFilter, entityPages, liveEntities } from './paging/entity-pages.ts'
export { jsonText, nextIteration, PAGE, pagesOf } from './paging/pages.ts'
export { payForList } from './request-cost.ts'
export { requestIdOf } from './request-id.ts'
export { type Field, field, type Values, withoutEmpty } from './routing/fields.ts'
export { filtersInQuery, type Input, inBody, inOpenQuery, inPath, inQuery } from './routing/input.ts'
export { type Call, inView, jsonAnswer, mapResult, type Route, type RouteDocs, route } from './routing/route.ts'
export { warn } from './routing/warnings.ts'
export { GATEWAY_DEFAULTS, type GatewaySettings, gatewaySettings, REGISTRATION_POLICIES } from './settings.ts'
export { isoTime } from './views/entity-view.ts'
export { safeUrl } from './views/safe-url.ts'
export { AnyObject } from './views/schemas.ts'
