/** Sends one request to one registry, with a timeout. */
import {
  CONTENTS_MEDIA_TYPE,
  type JsonObject,
  KEY_PROOF_HEADER,
  parseJsonObject,
  withoutTeamKey,
} from '@rollcall/protocol'
import type { Clock } from '../clock.ts'
import { errorOfAnswer, RollcallError } from '../errors.ts'
import { type ProxyChoice, proxyFor } from '../proxy.ts'
import { follow } from './follow.ts'
import { isUnsent } from './unsent.ts'
import { type Token, textOfToken, withToken } from './with-token.ts'

export interface Request {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** Escaped path with query, such as `/v1/search?q=a`. */
  readonly path: string
  /** JSON text. */
  readonly body?: string
  /** The body has tools or long texts beside its signed text. */
  readonly hasContents?: boolean
  /** Admin token for operator requests. */
  readonly adminToken?: string
  /** Shows that the client holds the key of what it reads. */
  readonly keyProof?: string
  /** Time for which the node itself may wait before it answers. It is added to the timeouts. */
  readonly waitMs?: number
  /** Nodes of an earlier release lack the route, so status 404 is a reason to try the next one. */
  readonly isNewRoute?: boolean
  readonly signal?: AbortSignal | undefined
}

export interface Answer {
  readonly body: JsonObject
  readonly status: number
  readonly registry: string
  readonly requestId: string | undefined
}

export type Fetch = (url: string, init: RequestInit) => Promise<Response>

/** Far larger than any API response. Protects against other servers. */
const ANSWER_BYTES_MAX = 16 * 1024 * 1024

export type Exchanged =
  | { readonly answer: Answer }
  /** `isSent` is false only if the request has provably not left this process. */
  | { readonly error: RollcallError; readonly isSent: boolean }

/**
 * Sends a request and parses the JSON response. The error is `unreachable` without a response, `timeout` after
 * `timeoutMs`, else that of the response. Throws the reason of `signal` if it aborts.
 */
export const exchange = async (
  io: { readonly fetch: Fetch; readonly clock: Clock; readonly token?: Token | undefined },
  registry: string,
  request: Request,
  timeoutMs: number,
): Promise<Exchanged> => {
  let token: string | undefined
  try {
    // A function may have to renew its token first. That time must not count against the registry.
    if (io.token !== undefined && request.adminToken === undefined) token = await textOfToken(io.token, registry)
  } catch (error) {
    if (error instanceof RollcallError) return { error, isSent: false }
    throw error
  }
  const fetch = token === undefined ? io.fetch : withToken(io.fetch, token)
  const limit = new AbortController()
  const cancel = io.clock.schedule(timeoutMs, () => limit.abort())
  const release = follow(limit, request.signal)
  try {
    const response = await fetch(registry + request.path, {
      method: request.method,
      headers: headersOf(request),
      ...(request.body === undefined ? {} : { body: request.body }),
      // Nodes never redirect. Following a redirect could leak a signed request.
      redirect: 'error',
      signal: limit.signal,
    })
    const text = await readText(response)
    return { answer: read(response, text, registry) }
  } catch (error) {
    const isSent = !isUnsent(limit.signal)
    if (error instanceof RollcallError) return { error, isSent }
    if (request.signal?.aborted) throw request.signal.reason
    if (limit.signal.aborted) {
      const message = `no answer from ${registry} within ${Math.round(timeoutMs) / 1000} s`
      return { error: new RollcallError('timeout', message, { registry }), isSent }
    }
    const message = `${registry}: ${reasonOf(error)}`
    return { error: new RollcallError('unreachable', message, { registry, cause: error }), isSent }
  } finally {
    cancel()
    release()
  }
}

const headersOf = ({ body, hasContents, adminToken, keyProof }: Request): Record<string, string> => ({
  accept: 'application/json',
  ...(body === undefined ? {} : { 'content-type': hasContents ? CONTENTS_MEDIA_TYPE : 'application/json' }),
  ...(adminToken === undefined ? {} : { authorization: `Bearer ${withoutTeamKey(adminToken)}` }),
  ...(keyProof === undefined ? {} : { [KEY_PROOF_HEADER]: keyProof }),
})

const read = (response: Response, text: string, registry: string): Answer => {
  const { status } = response
  if (!response.ok) {
    const retryAfter = response.headers.get('retry-after')
    // Nodes answer in JSON. A proxy that refuses a request sends a page.
    const proxy = parseJsonObject(text) === undefined ? proxyFor(registry) : undefined
    if (proxy !== undefined) throw proxyError(proxy, `unexpected HTTP status ${status}`)
    throw errorOfAnswer({ status, body: text, registry, retryAfter })
  }
  const body = text === '' ? {} : parseJsonObject(text)
  const requestId = response.headers.get('x-request-id') ?? undefined
  if (body !== undefined) return { body, status, registry, requestId }
  throw new RollcallError(
    'unreachable',
    `unexpected answer from ${registry}: expected JSON; check that it is a registry`,
    {
      registry,
      http: status,
    },
  )
}

const readText = async (response: Response): Promise<string> => {
  if (response.body === null) return ''
  const decoder = new TextDecoder()
  let text = ''
  let bytes = 0
  for await (const chunk of chunksOf(response.body)) {
    bytes += chunk.length
    if (bytes > ANSWER_BYTES_MAX) throw new Error(`response exceeds ${ANSWER_BYTES_MAX} bytes`)
    text += decoder.decode(chunk, { stream: true })
  }
  return text + decoder.decode()
}

/** Iterates over the chunks of a body, which Safari cannot do itself. Cancels the stream if the loop ends early. */
export async function* chunksOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = stream.getReader()
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
  } finally {
    // Canceling a failed stream rejects, which is harmless here.
    await Promise.allSettled([reader.cancel()])
  }
}

/**
 * Returns the underlying reason. The message of `fetch` is always `fetch failed`; its cause has `connect ECONNREFUSED
 * 127.0.0.1:8081`.
 */
export const reasonOf = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error)
  const { cause } = error
  if (cause instanceof AggregateError && cause.errors[0] instanceof Error) return cause.errors[0].message
  return cause instanceof Error && cause.message !== '' ? cause.message : error.message
}

/** Returns an error that names the proxy, without its password. */
export const proxyError = (proxy: ProxyChoice, error: unknown): Error =>
  new Error(`${reasonOf(error)} (through the proxy ${proxy.origin} of ${proxy.variable})`)
