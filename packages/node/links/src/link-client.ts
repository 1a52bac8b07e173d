/**
 * Sends requests to one linked registry (X7). They carry its token and nothing of a caller. Redirects are not followed, because
 * the operator trusted only this URL with the token.
 */

import type { Clock } from '@rollcall/core'
import { type Answer, ConnectionPool, OutboundError, send } from '@rollcall/outbound'
import { ERRORS, isWellFormedJson, type JsonObject, parseJsonObject, withoutTeamKey } from '@rollcall/protocol'

/** Requests to a link that does not answer would otherwise pile up. */
const RUNNING_MAX = 256
const ERROR_BYTES_MAX = 16 * 1024
/** Commas and brackets of an answer. A thousand hits with the longest text have about 120,000. */
const SEPARATORS_MAX = 500_000

export interface LinkRequest {
  readonly path: string
  /** Makes it a POST. */
  readonly body?: object
  readonly headers?: Readonly<Record<string, string>>
  readonly bytesMax: number
  readonly timeoutMs: number
}

/** The reason contains no text of the link, which could repeat the token. */
export interface LinkFailure {
  readonly ok: false
  readonly isLate: boolean
  readonly reason: string
}

export type LinkResult<T> = { readonly ok: true; readonly value: T } | LinkFailure

export const failed = (reason: string): LinkFailure => ({ ok: false, isLate: false, reason })

/** The body is undefined for 304. */
type Answered = LinkResult<{
  readonly etag: string | undefined
  readonly body: JsonObject | undefined
  readonly bytes: number
}>

export class LinkClient {
  readonly #url: string
  readonly #token: string
  readonly #clock: Clock
  readonly #pool = new ConnectionPool()
  #running = 0

  constructor({ url, token }: { readonly url: string; readonly token: string }, clock: Clock) {
    this.#url = url
    this.#token = token
    this.#clock = clock
  }

  /** Never rejects because of the link. */
  async send(request: LinkRequest): Promise<Answered> {
    if (this.#running >= RUNNING_MAX) return failed(`${RUNNING_MAX} requests already wait for it`)
    this.#running += 1
    const end = new AbortController()
    let cancel = (): void => {}
    const late = new Promise<Answered>((resolve) => {
      cancel = this.#clock.schedule(request.timeoutMs, () => {
        resolve({ ok: false, isLate: true, reason: `no answer within ${request.timeoutMs} ms` })
        end.abort()
      })
    })
    try {
      return await Promise.race([late, this.#exchange(request, end.signal)])
    } finally {
      cancel()
      this.#running -= 1
    }
  }

  stop(): void {
    this.#pool.close()
  }

  async #exchange(asked: LinkRequest, signal: AbortSignal): Promise<Answered> {
    const { path, body, bytesMax } = asked
    const headers = {
      ...asked.headers,
      accept: 'application/json',
      // Keeps the link from granting the rights of this node's network to the callers of this node.
      via: '1.1 rollcall-link',
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...(this.#token === '' ? {} : { authorization: `Bearer ${withoutTeamKey(this.#token)}` }),
    }
    const request = { url: this.#url + path, method: body ? 'POST' : 'GET', body: body && JSON.stringify(body) }
    try {
      return await read(await send({ ...request, headers, pool: this.#pool, isRepeatable: true, signal }), bytesMax)
    } catch (error) {
      if (!(error instanceof OutboundError)) throw error
      return failed(`it is unreachable: ${error.code}${error.via}`)
    }
  }
}

const read = async ({ status, headers, body: stream, via }: Answer, okBytesMax: number): Promise<Answered> => {
  const bytesMax = status === 200 ? okBytesMax : ERROR_BYTES_MAX
  const chunks: Buffer[] = []
  let [bytes, separators] = [0, 0]
  try {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      bytes += chunk.length
      separators += separatorsIn(chunk)
      if (bytes > bytesMax || separators > SEPARATORS_MAX)
        return failed(status === 200 ? 'its answer is too large' : statusText(status, undefined) + via)
      chunks.push(chunk)
    }
  } catch {
    return failed('its answer broke off')
  }
  if (status === 304) return { ok: true, value: { etag: headers.etag, body: undefined, bytes: 0 } }
  const body = parseJsonObject(Buffer.concat(chunks).toString())
  if (status !== 200) return failed(statusText(status, body) + via)
  if (body === undefined || !isWellFormedJson(body)) return failed('its answer is no JSON object')
  return { ok: true, value: { etag: headers.etag, body, bytes } }
}

/** Parsing megabytes of tiny values would block the node for a second. Also counts commas in strings, which is faster. */
const separatorsIn = (chunk: Buffer): number => {
  let count = 0
  for (const separator of ',[{')
    for (let at = chunk.indexOf(separator); at >= 0; at = chunk.indexOf(separator, at + 1)) count += 1
  return count
}

const statusText = (status: number, body: JsonObject | undefined): string => {
  if (status >= 300 && status < 400) return `it redirects with status ${status}; set its final URL`
  if (status === 404 || status === 405) return 'it does not serve links; check its URL'
  const code = typeof body?.error === 'string' && Object.hasOwn(ERRORS, body.error) ? ` ${body.error}` : ''
  return `it answered ${status}${code}${status === 401 || status === 403 ? '; check the token of the link' : ''}`
}
