/**
 * Reads request bodies as text, regardless of their Content-Type. Signatures cover the raw bytes, and the documented
 * curl examples send JSON with the type of a form (zynd-wire.md §3, §4). Invalid UTF-8 is rejected, so that text and
 * bytes are equivalent except for a byte order mark.
 */
import { fail, fromSavedUtf8 } from '@rollcall/protocol'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { FailureError } from './errors.ts'

export const takeRawBodies = (app: FastifyInstance): void => {
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => {
    const text = typeof body === 'string' ? body : fromSavedUtf8(body)
    if (text !== undefined) done(null, text)
    else
      done(
        new FailureError(fail('malformed', `invalid body: expected UTF-8 text, got ${encodingOf(Buffer.from(body))}`)),
      )
  })
  app.addHook('onRequest', (request, _reply, done) => {
    // Fastify rejects an invalid Content-Type before it calls a custom parser.
    const { headers } = request.raw
    if (headers['content-type'] !== undefined) headers['content-type'] = 'application/json'
    done()
  })
  app.addHook('onSend', (_request, reply, payload, done) => {
    // Fastify closes the connection after a 413. With unread request data, that resets the connection and the client
    // loses the response. If the connection stays open, Node discards the remaining data within `requestTimeoutMs`.
    if (reply.statusCode === 413) reply.removeHeader('connection')
    done(null, payload)
  })
}

/** Returns the body as received, without a byte order mark, or an empty string. */
export const bodyText = (request: FastifyRequest): string => (typeof request.body === 'string' ? request.body : '')

/** Describes bytes that are not UTF-8. PowerShell writes UTF-16. */
export const encodingOf = (bytes: Buffer): string => {
  const start = bytes.toString('hex', 0, 2)
  if (start === 'fffe' || start === 'feff') return 'UTF-16'
  return start === '1f8b' ? 'data compressed with gzip' : 'invalid UTF-8'
}
