/**
 * The clients of Zynd cannot send a token, but they append their paths to any URL. So `https://HOST/t/TOKEN` is the URL of
 * the registry for them (P11). They print that URL, so it works only for their routes, and only with a weak token.
 */
import type { IncomingMessage } from 'node:http'
import type { Principal } from '@rollcall/core'
import { type Failure, fail, fitsInUrl } from '@rollcall/protocol'

export const URL_TOKEN_HEADER = 'x-rollcall-url-token'

/** A request to a proxy begins with the host (RFC 9112 §3.2.2). */
const PREFIX = /^(?:https?:\/\/[^/]*)?\/+t\/+([^/?]*)\/?/i

const NOT_OF_ZYND = fail(
  'not_found',
  "only the routes of Zynd's clients exist below /t/; other programs send their token as Authorization: Bearer",
)
const TOO_STRONG = fail(
  'forbidden',
  "Zynd's clients print their URL, so a token in it must have no team, no key, and no scope but search and register. Revoke this one, and create another with `rollcall token mint --scope search,register`",
)

/** Moves the token from the URL into a header, before anything can log the URL or pass it on. Returns the remaining URL. */
export const takeUrlToken = (request: IncomingMessage): string => {
  const { url = '/' } = request
  const found = PREFIX.exec(url)
  if (found === null) return url
  request.headers[URL_TOKEN_HEADER] = found[1]
  request.url = `/${url.slice(found[0].length)}`
  return request.url
}

export const urlTokenDenial = (
  { headers }: IncomingMessage,
  principal: Principal,
  { isOfZynd }: { readonly isOfZynd?: boolean | undefined },
): Failure | undefined => {
  const token = headers[URL_TOKEN_HEADER]
  if (token === undefined) return undefined
  if (!isOfZynd) return NOT_OF_ZYND
  // The key of a team follows a dot, and the token of a login has two.
  return token.includes('.') || !fitsInUrl(principal) ? TOO_STRONG : undefined
}
