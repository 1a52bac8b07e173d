/**
 * Reads request bodies as text, regardless of their Content-Type. Signatures cover the raw bytes, and the documented
 * curl examples send JSON with the type of a form (zynd-wire.md §3, §4). Invalid UTF-8 is rejected, so that text and
 * bytes are equivalent except for a byte order mark.
 */
import { allows } from '@rollcall/core'
import { CONTENTS_MEDIA_TYPE, fail, fromSavedUtf8, LIMITS } from '@rollcall/protocol'
import type { FastifyBodyParser, FastifyInstance, FastifyRequest } from 'fastify'
import { limitKeyOf } from '../address.ts'
import { FailureError } from './errors.ts'

/** Bytes of all requests with contents that a node receives at a time, and of those from one address. */
const LARGE_BYTES_MAX = 128 * 1024 * 1024
const LARGE_BYTES_PER_ADDRESS_MAX = LARGE_BYTES_MAX / 4

const asText: FastifyBodyParser<Buffer> = (_request, body, done) => {
  const text = fromSavedUtf8(body)
  if (text !== undefined) done(null, text)
  else done(new FailureError(fail('malformed', `invalid body: expected UTF-8 text, got ${encodingOf(body)}`)))
}

export const takeRawBodies = (app: FastifyInstance): void => {
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'buffer' }, asText)
  app.addContentTypeParser(CONTENTS_MEDIA_TYPE, { parseAs: 'buffer', bodyLimit: LIMITS.contentRequestBytesMax }, asText)
  const large = { bytes: 0, byAddress: new Map<string, number>() }
  const count = (address: string, bytes: number): void => {
    const sum = (large.byAddress.get(address) ?? 0) + bytes
    large.bytes += bytes
    if (sum === 0) large.byAddress.delete(address)
    else large.byAddress.set(address, sum)
  }
  app.addHook('onRequest', (request, reply, done) => {
    const { headers } = request.raw
    if (headers['content-type'] === undefined) return done()
    const hasContents =
      request.declared?.isCall === undefined
        ? request.declared?.takesContents === true && headers['content-type'].startsWith(CONTENTS_MEDIA_TYPE)
        : allows(request.principal, 'call')
    // Fastify rejects an invalid Content-Type before it calls a custom parser.
    headers['content-type'] = hasContents ? CONTENTS_MEDIA_TYPE : 'application/json'
    if (!hasContents) return done()
    const bytes = Math.min(Number(headers['content-length'] ?? Number.POSITIVE_INFINITY), LIMITS.contentRequestBytesMax)
    const address = limitKeyOf(request.callerAddress)
    if (
      large.bytes + bytes > LARGE_BYTES_MAX ||
      (large.byAddress.get(address) ?? 0) + bytes > LARGE_BYTES_PER_ADDRESS_MAX
    )
      return done(
        new FailureError(
          fail('overloaded', 'this node is receiving too many large requests at once; the request was not executed'),
        ),
      )
    count(address, bytes)
    // A call can run for minutes after its body has arrived.
    const holder = request.declared?.isCall === undefined ? reply.raw : request.raw
    holder.once('close', () => count(address, -bytes))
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
