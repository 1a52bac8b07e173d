import { withoutTeamKey } from '@rollcall/protocol'
import { RollcallError } from '../errors.ts'
import type { Fetch } from './exchange.ts'

/**
 * A token, or a function that is called for each request, for tokens that rotate. If the function returns null, the request has
 * no token. It is told the URL that is about to get the token, if there is one.
 */
export type Token = string | ((url?: string) => string | null | Promise<string | null>)

/** Returns a `fetch` that sends the token without the key of a team, except in requests that have their own. */
export const withToken =
  (fetch: Fetch, token: Token): Fetch =>
  async (url, init) => {
    const headers = new Headers(init.headers)
    const text = headers.has('authorization') ? undefined : await textOfToken(token, url)
    if (text !== undefined) headers.set('authorization', `Bearer ${withoutTeamKey(text)}`)
    return fetch(url, { ...init, headers })
  }

/** @throws RollcallError `unauthenticated` */
export const textOfToken = async (token: Token, url?: string): Promise<string | undefined> => {
  let text: string
  try {
    const given = typeof token === 'string' ? token : await token(url)
    if (given === null) return undefined
    text = given.trim()
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new RollcallError('unauthenticated', `cannot get the token: ${reason}`, { cause })
  }
  // The error of `Headers` would quote the token.
  if (/^[!-~]+$/.test(text)) return text
  const fault = text === '' ? 'it is empty' : 'expected one word of ASCII characters'
  throw new RollcallError('unauthenticated', `invalid token: ${fault}`)
}
