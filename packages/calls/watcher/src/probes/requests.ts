/** What all probes share: the owner's headers, a time limit, and causes that may be published. */
import { asksForLogin, EndpointFault, type EndpointRequest } from '@rollcall/client'
import { cutText } from '@rollcall/protocol'
import type { Route } from '@rollcall/upstream'
import { Fetcher, networkReason, publishable, TIMEOUT_MS } from '@rollcall/upstream'
import type { CheckResult, Outcome, ProbeOptions } from './types.ts'

export const ANSWERS: CheckResult = { outcome: 'answers', cause: 'ok' }

/** A probe with many requests ends after this many timeouts, even if each answer came in time. */
const TIMEOUTS_MAX = 10
export interface ProbeRequest extends EndpointRequest {
  /** Like `fetch`, but returns a redirect that leads to another site. */
  readonly fetchWithinSite: EndpointRequest['fetch']
  /** Chooses the way of a request. If the probe then fails, its cause names the proxy. */
  readonly route: (to: URL) => Promise<Route>
}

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

const faultOf = (error: unknown): string =>
  error instanceof EndpointFault ? error.message : `is unreachable: ${networkReason(error)}`

/** Runs a probe, with a time limit for each of its answers, and turns its errors into a result. */
export const probe = async <T extends CheckResult>(
  url: string,
  options: ProbeOptions,
  work: (request: ProbeRequest) => Promise<T>,
): Promise<T | CheckResult> => {
  const { timeoutMs = TIMEOUT_MS } = options
  const limit = new AbortController()
  const late = (): void => limit.abort(new EndpointFault(`did not finish its answer within ${timeoutMs / 1_000} s`))
  const stop = (): void => limit.abort(new EndpointFault('is no longer checked'))
  const timer = setTimeout(late, timeoutMs)
  // A connection that stays open uses `fetch` after the probe has ended.
  let refreshUntilMs = performance.now() + (TIMEOUTS_MAX - 1) * timeoutMs
  const fetcher = new Fetcher(url, options)
  const published = (cause: string): string =>
    publishable(cause.includes(fetcher.via) ? cause : cause + fetcher.via, options)
  const send = (to: string, init: RequestInit, staysWithinSite: boolean): Promise<Response> => {
    if (performance.now() < refreshUntilMs) timer.refresh()
    return fetcher.send(to, init, { staysWithinSite })
  }

  if (options.signal?.aborted) stop()
  options.signal?.addEventListener('abort', stop)
  try {
    const result = await work({
      url: fetcher.url,
      fetch: (to, init) => send(to, init, false),
      fetchWithinSite: (to, init) => send(to, init, true),
      route: fetcher.route,
      signal: limit.signal,
    })
    const cause = result.cause === ANSWERS.cause ? result.cause : published(result.cause)
    const { warning } = fetcher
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
