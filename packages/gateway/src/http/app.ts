/**
 * Creates the Fastify application with the hooks that apply to every route.
 *
 * A request passes: request id → pipeline order → common headers → preflight → stop check → rate limit → overload check →
 * body → turn → route, or full node (F3a) → metrics. JSON schemas only describe the routes in OpenAPI. The routes validate
 * their input themselves, with the error codes of this API.
 */
import { type Failure, fail } from '@rollcall/protocol'
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify'
import { addressOf, limitKeyOf } from '../address.ts'
import { hasToken } from '../api/authorization.ts'
import type { GatewayContext } from '../context.ts'
import { requestIdOf } from '../request-id.ts'
import { takeRawBodies } from './body.ts'
import { handleClientError } from './client-errors.ts'
import { sendPreflight, setCommonHeaders } from './cors.ts'
import { failureOf, rateLimited, sendFailure } from './errors.ts'
import { httpsFactory } from './https-server.ts'
import { handleUnknownRoutes } from './not-found.ts'
import type { RequestKind } from './request-queue.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Network address of the caller. */
    callerAddress: string
    /** Monotonic time of arrival, milliseconds. */
    arrivedMs: number
  }
  interface FastifyContextConfig {
    /** Rate limit of the route. Defaults to the limit for the HTTP method. */
    limit?: 'none' | 'write'
    /** True for streams, whose duration is not recorded in metrics. */
    endless?: boolean
    /** Query parameter without which an endless route answers at once. */
    waitsWith?: string
    /** False hides the response from web pages of other origins. */
    hasCors?: boolean
    /** True for web pages and their files, which an overloaded node still serves. */
    isPage?: boolean
    /** True if the query contains a secret, which must not be logged. */
    secretQuery?: boolean
  }
}

const MIN_CHECK_MS = 25

export const makeApp = (context: GatewayContext): FastifyInstance => {
  const { settings, log } = context
  // By default, Node allows 60 s for the headers and checks for timeouts only every 30 s.
  const http = {
    requestTimeout: settings.requestTimeoutMs,
    headersTimeout: settings.requestTimeoutMs,
    connectionsCheckingInterval: Math.max(MIN_CHECK_MS, settings.requestTimeoutMs / 4),
  }
  const credentials = context.tls?.credentials
  const app = Fastify({
    logger: false,
    genReqId: (request) => requestIdOf(request, context.random),
    bodyLimit: settings.bodyBytesMax,
    requestTimeout: settings.requestTimeoutMs,
    http,
    ...(credentials && { serverFactory: httpsFactory(credentials, http) }),
    return503OnClosing: false,
    routerOptions: { ignoreDuplicateSlashes: true, ignoreTrailingSlash: true, maxParamLength: 512 },
    clientErrorHandler: handleClientError(context),
    // Invalid URLs do not reach the hooks.
    frameworkErrors: (error, request, reply) => {
      setCommonHeaders(request, reply, settings.corsOrigins)
      sendFailure(reply, fail('malformed', error.message.slice(0, 300)))
    },
  })
  // By default, Node drops headers after the first 2,000. Without its Content-Length, the body of a reinjected request
  // would be read as another request. `maxHeaderSize` still limits their total size.
  app.server.maxHeadersCount = 0
  app.setValidatorCompiler(() => () => true)
  app.setSerializerCompiler(() => (value) => JSON.stringify(value))
  app.decorateRequest('callerAddress', '')
  app.decorateRequest('arrivedMs', 0)
  handleUnknownRoutes(app)

  app.addHook('onRequest', async (request, reply) => {
    const { socket } = request.raw
    await context.order.enter(socket, reply.raw)
    if (socket.destroyed) return reply.hijack()
    request.arrivedMs = context.clock.monotonicMs()
    request.callerAddress = addressOf(request.raw, settings.trustProxy)
    setCommonHeaders(request, reply, settings.corsOrigins)
    if (request.method === 'OPTIONS') return sendPreflight(reply)
    const rejection = rejectionOf(context, request)
    return rejection === undefined ? undefined : sendFailure(reply, rejection)
  })
  app.addHook('preHandler', async (request, reply) => {
    // Probes must not wait.
    if (request.routeOptions.config.limit === 'none') return
    await context.queue.turn()
    if (request.raw.socket.destroyed) return reply.hijack()
    if (context.forwarder?.takes(request) === true) return context.forwarder.forward(request, reply)
  })
  takeRawBodies(app)
  app.addHook('onSend', async (request, reply, payload) => {
    // Otherwise, the connection stays open and delays the stop.
    if (context.isStopping()) reply.header('connection', 'close')
    const bytes = typeof payload === 'string' || Buffer.isBuffer(payload) ? payload.length : 0
    context.unread.add(request.raw.socket, request.callerAddress, bytes)
    return payload
  })
  app.setErrorHandler((error, request, reply) => {
    const failure = failureOf(error)
    if (failure !== undefined) return sendFailure(reply, failure)
    log.error('request failed', { requestId: request.id, method: request.method, path: loggedPath(request), error })
    return sendFailure(reply, fail('internal_error', 'internal error; see the node log for this request id'))
  })
  app.addHook('onResponse', async (request, reply) => observe(context, request, reply))
  return app
}

/** Returns the failure for a request that must not reach its route. */
const rejectionOf = (context: GatewayContext, request: FastifyRequest): Failure | undefined => {
  if (request.routeOptions.config.limit === 'none') return undefined
  if (context.isStopping()) return fail('node_not_ready', 'the node is stopping; the request was not executed')
  const isWrite = request.method === 'PUT' || request.method === 'DELETE' || isWritingPost(request)
  const kind: RequestKind = isWrite ? 'writes' : 'reads'
  const waitSeconds = context.limits[kind].take(limitKeyOf(request.callerAddress))
  if (waitSeconds > 0) {
    context.metrics.count('dropped_total', { queue: 'http', reason: kind })
    return rateLimited(`too many ${kind} from your address`, waitSeconds)
  }
  // Operators need the dashboard and their requests most while a node is overloaded. A page without one of its files is empty.
  if (!context.queue.rejects(kind) || request.routeOptions.config.isPage === true || hasToken(context, request)) {
    return undefined
  }
  context.metrics.count('dropped_total', { queue: 'http', reason: 'overload' })
  return fail('overloaded', 'this node has more requests than it can process; the request was not executed')
}

const loggedPath = ({ url, routeOptions }: FastifyRequest): string =>
  routeOptions.config?.secretQuery === true ? (url.split('?')[0] ?? '') : url

/** Returns true for POST routes that declare a write. Most POST requests are searches. */
const isWritingPost = (request: FastifyRequest): boolean => request.routeOptions.config.limit === 'write'

const observe = (context: GatewayContext, request: FastifyRequest, reply: FastifyReply): void => {
  const { url = 'unknown', config } = request.routeOptions
  const seconds = (context.clock.monotonicMs() - request.arrivedMs) / 1000
  if (config?.endless !== true) {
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
