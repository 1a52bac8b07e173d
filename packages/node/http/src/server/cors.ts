/** Sets the headers common to all responses: CORS, caching and browser security. */
import { type Failure, fail, quoteText } from '@rollcall/protocol'
import type { FastifyReply, FastifyRequest } from 'fastify'

const EXPOSED =
  'Age, Date, ETag, Mcp-Session-Id, Retry-After, WWW-Authenticate, X-Card-Signature, X-Card-Stale, X-Consul-Index, X-Request-Id, X-Warning'
const ALLOWED =
  'Content-Type, Authorization, X-Request-Id, Last-Event-ID, MCP-Protocol-Version, Mcp-Method, Mcp-Name, A2A-Version'
const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST, PUT, DELETE, OPTIONS',
  'access-control-max-age': '600',
}

/** A page that has a token may use it. Without one, it reads only the refusal of `WebPages`. */
const admitsAnyOrigin = (origins: readonly string[]): boolean => origins.length === 0 || origins.includes('*')

export const setCommonHeaders = (request: FastifyRequest, reply: FastifyReply, origins: readonly string[]): void => {
  reply.header('x-request-id', request.id)
  reply.header('x-content-type-options', 'nosniff')
  reply.header('referrer-policy', 'no-referrer')
  reply.header('cache-control', 'no-store')
  if (request.declared?.hasCors === false) return
  if (admitsAnyOrigin(origins)) reply.header('access-control-allow-origin', '*')
  else {
    const { origin } = request.headers
    reply.header('vary', 'Origin')
    if (origin === undefined || !origins.includes(origin)) return
    reply.header('access-control-allow-origin', origin)
  }
  reply.header('access-control-expose-headers', EXPOSED)
}

/**
 * Responds to a preflight request. Zynd's registry uses status 204 (zynd-wire.md §10). It allows every header that the
 * page asks for: MCP derives names of headers from the parameters of tools, and no answer depends on cookies.
 */
export const sendPreflight = (reply: FastifyReply): FastifyReply => {
  const asked = reply.request.headers['access-control-request-headers']
  reply.header('access-control-allow-headers', asked ? `${ALLOWED}, ${asked}` : ALLOWED)
  return reply.headers(PREFLIGHT).code(204).send()
}

/** Returns the failure for a request from a web page whose origin is not allowed. Other clients send no origin. */
export const originFailure = (
  { headers: { origin } }: FastifyRequest,
  origins: readonly string[],
): Failure | undefined =>
  origin === undefined || admitsAnyOrigin(origins) || origins.includes(origin)
    ? undefined
    : fail('forbidden', `the origin ${quoteText(origin)} is not in security.cors_origins`)
