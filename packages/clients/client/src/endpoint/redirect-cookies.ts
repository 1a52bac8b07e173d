/** Some applications set a cookie, and redirect until they get it back. Outside browsers, `fetch` keeps no cookies. */
import { type Fetch, reasonOf } from '../http/exchange.ts'

const REDIRECTS = [301, 302, 303, 307, 308]
/** The limit of `fetch`. */
const REDIRECTS_MAX = 20

/** Pairs of the form `name=value`, by name. */
type Cookies = Map<string, string>

/** Repeats a request that failed from too many redirects, and sends each origin the cookies that it sets on the way. */
export const withRedirectCookies =
  (given?: Fetch): Fetch =>
  async (url, init) => {
    const ask = given ?? fetch
    try {
      return await ask(url, init)
    } catch (error) {
      // The error has no code, and each runtime has its own words for it.
      if (!/redirect/i.test(reasonOf(error))) throw error
      // A given `fetch` may add credentials to every call, which another origin must not get.
      const response = await follow(ask, new URL(url), init, given === undefined)
      if (response === undefined) throw error
      return response
    }
  }

/** Returns undefined if the redirects do not end or cannot be followed. */
const follow = async (
  ask: Fetch,
  start: URL,
  first: RequestInit,
  leavesOrigin: boolean,
): Promise<Response | undefined> => {
  const jars = new Map<string, Cookies>()
  let [at, init] = [start, first]
  for (let redirects = 0; redirects <= REDIRECTS_MAX && (leavesOrigin || at.origin === start.origin); redirects++) {
    const cookies: Cookies = jars.get(at.origin) ?? new Map()
    jars.set(at.origin, cookies)
    const headers = new Headers(init.headers)
    if (cookies.size > 0) headers.set('cookie', [...cookies.values()].join('; '))
    if (init.body === null) headers.delete('content-type')
    const response = await ask(at.href, { ...init, headers: Object.fromEntries(headers), redirect: 'manual' })
    const { status } = response
    // Browsers hide redirects.
    if (status === 0) return undefined
    const location = response.headers.get('location')
    if (!REDIRECTS.includes(status) || location === null) return response
    await response.body?.cancel()
    for (const line of response.headers.getSetCookie()) keep(cookies, line)
    if (status === 303 || (status < 303 && init.method === 'POST')) init = { ...init, method: 'GET', body: null }
    at = new URL(location, at)
  }
  return undefined
}

/** Of the attributes, only the expiry counts, because a cookie returns only to the origin that set it. */
const keep = (cookies: Cookies, line: string): void => {
  const pair = line.replace(/;.*/, '').trim()
  const name = pair.replace(/\s*=.*/, '')
  const maxAge = /;\s*max-age=(-?\d+)/i.exec(line)?.[1]
  const expires = /;\s*expires=([^;]*)/i.exec(line)?.[1] ?? ''
  if (maxAge === undefined ? Date.parse(expires) <= Date.now() : Number(maxAge) <= 0) cookies.delete(name)
  else cookies.set(name, pair)
}
