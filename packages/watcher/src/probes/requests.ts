/** What all probes share: the owner's headers, a time limit, and causes that may be published. */
import { asksForLogin, EndpointFault, type EndpointRequest, type Fetch, reasonOf } from '@rollcall/client'
import { cutText } from '@rollcall/protocol'
import type { CheckResult, Outcome, ProbeOptions } from './types.ts'

export const ANSWERS: CheckResult = { outcome: 'answers', cause: 'ok' }

const REDIRECTS = new Set([301, 302, 303, 307, 308])
const REDIRECTS_MAX = 5
/** Two such texts fit into the health data of a heartbeat in any script. */
const CAUSE_BYTES_MAX = 400

/** Returns a `fetch` that adds the headers for the origin of `home` only, also after redirects. */
export const fetchWith =
  (home: string, secrets: ProbeOptions['headers'] = {}): Fetch =>
  async (first, init) => {
    let url = new URL(first)
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      const headers = new Headers(init.headers)
      if (url.origin === new URL(home).origin)
        for (const [name, value] of Object.entries(secrets)) headers.set(name, value)
      const response = await fetch(url, { ...init, headers, redirect: 'manual' })
      const location = response.headers.get('location')
      if (!REDIRECTS.has(response.status) || location === null) return response
      await response.body?.cancel()
      url = new URL(location, url)
    }
    throw new EndpointFault(`redirects more than ${REDIRECTS_MAX} times`)
  }

/** The probe runs on the machine of the agent, where the address on which it listens is also a destination. */
export const dialable = (url: string): string =>
  url.replace(/(?<=^|\/\/)0\.0\.0\.0\b/, '127.0.0.1').replace('//[::]', '//[::1]')

/** A URL without its password and query, either of which may be a secret. */
const shown = (url: string): string => cutText(url.replace(/[?#].*/s, '').replace(/\/\/[^/]*@/, '//'), 150)

export const failed = (outcome: Outcome, url: string, what: string): CheckResult => ({
  outcome,
  cause: `${shown(url)} ${what}`,
})

export const resultOfStatus = (url: string, status: number): CheckResult => {
  if (asksForLogin(status)) return failed('needs_login', url, `needs a login (HTTP ${status})`)
  // 405: the path exists, but only for other methods.
  return status < 300 || status === 405 ? ANSWERS : failed('unreachable', url, `answered ${status}`)
}

/** Errors may quote what a server sent, and a server may repeat a header. */
export const publishable = (text: string, { headers = {} }: ProbeOptions): string => {
  const secrets = Object.values(headers).flatMap((value) => [
    value,
    ...value.split(/[\s;,=]+/).filter((part) => part.length > 7),
  ])
  const hidden = secrets.filter(Boolean).reduce((rest, secret) => rest.replaceAll(secret, '…'), text)
  let line = cutText(hidden.replace(/(?<=\/\/)[^\s/]*@|\?\S+/g, '').replace(/[\s\p{Cc}]+/gu, ' '), CAUSE_BYTES_MAX)
  while (Buffer.byteLength(JSON.stringify(line)) > CAUSE_BYTES_MAX) line = cutText(line, [...line].length - 20)
  return line
}

export const resultOfError = (url: string, error: unknown): CheckResult =>
  failed('unreachable', url, error instanceof EndpointFault ? error.message : `is unreachable: ${reasonOf(error)}`)

/** Runs a probe within its time limit, and turns its errors into a result. */
export const probe = async <T extends CheckResult>(
  url: string,
  options: ProbeOptions & { readonly timeoutMs: number },
  work: (request: EndpointRequest) => Promise<T>,
): Promise<T | CheckResult> => {
  const limit = new AbortController()
  const late = (): void =>
    limit.abort(new EndpointFault(`did not finish its answer within ${options.timeoutMs / 1_000} s`))
  const timer = setTimeout(late, options.timeoutMs)
  const stop = (): void => limit.abort(new EndpointFault('is no longer checked'))
  if (options.signal?.aborted) stop()
  options.signal?.addEventListener('abort', stop)
  try {
    const result = await work({
      url: dialable(url),
      fetch: fetchWith(dialable(url), options.headers),
      signal: limit.signal,
    })
    return result.cause === ANSWERS.cause ? result : { ...result, cause: publishable(result.cause, options) }
  } catch (error) {
    const { outcome, cause } = resultOfError(url, limit.signal.aborted ? limit.signal.reason : error)
    return { outcome, cause: publishable(cause, options) }
  } finally {
    clearTimeout(timer)
    options.signal?.removeEventListener('abort', stop)
  }
}
