/** Sends requests to one endpoint: with the owner's headers, through the proxy, and along its redirects. */
import { EndpointFault } from '@rollcall/client'
import type { HeaderMap, RequestOptions, ResponseHead } from '../types.ts'
import { RedirectCookies } from './cookies.ts'
import { type PlainRequest, type PlainResponse, plainFetch, plainRequestOf } from './plain-fetch.ts'
import { DIRECT, type Route, routeTo } from './route.ts'
import { throwIfAboutSession, UnknownSession } from './unknown-session.ts'

/** The default for each answer of a server. */
export const TIMEOUT_MS = 20_000
const REDIRECTS = new Set([301, 302, 303, 307, 308])
const REDIRECTS_MAX = 5
const NO_SESSION = { jsonrpc: '2.0', id: null, error: { code: -32001, message: 'Session not found' } }

/** Returns where a response redirects to. */
export const redirectOf = (response: ResponseHead, from: URL | string): URL | undefined => {
  const location = REDIRECTS.has(response.status) ? response.headers.get('location') : null
  return location === null ? undefined : new URL(location, from)
}

/** The change to TLS, and that to or from `www`, stay within a site. */
const isSameSite = (from: URL, to: URL): boolean => {
  const [first, second] = [from, to].map(({ hostname }) => hostname.replace(/^www\./, ''))
  return first === second && (from.port === to.port || (from.protocol === 'http:' && to.protocol === 'https:'))
}

/** The watcher runs on the machine of the agent, where the address on which it listens is also a destination. */
export const dialable = (url: string): string =>
  url.replace(/(?<=^|\/\/)0\.0\.0\.0\b/, '127.0.0.1').replace('//[::]', '//[::1]')

/** Returns the URL with a path appended to its own. */
export const below = (url: string, path: string): string => url.replace(/\/?(?=[?#]|$)/, path)

/** As `fetch` does, it drops white space around a value, such as the line break after a key from a file. */
const setHeaders = (headers: Record<string, string>, added: readonly (readonly [string, string])[]): void => {
  for (const [name, value] of added)
    headers[name.toLowerCase()] = value.replace(/^[ \t\r\n]+|(?<![ \t\r\n])[ \t\r\n]+$/g, '')
}

export interface FetcherOptions extends RequestOptions {
  /** Gets the connections to the endpoint, in place of the address in its URL. */
  readonly pod?: Route['pod']
  /** Default: the network. */
  readonly transport?: typeof plainFetch | undefined
}

export interface How {
  /** Returns a redirect that leads to another site. */
  readonly staysWithinSite?: boolean
  /** Called when a request may have reached a server. */
  readonly onConnect?: () => void
  /** Say who calls, in a session that all callers share. */
  readonly callerHeaders?: HeaderMap | undefined
}

export class Fetcher {
  readonly url: string
  /** Words about the proxy of the latest request. */
  via = ''
  /** How a request differed from the configured one. */
  warning: string | undefined
  readonly #options: FetcherOptions
  #parsedUrl: URL | undefined

  constructor(url: string, options: FetcherOptions) {
    this.url = dialable(url)
    this.#options = options
  }

  readonly route = async (to: URL): Promise<Route> => {
    const { pod, internalHost } = this.#options
    if (pod !== undefined && to.origin === new URL(this.url).origin) return { ...DIRECT, pod }
    const chosen = to.hostname === internalHost ? DIRECT : await routeTo(to)
    this.via = chosen.via
    return chosen
  }

  readonly send = (url: string, init: RequestInit, how: How = {}): Promise<Response> =>
    this.sendPlain(url, plainRequestOf(init), how).then(
      (response) => response.toResponse(),
      (error: unknown) =>
        error instanceof UnknownSession ? Response.json(NO_SESSION, { status: 404 }) : Promise.reject(error),
    )

  /** @throws UnknownSession, or what the network or the identity throws. */
  async sendPlain(url: string, init: PlainRequest, how: How): Promise<PlainResponse> {
    const { headers, identity } = this.#options
    if (identity === undefined) return this.#follow(url, init, how, headers)
    for (let isRepeat = false; ; isRepeat = true) {
      const own = { ...(await identity.headers()), ...how.callerHeaders }
      const response = await this.#follow(url, init, how, { ...headers, ...own })
      const [repeats] = await Promise.allSettled([identity.onAnswer(response, own, isRepeat)])
      if (repeats.status === 'fulfilled' && !repeats.value) return response
      response.discard()
      if (repeats.status === 'rejected') throw repeats.reason
    }
  }

  async #follow(first: string, init: PlainRequest, how: How, own: HeaderMap = {}): Promise<PlainResponse> {
    const secrets = Object.entries(own)
    this.#parsedUrl ??= new URL(this.url)
    const start = this.#parsedUrl
    const cookies = new RedirectCookies()
    let at = first === this.url ? start : new URL(first)
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      const headers: Record<string, string> = {}
      setHeaders(headers, Object.entries(init.headers))
      if (at.origin === start.origin) setHeaders(headers, secrets)
      else if (secrets.length > 0) this.warning = `redirects to ${at.origin}, which does not get its headers`
      await cookies.addTo(at, headers)
      const response = await (this.#options.transport ?? plainFetch)(
        at,
        { ...init, headers },
        await this.route(at),
        how.onConnect,
      )
      if (response.status === 401 && headers['mcp-session-id']) await throwIfAboutSession(response)
      const next = redirectOf(response, at)
      if (next === undefined || (how.staysWithinSite && !isSameSite(start, next))) return response
      const { follows } = this.#options
      if (follows === 'nothing' || (follows === 'same origin' && next.origin !== start.origin)) return response
      response.discard()
      await cookies.keep(at, headers, response)
      at = next
    }
    throw new EndpointFault(`redirects more than ${REDIRECTS_MAX} times`)
  }
}
