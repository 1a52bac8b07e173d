/**
 * Request ids: the X-Request-Id header if it is printable ASCII of at most 64 characters, else a random id.
 *
 * Random ids use base32, which has no 0, 8 or 9. Zynd's Python SDK treats any registration response that contains "409"
 * as a conflict (zynd-wire.md §4.1).
 */
import type { IncomingMessage } from 'node:http'
import type { Random } from '@rollcall/core'
import { LIMITS } from '@rollcall/protocol'

const PRINTABLE = /^[\x20-\x7e]+$/
const ALPHABET = 'abcdefghijklmnopqrstuvwxyz234567'
const ID_CHARS = 20

export const requestIdOf = (request: IncomingMessage, random: Random): string => {
  const given = request.headers['x-request-id']
  if (typeof given === 'string' && given.length <= LIMITS.requestIdCharsMax && PRINTABLE.test(given)) return given
  return makeRequestId(random)
}

export const makeRequestId = (random: Random): string => {
  const codes: number[] = []
  for (const byte of random.bytes(ID_CHARS)) codes.push(ALPHABET.charCodeAt(byte & 31))
  return String.fromCharCode(...codes)
}
