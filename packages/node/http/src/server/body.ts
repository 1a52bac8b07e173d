/**
 * Reads request bodies as text, regardless of their Content-Type. Signatures cover the raw bytes, and the documented
 * curl examples send JSON with the type of a form (zynd-wire.md §3, §4). Invalid UTF-8 is rejected, so that text and
 * bytes are equivalent except for a byte order mark.
 */
import type { ServerResponse } from 'node:http'
import { allows } from '@rollcall/core'
import { CONTENTS_MEDIA_TYPE, fail, fromSavedUtf8, LIMITS } from '@rollcall/protocol'
import type { FastifyBodyParser, FastifyInstance, FastifyRequest } from 'fastify'
import { FailureError } from '../answers/errors.ts'
import { BodyBudget, FREE_BYTES, heapOf, leastHeapOf } from './body-budget.ts'
import { callerKeyOf } from './receive.ts'

const NO_ROOM = fail('overloaded', 'this node holds too many large requests at once; the request was not executed')

const asText: FastifyBodyParser<Buffer> = (_request, body, done) => {
  const text = fromSavedUtf8(body)
  if (text !== undefined) done(null, text)
  else done(new FailureError(fail('malformed', `invalid body: expected UTF-8 text, got ${encodingOf(body)}`)))
}

export const takeRawBodies = (app: FastifyInstance, heapBytesMax: number): void => {
  const budget = new BodyBudget(heapBytesMax)
  /** Fastify gives a parser no reply. */
  const responses = new WeakMap<FastifyRequest, ServerResponse>()
  const parse: FastifyBodyParser<Buffer> = (request, body, done) => {
    const response = responses.get(request)
    // A body without a length has reserved more than a small one needs.
    const bytes = body.length <= FREE_BYTES ? 0 : heapOf(body)
    if (response === undefined || budget.hold(response, callerKeyOf(request), bytes) || bytes === 0)
      return asText(request, body, done)
    done(new FailureError(NO_ROOM))
  }
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'buffer' }, parse)
  app.addContentTypeParser(CONTENTS_MEDIA_TYPE, { parseAs: 'buffer', bodyLimit: LIMITS.contentRequestBytesMax }, parse)
  app.addHook('onRequest', (request, reply, done) => {
    const { headers } = request.raw
    const length =
      headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : Number.POSITIVE_INFINITY
    if (length > FREE_BYTES) responses.set(request, reply.raw)
    if (headers['content-type'] === undefined) return done()
    const hasContents =
      request.declared?.isCall === undefined
        ? request.declared?.takesContents === true && headers['content-type'].startsWith(CONTENTS_MEDIA_TYPE)
        : allows(request.principal, 'call')
    // Fastify rejects an invalid Content-Type before it calls a custom parser.
    headers['content-type'] = hasContents ? CONTENTS_MEDIA_TYPE : 'application/json'
    if (!hasContents || length <= FREE_BYTES) return done()
    // A large body needs its room before it arrives. One without a length is usually small, so it gets room only for its bytes.
    const largest = LIMITS.contentRequestBytesMax
    const bytes = Number.isFinite(length) ? leastHeapOf(Math.min(length, largest)) : largest
    done(budget.hold(reply.raw, callerKeyOf(request), bytes) ? undefined : new FailureError(NO_ROOM))
  })
  app.addHook('onSend', (_request, reply, payload, done) => {
    // Fastify closes the connection after a 413. With unread request data, that resets the connection and the client
    // loses the response. If the connection stays open, Node discards the remaining data within `requestTimeoutMs`.
    if (reply.statusCode === 413) reply.removeHeader('connection')
    done(null, payload)
  })
}

/** Describes bytes that are not UTF-8. PowerShell writes UTF-16. */
export const encodingOf = (bytes: Buffer): string => {
  const start = bytes.toString('hex', 0, 2)
  if (start === 'fffe' || start === 'feff') return 'UTF-16'
  return start === '1f8b' ? 'data compressed with gzip' : 'invalid UTF-8'
}
