/** What all probes share: the owner's headers, a time limit, and causes that may be published. */
import { asksForLogin, EndpointFault, type EndpointRequest } from '@rollcall/client'
import { cutText } from '@rollcall/protocol'
import { failureOf } from '../http/request.ts'
import { DIRECT, type Route, routeTo } from '../http/route.ts'
import { RedirectCookies } from './cookies.ts'
import { plainFetch } from './plain-fetch.ts'
import type { CheckResult, Outcome, ProbeOptions } from './types.ts'

export const ANSWERS: CheckResult = { outcome: 'answers', cause: 'ok' }
export const TIMEOUT_MS = 20_000

const REDIRECTS = new Set([301, 302, 303, 307, 308])
const REDIRECTS_MAX = 5
/** A probe with many requests ends after this many timeouts, even if each answer came in time. */
const TIMEOUTS_MAX = 10
/** Two such texts fit into the health data of a heartbeat in any script. */
const CAUSE_BYTES_MAX = 400

export interface ProbeRequest extends EndpointRequest {
  /** Like `fetch`, but returns a redirect that leads to another site. */
  readonly fetchWithinSite: EndpointRequest['fetch']
  /** Chooses the way of a request. If the probe then fails, its cause names the proxy. */
  readonly route: (to: URL) => Promise<Route>
}

/** Returns where a response redirects to. */
export const redirectOf = ({ status, headers }: Response, from: URL | string): URL | undefined => {
  const location = headers.get('location')
  return REDIRECTS.has(status) && location !== null ? new URL(location, from) : undefined
}

/** The change to TLS, and that to or from `www`, stay within a site. */
const isSameSite = (from: URL, to: URL): boolean => {
  const [first, second] = [from, to].map(({ hostname }) => hostname.replace(/^www\./, ''))
  return first === second && (from.port === to.port || (from.protocol === 'http:' && to.protocol === 'https:'))
}

/** The probe runs on the machine of the agent, where the address on which it listens is also a destination. */
export const dialable = (url: string): string =>
  url.replace(/(?<=^|\/\/)0\.0\.0\.0\b/, '127.0.0.1').replace('//[::]', '//[::1]')

/** A URL without its password and query, either of which may be a secret. */
export const shown = (url: string): string => cutText(url.replace(/[?#].*/s, '').replace(/\/\/[^/]*@/, '//'), 150)

export const failed = (outcome: Outcome, url: string, what: string): CheckResult => ({
  outcome,
  cause: `${shown(url)} ${what}`,
})

export const resultOfStatus = (url: string, status: number): CheckResult => {
  if (asksForLogin(status)) return { ...failed('needs_login', url, `needs a login (HTTP ${status})`), status }
  // 405: the path exists, but only for other methods.
  return status < 300 || status === 405 ? ANSWERS : { ...failed('unreachable', url, `answered ${status}`), status }
}

/** Errors may quote what a server sent, and a server may repeat a header. */
export const publishable = (text: string, { headers = {} }: ProbeOptions): string => {
  const secrets = Object.entries(headers)
    .filter(([name]) => name.toLowerCase() !== 'host')
    .flatMap(([, value]) => [value, ...value.split(/[\s;,=]+/).filter((part) => part.length > 7)])
  const hidden = secrets.filter(Boolean).reduce((rest, secret) => rest.replaceAll(secret, '…'), text)
  let line = cutText(hidden.replace(/(?<=\/\/)[^\s/]*@|\?\S+/g, '').replace(/[\s\p{Cc}]+/gu, ' '), CAUSE_BYTES_MAX)
  while (Buffer.byteLength(JSON.stringify(line)) > CAUSE_BYTES_MAX) line = cutText(line, [...line].length - 20)
  return line
}

const faultOf = (error: unknown): string =>
  error instanceof EndpointFault ? error.message : `is unreachable: ${failureOf(error)}`

/** Runs a probe, with a time limit for each of its answers, and turns its errors into a result. */
export const probe = async <T extends CheckResult>(
  url: string,
  options: ProbeOptions,
  work: (request: ProbeRequest) => Promise<T>,
): Promise<T | CheckResult> => {
  const { timeoutMs = TIMEOUT_MS, headers: secrets = {} } = options
  const limit = new AbortController()
  const late = (): void => limit.abort(new EndpointFault(`did not finish its answer within ${timeoutMs / 1_000} s`))
  const stop = (): void => limit.abort(new EndpointFault('is no longer checked'))
  const timer = setTimeout(late, timeoutMs)
  // A connection that stays open uses `fetch` after the probe has ended.
  let refreshUntilMs = performance.now() + (TIMEOUTS_MAX - 1) * timeoutMs
  let warning: string | undefined
  const home = dialable(url)

  let via = ''
  const route = async (to: URL): Promise<Route> => {
    const chosen = to.hostname === options.internalHost ? DIRECT : await routeTo(to)
    via = chosen.via
    return chosen
  }
  const published = (cause: string): string => publishable(cause.includes(via) ? cause : cause + via, options)

  const send = async (first: string, init: RequestInit, leavesSite: boolean): Promise<Response> => {
    if (performance.now() < refreshUntilMs) timer.refresh()
    const start = new URL(home)
    const cookies = new RedirectCookies()
    let at = new URL(first)
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      const headers = new Headers(init.headers)
      if (at.origin === start.origin) for (const [name, value] of Object.entries(secrets)) headers.set(name, value)
      else if (Object.keys(secrets).length > 0) warning = `redirects to ${at.origin}, which does not get its headers`
      await cookies.addTo(at, headers)
      const response = await plainFetch(at, { ...init, headers }, await route(at))
      const next = redirectOf(response, at)
      if (next === undefined || !(leavesSite || isSameSite(start, next))) return response
      await response.body?.cancel()
      await cookies.keep(at, headers, response)
      at = next
    }
    throw new EndpointFault(`redirects more than ${REDIRECTS_MAX} times`)
  }

  if (options.signal?.aborted) stop()
  options.signal?.addEventListener('abort', stop)
  try {
    const result = await work({
      url: home,
      fetch: (to, init) => send(to, init, true),
      fetchWithinSite: (to, init) => send(to, init, false),
      route,
      signal: limit.signal,
    })
    const cause = result.cause === ANSWERS.cause ? result.cause : published(result.cause)
    return { ...result, cause, ...(warning && { warning: `${shown(url)} ${warning}` }) }
  } catch (error) {
    const { outcome, cause } = failed('unreachable', url, faultOf(limit.signal.aborted ? limit.signal.reason : error))
    return { outcome, cause: published(cause) }
  } finally {
    refreshUntilMs = 0
    clearTimeout(timer)
    options.signal?.removeEventListener('abort', stop)
  }
}
