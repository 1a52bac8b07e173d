/**
 * Creates the Fastify application with the hooks that apply to every route.
 *
 * A request passes: request id → pipeline order → common headers → preflight → stop check → rate limit → principal →
 * overload check → body → turn → route → metrics.
 */

import { allows } from '@rollcall/core'
import { CONTENTS_MEDIA_TYPE, cutText, type Failure, fail } from '@rollcall/protocol'
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify'
import { CALLER_HEADER } from '../access/forwarded-caller.ts'
import { addressOf, limitKeyOf } from '../address.ts'
import { requestIdOf } from '../request-id.ts'
import { pathOfRoute } from '../routing/route.ts'
import { takeRawBodies } from './body.ts'
import { handleClientError } from './client-errors.ts'
import { sendPreflight, setCommonHeaders } from './cors.ts'
import { failureOf, rateLimited, sendFailure } from './errors.ts'
import { httpsFactory } from './https-server.ts'
import { handleUnknownRoutes } from './not-found.ts'
import type { RequestKind } from './request-queue.ts'
import type { Transport } from './transport.ts'

const MIN_CHECK_MS = 25

const noCompiler = (): never => {
  throw new Error('a route has a schema of Fastify; declare its inputs with route()')
}
/** Routes read their own inputs. Fastify would otherwise load two compilers of schemas at each start, and the bundle lacks them. */
export const NO_COMPILERS = { buildValidator: noCompiler, buildSerializer: noCompiler }

export const makeApp = (context: Transport): FastifyInstance => {
  const { settings, log } = context
  // By default, Node allows 60 s for the headers and checks for timeouts only every 30 s.
  const http = {
    requestTimeout: settings.limits.requestTimeoutMs,
    headersTimeout: settings.limits.requestTimeoutMs,
    connectionsCheckingInterval: Math.max(MIN_CHECK_MS, settings.limits.requestTimeoutMs / 4),
  }
  const credentials = context.tls?.credentials
  const app = Fastify({
    logger: false,
    genReqId: (request) => requestIdOf(request, context.random),
    bodyLimit: settings.limits.bodyBytes,
    requestTimeout: settings.limits.requestTimeoutMs,
    http,
    ...(credentials && { serverFactory: httpsFactory(credentials, http) }),
    return503OnClosing: false,
    schemaController: { compilersFactory: NO_COMPILERS },
    routerOptions: { ignoreDuplicateSlashes: true, ignoreTrailingSlash: true, maxParamLength: 512 },
    clientErrorHandler: handleClientError(context),
    // Invalid URLs do not reach the hooks.
    frameworkErrors: (error, request, reply) => {
      setCommonHeaders(request, reply, settings.security.corsOrigins)
      sendFailure(reply, fail('malformed', cutText(error.message, 300)))
    },
  })
  // By default, Node drops headers after the first 2,000. Without its Content-Length, the body of a reinjected request
  // would be read as another request. `maxHeaderSize` still limits their total size.
  app.server.maxHeadersCount = 0
  app.decorateRequest('callerAddress', '')
  app.decorateRequest('arrivedMs', 0)
  app.decorateRequest('principal')
  app.decorateRequest('forwarded')
  app.decorateRequest('declared')
  app.addHook('onRoute', ({ method, url, config }) => {
    if (config?.declared === undefined) throw new Error(`${method} ${url} is not declared; use route()`)
  })
  handleUnknownRoutes(app)

  app.addHook('onRequest', async (request, reply) => {
    const { socket } = request.raw
    request.declared = request.routeOptions.config.declared
    const earlier = context.order.enter(socket, reply.raw)
    if (earlier !== undefined) await earlier
    if (socket.destroyed) return reply.hijack()
    request.arrivedMs = context.clock.monotonicMs()
    request.callerAddress = addressOf(request.raw, settings.http.trustProxy)
    setCommonHeaders(request, reply, settings.security.corsOrigins)
    if (request.method === 'OPTIONS') return sendPreflight(reply)
    const rejection = await admit(context, request)
    return rejection === undefined ? undefined : sendFailure(reply, rejection)
  })
  app.addHook('preHandler', (request, reply, done) => {
    if (request.declared?.cost === 'probe') return done()
    void context.queue.turn().then(() => (request.raw.socket.destroyed ? void reply.hijack() : done()))
  })
  takeRawBodies(app)
  app.addHook('onSend', (request, reply, payload, done) => {
    // Otherwise, the connection stays open and delays the stop.
    if (context.isStopping()) reply.header('connection', 'close')
    const bytes = typeof payload === 'string' || Buffer.isBuffer(payload) ? payload.length : 0
    context.unread.add(request.raw.socket, request.callerAddress, bytes)
    done(null, payload)
  })
  app.setErrorHandler((error, request, reply) => {
    const failure = failureOf(error, settings.limits.bodyBytes, request.headers['content-type'] === CONTENTS_MEDIA_TYPE)
    if (failure !== undefined) return sendFailure(reply, failure)
    log.error('request failed', { requestId: request.id, method: request.method, path: loggedPath(request), error })
    return sendFailure(reply, fail('internal_error', 'internal error; see the node log for this request id'))
  })
  app.addHook('onResponse', (request, reply, done) => {
    observe(context, request, reply)
    done()
  })
  return app
}

/** Sets the principal of a request. Returns the failure for a request that must not reach its route. */
const admit = async (context: Transport, request: FastifyRequest): Promise<Failure | undefined> => {
  const cost = request.declared?.cost ?? (request.method === 'PUT' || request.method === 'DELETE' ? 'write' : 'read')
  if (cost !== 'probe' && context.isStopping())
    return fail('node_not_ready', 'the node is stopping; the request was not executed')
  const kind: RequestKind = cost === 'write' ? 'writes' : 'reads'
  const waitSeconds = cost === 'probe' ? 0 : context.limits[kind].take(limitKeyOf(request.callerAddress))
  if (waitSeconds > 0) {
    context.metrics.count('dropped_total', { queue: 'http', reason: kind })
    return rateLimited(`too many ${kind} from your address`, waitSeconds)
  }
  const statement = request.headers[CALLER_HEADER]
  request.forwarded = typeof statement === 'string' && cost !== 'probe' ? await context.callerIn(statement) : undefined
  request.principal = request.forwarded?.principal ?? (await context.authenticator.principalOf(request.raw))
  if (cost === 'probe') return undefined
  // Operators need the dashboard and their requests most while a node is overloaded. A page without one of its files is empty.
  if (!context.queue.rejects(kind) || cost === 'page' || allows(request.principal, 'read')) {
    return undefined
  }
  context.metrics.count('dropped_total', { queue: 'http', reason: 'overload' })
  return fail('overloaded', 'this node has more requests than it can process; the request was not executed')
}

const loggedPath = ({ url, declared }: FastifyRequest): string =>
  declared?.hasSecretQuery === true ? (url.split('?')[0] ?? '') : url

const observe = (context: Transport, request: FastifyRequest, reply: FastifyReply): void => {
  const { declared } = request
  const url = declared === undefined ? 'unknown' : pathOfRoute(declared)
  const seconds = (context.clock.monotonicMs() - request.arrivedMs) / 1000
  if (declared?.endless === undefined) {
    context.metrics.observe('http_request_seconds', seconds, { route: url, code: String(reply.statusCode) })
  }
  context.log.debug('request completed', {
    requestId: request.id,
    method: request.method,
    path: loggedPath(request),
    address: request.callerAddress,
    code: reply.statusCode,
    seconds,
  })
}
