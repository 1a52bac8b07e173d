import { withoutTeamKey } from '@rollcall/protocol'
import { RollcallError } from '../errors.ts'
import type { Fetch } from './exchange.ts'

/** A token, or a function that is called for each request, for tokens that rotate. */
export type Token = string | (() => string | Promise<string>)

/** Returns a `fetch` that sends the token without the key of a team, except in requests that have their own. */
export const withToken =
  (fetch: Fetch, token: Token): Fetch =>
  async (url, init) => {
    const headers = new Headers(init.headers)
    if (!headers.has('authorization'))
      headers.set('authorization', `Bearer ${withoutTeamKey(await textOfToken(token))}`)
    return fetch(url, { ...init, headers })
  }

/** @throws RollcallError `unauthenticated` */
export const textOfToken = async (token: Token): Promise<string> => {
  let text: string
  try {
    text = (typeof token === 'string' ? token : await token()).trim()
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new RollcallError('unauthenticated', `cannot get the token: ${reason}`, { cause })
  }
  // The error of `Headers` would quote the token.
  if (/^[!-~]+$/.test(text)) return text
  throw new RollcallError('unauthenticated', 'invalid token: expected one word of ASCII characters')
}
