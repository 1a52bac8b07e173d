/**
 * Finds out whether a failed `fetch` has written anything to a socket. The `fetch` of Node reports on diagnostics channels each error
 * with which it could not open a connection, be it of DNS, TCP, TLS or a proxy, and each request that it begins to write.
 *
 * Without such a report, a request counts as sent. That is so in browsers, and after an abort.
 */

interface Report {
  readonly request: object
  readonly error: unknown
}

const connectErrors = new WeakSet<object>()
const writtenRequests = new WeakSet<object>()
/** One error can end several requests, and some of them may have been written to an earlier connection. */
const errorsAfterWriting = new WeakSet<object>()
/** Counts the requests with this signal that may have been sent. A wrapper around `fetch` can make several for one attempt. */
const sentCounts = new WeakMap<AbortSignal, number>()
let isListening = false

const listen = (): void => {
  isListening = true
  // Bundlers for browsers would try to follow an import.
  const channels = globalThis.process?.getBuiltinModule?.('diagnostics_channel')
  const on = (name: string, listener: (report: Report) => void): void =>
    channels?.subscribe(name, (report) => listener(report as Report))
  on('undici:client:connectError', ({ error }) => connectErrors.add(Object(error)))
  on('undici:client:sendHeaders', ({ request }) => writtenRequests.add(request))
  on('undici:request:error', ({ request, error }) => {
    // CONNECT only asks a proxy for a connection.
    if (writtenRequests.has(request) && Object(request).method !== 'CONNECT') errorsAfterWriting.add(Object(error))
  })
}

/** Like `fetch`, and keeps for `isUnsent` what has become of the request. */
export const observedFetch: typeof fetch = async (input, init) => {
  const signal = init?.signal
  // After a redirect, the connection that fails is not the first.
  if (!signal || init.redirect !== 'error') return fetch(input, init)
  if (!isListening) listen()
  sentCounts.set(signal, (sentCounts.get(signal) ?? 0) + 1)
  try {
    return await fetch(input, init)
  } catch (error) {
    const { cause } = Object(error)
    // `fetch` wraps the refusal of a proxy twice.
    if ([cause, cause?.cause].some((one) => connectErrors.has(one) && !errorsAfterWriting.has(one)))
      sentCounts.set(signal, (sentCounts.get(signal) ?? 1) - 1)
    throw error
  }
}

/** Returns true if `observedFetch` has got requests with this signal, and has written none of them to a socket. */
export const isUnsent = (signal: AbortSignal): boolean => sentCounts.get(signal) === 0
