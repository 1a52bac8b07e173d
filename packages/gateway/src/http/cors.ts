/** Sets the headers common to all responses: CORS, caching and browser security. */
import type { FastifyReply, FastifyRequest } from 'fastify'

const EXPOSED = 'Age, Date, ETag, Retry-After, X-Card-Signature, X-Card-Stale, X-Request-Id'
const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST, PUT, DELETE, OPTIONS',
  'access-control-allow-headers': 'Content-Type, Authorization, X-Request-Id, Last-Event-ID',
  'access-control-max-age': '600',
}

export const setCommonHeaders = (request: FastifyRequest, reply: FastifyReply, origins: readonly string[]): void => {
  reply.header('x-request-id', request.id)
  reply.header('x-content-type-options', 'nosniff')
  reply.header('referrer-policy', 'no-referrer')
  reply.header('cache-control', 'no-store')
  if (request.declared?.hasCors === false) return
  if (origins.includes('*')) reply.header('access-control-allow-origin', '*')
  else {
    const { origin } = request.headers
    reply.header('vary', 'Origin')
    if (origin === undefined || !origins.includes(origin)) return
    reply.header('access-control-allow-origin', origin)
  }
  reply.header('access-control-expose-headers', EXPOSED)
}

/** Responds to a preflight request. Zynd's registry uses status 204 (zynd-wire.md §10). */
export const sendPreflight = (reply: FastifyReply): FastifyReply => reply.headers(PREFLIGHT).code(204).send()
