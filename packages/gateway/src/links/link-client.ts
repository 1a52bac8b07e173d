/**
 * Sends requests to one linked registry (X7). They carry its token and nothing of a caller. Redirects are not followed, because
 * the operator trusted only this URL with the token.
 */
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { Clock } from '@rollcall/core'
import { ERRORS, isWellFormedJson, type JsonObject, parseJsonObject } from '@rollcall/protocol'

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
  readonly #agent: HttpAgent
  #running = 0
  #isStopped = false

  constructor({ url, token }: { readonly url: string; readonly token: string }, clock: Clock) {
    this.#url = url
    this.#token = token
    this.#clock = clock
    this.#agent = new (url.startsWith('https:') ? HttpsAgent : HttpAgent)({ keepAlive: true, maxFreeSockets: 16 })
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
    this.#isStopped = true
    this.#agent.destroy()
  }

  #exchange(asked: LinkRequest, signal: AbortSignal, isRepeated = false): Promise<Answered> {
    const { path, body, bytesMax } = asked
    const headers = {
      ...asked.headers,
      accept: 'application/json',
      'user-agent': 'rollcall',
      // Keeps the link from granting the rights of this node's network to the callers of this node.
      via: '1.1 rollcall-link',
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...(this.#token === '' ? {} : { authorization: `Bearer ${this.#token}` }),
    }
    const options = { method: body === undefined ? 'GET' : 'POST', headers, agent: this.#agent, signal }
    return new Promise((resolve) => {
      const send = this.#url.startsWith('https:') ? httpsRequest : httpRequest
      let isAnswered = false
      const request = send(this.#url + path, options, (response) => {
        isAnswered = true
        resolve(read(response, bytesMax))
      })
      request.on('error', ({ code }: NodeJS.ErrnoException) => {
        if (isAnswered) return
        // The link may have closed an idle connection just now.
        const isStale =
          request.reusedSocket && code === 'ECONNRESET' && !isRepeated && !signal.aborted && !this.#isStopped
        resolve(isStale ? this.#exchange(asked, signal, true) : failed(`it is unreachable: ${code ?? 'no connection'}`))
      })
      request.end(body && JSON.stringify(body))
    })
  }
}

const read = async (response: IncomingMessage, okBytesMax: number): Promise<Answered> => {
  const { statusCode: status = 0, headers } = response
  const bytesMax = status === 200 ? okBytesMax : ERROR_BYTES_MAX
  const chunks: Buffer[] = []
  let [bytes, separators] = [0, 0]
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length
      separators += separatorsIn(chunk)
      if (bytes > bytesMax || separators > SEPARATORS_MAX)
        return failed(status === 200 ? 'its answer is too large' : statusText(status, undefined))
      chunks.push(chunk)
    }
  } catch {
    return failed('its answer broke off')
  }
  if (status === 304) return { ok: true, value: { etag: headers.etag, body: undefined, bytes: 0 } }
  const body = parseJsonObject(Buffer.concat(chunks).toString())
  if (status !== 200) return failed(statusText(status, body))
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
  if (status === 404 || status === 405) return 'it does not serve links: it runs an older release, or the URL is wrong'
  const code = typeof body?.error === 'string' && Object.hasOwn(ERRORS, body.error) ? ` ${body.error}` : ''
  return `it answered ${status}${code}${status === 401 || status === 403 ? '; check the token of the link' : ''}`
}
