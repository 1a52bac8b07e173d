/**
 * The HTTP frame of a node. A route is declared once, and access, validation, rate limits, forwarding and OpenAPI follow from
 * that. The frame knows no route of its own. `requests` and `answers` have the helpers that the routes of the API and of the
 * modules share.
 */

export { noteRefusal } from './access/answers.ts'
export { challengeOf } from './access/challenge.ts'
export { readDenial, routeDenial, watchAccess } from './access/gate.ts'
export { addressOf, isLoopbackAddress, isLoopbackHost, limitKeyOf } from './address.ts'
export { AddressCounts } from './address-counts.ts'
export * from './answers/entity-pages.ts'
export { errorBody, rateLimited, reasonText, retryAfterSeconds, sendFailure } from './answers/errors.ts'
export * from './answers/iso-time.ts'
export * from './answers/pages.ts'
export * from './answers/safe-url.ts'
export * from './answers/status.ts'
export { Authenticator, type TokenSource, UNKNOWN_TOKEN } from './callers/authenticator.ts'
export { SUBJECT_CHARS_MAX, statementWriter } from './callers/forwarded-caller.ts'
export { type Dialed, type Login, type RelayResource, servicePathOf } from './callers/login.ts'
export { ReadAccess, registrationDenial } from './callers/read-access.ts'
export { takeUrlToken } from './callers/url-token.ts'
export type { HttpContext, NodeInfo, RequestLimits } from './context.ts'
export { Connections } from './forward/connections.ts'
export { requestHeaders } from './forward/headers.ts'
export { partOfHeap } from './heap.ts'
export { ListenError, listenAt, listenError, publicUrl, reservePort } from './own-address.ts'
export { requestIdOf } from './request-id.ts'
export * from './requests/cost.ts'
export * from './requests/parts.ts'
export * from './requests/selector.ts'
export { ACCESS, SECURITY_SCHEMES } from './routing/access.ts'
export {
  commaSeparated,
  type Field,
  field,
  invalidField,
  parseFields,
  schemaOfFields,
  type Values,
  withoutEmpty,
} from './routing/fields.ts'
export {
  bodyText,
  converted,
  filtersInQuery,
  type Input,
  inBody,
  inOpenQuery,
  inPath,
  inQuery,
  noJsonObject,
  queryOf,
} from './routing/input.ts'
export { readyOr503 } from './routing/readiness.ts'
export {
  type DeclaredRoute,
  inView,
  jsonAnswer,
  mapResult,
  notModified,
  pathOfRoute,
  type RouteCall,
  type RouteDocs,
  type RouteRules,
} from './routing/route.ts'
export { unknownNames, warn, withWarnings } from './routing/warnings.ts'
export { NO_COMPILERS } from './server/app.ts'
export { encodingOf } from './server/body.ts'
export { HttpServer, type HttpServerInit, type LongConnections } from './server/http-server.ts'
export { followRenewals, type TlsCredentials, type TlsSource } from './server/https-server.ts'
export { spareFiles } from './server/open-files.ts'
export { writeFailure } from './server/raw-response.ts'
export { listenForErrors } from './server/socket-errors.ts'
export type { Transport } from './server/transport.ts'
export { UnreadBytes } from './server/unread-bytes.ts'
export { isWebSocketHandshake } from './server/upgrades.ts'
export { HTTP_TUNING, type HttpTuning } from './settings.ts'
