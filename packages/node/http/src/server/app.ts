/**
 * Creates the Fastify application with the hooks that apply to every route.
 *
 * A request passes: request id → pipeline order → common headers → preflight → stop check → rate limit → principal →
 * overload check → body → turn → route → metrics.
 */

import { CONTENTS_MEDIA_TYPE, cutText, fail, mayHaveRun, withoutTokens } from '@rollcall/protocol'
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify'
import { failureOf, sendFailure } from '../answers/errors.ts'
import { takeUrlToken } from '../callers/url-token.ts'
import { requestIdOf } from '../request-id.ts'
import { pathOfRoute } from '../routing/route.ts'
import { takeRawBodies } from './body.ts'
import { handleClientError } from './client-errors.ts'
import { setCommonHeaders } from './cors.ts'
import { httpsFactory } from './https-server.ts'
import { handleUnknownRoutes } from './not-found.ts'
import { spareFiles } from './open-files.ts'
import { callerKeyOf, receive } from './receive.ts'
import type { Transport } from './transport.ts'
import { isWebSocketHandshake } from './upgrades.ts'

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
    shouldUpgradeCallback: isWebSocketHandshake,
  }
  const credentials = context.tls?.credentials
  const app = Fastify({
    logger: false,
    genReqId: (request) => requestIdOf(request, context.random),
    rewriteUrl: takeUrlToken,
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
      sendFailure(reply, fail('malformed', cutText(withoutTokens(error.message), 300)))
    },
  })
  app.server.maxConnections = settings.connectionsMax
  spareFiles(app.server)
  app.server.on('connection', () => context.queue.noteConnection())
  app.decorateRequest('callerAddress', '')
  app.decorateRequest('arrivedMs', 0)
  app.decorateRequest('principal')
  app.decorateRequest('forwarded')
  app.decorateRequest('declared')
  app.addHook('onRoute', ({ method, url, config }) => {
    if (config?.declared === undefined) throw new Error(`${method} ${url} is not declared; use route()`)
  })
  handleUnknownRoutes(app)

  // No hook is `async`: most requests wait for nothing, and should not pay for promises.
  app.addHook('onRequest', (request, reply, done) => {
    request.declared = request.routeOptions.config.declared
    const earlier = context.order.enter(request.raw.socket, reply.raw)
    if (earlier === undefined) receive(context, reply, done)
    else earlier.then(() => receive(context, reply, done)).catch(done)
  })
  app.addHook('preHandler', (request, reply, done) => {
    if (request.declared?.cost === 'probe') return done()
    context.queue.enter(callerKeyOf(request), () => (request.raw.socket.destroyed ? void reply.hijack() : done()))
  })
  takeRawBodies(app, settings.bodyHeapBytesMax)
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
    // A client may leave before the first byte of a stream.
    const hasLeft =
      request.raw.socket.destroyed && (error as NodeJS.ErrnoException).code === 'ERR_STREAM_PREMATURE_CLOSE'
    if (!hasLeft)
      log.error('request failed', { requestId: request.id, method: request.method, path: loggedPath(request), error })
    return sendFailure(reply, mayHaveRun('internal_error', 'internal error; see the node log for this request id'))
  })
  app.addHook('onResponse', (request, reply, done) => {
    observe(context, request, reply)
    done()
  })
  return app
}

/** A query may have a search, a token or the code of a login. */
const loggedPath = ({ url }: FastifyRequest): string => withoutTokens(url.split('?')[0] ?? '')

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
