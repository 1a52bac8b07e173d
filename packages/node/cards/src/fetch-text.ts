/** Fetches text from an untrusted URL. Limits time, size and redirects, and checks the address of every hop. */

import type { RelayedAnswer } from '@rollcall/module'
import { OutboundError, type Resolve, send } from '@rollcall/outbound'
import { cutText, ok, type Result } from '@rollcall/protocol'
import { decodeBody } from './decode.ts'
import { type CardFailure, tooLarge, unavailable } from './failures.ts'

const REDIRECTS_MAX = 3
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])

export interface FetchLimits {
  readonly bytesMax: number
  /** Returns true for IP addresses that the fetch may connect to. Undefined allows all. */
  readonly isAllowed: ((address: string) => boolean) | undefined
  readonly resolve: Resolve
  /** Aborts the fetch. */
  readonly signal: AbortSignal
}

export interface Fetched {
  readonly text: string
  /** Time for which the server lets others reuse the text. Infinite if it sets none. */
  readonly maxAgeSeconds: number
}

type Hop = Fetched | { readonly location: string }

/** Fetches the text at `address`, following at most three redirects. Never rejects because of the remote server. */
export const fetchText = async (address: URL, limits: FetchLimits): Promise<Result<Fetched>> => {
  let url = address
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const rejection = checkUrl(url)
    if (rejection !== undefined) return rejection
    const hop = await get(url, limits)
    if (!hop.ok) return hop
    if ('text' in hop.value) return ok(hop.value)
    if (!URL.canParse(hop.value.location, url.href))
      return unavailable('redirect', `${url.host} redirects to an invalid URL`)
    const next = new URL(hop.value.location, url)
    if (url.protocol === 'https:' && next.protocol !== 'https:') {
      return unavailable('redirect', `${url.host} redirects from https to http`)
    }
    url = next
  }
  return unavailable('redirect', `${address.host} redirects more than ${REDIRECTS_MAX} times`)
}

const checkUrl = (url: URL): CardFailure | undefined => {
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    return unavailable('address', `unsupported URL scheme: expected http: or https:, got ${url.protocol}`)
  }
  if (url.username === '' && url.password === '') return undefined
  return unavailable('address', 'URLs with credentials are not supported')
}

const HEADERS = { accept: 'application/json', 'accept-encoding': 'identity' }

const get = async (url: URL, { bytesMax, ...limits }: FetchLimits): Promise<Result<Hop>> => {
  try {
    const { status, headers, body } = await send({ ...limits, url, headers: HEADERS })
    return await new Promise<Result<Hop>>((resolve, reject) => {
      readResponse(url, Object.assign(body.on('error', reject), { statusCode: status, headers }), bytesMax, resolve)
    }).finally(() => body.destroy())
  } catch (error) {
    return failureOf(url, error, limits.signal)
  }
}

const timeout = (url: URL): CardFailure => unavailable('timeout', `${url.host} did not respond in time`)

const failureOf = (url: URL, error: unknown, signal: AbortSignal): CardFailure => {
  if (signal.aborted) return timeout(url)
  if (error instanceof OutboundError && error.code === 'PRIVATE_ADDRESS') {
    const host = url.hostname.replace(/^\[|\]$/g, '')
    return unavailable('private_address', `${host} is not a public address; cards.allow_private_addresses permits it`)
  }
  const reason = error instanceof Error ? error.message : String(error)
  return unavailable('unreachable', `${url.host} is unreachable: ${cutText(reason, 200)}`)
}

export const readResponse = (
  url: URL,
  response: RelayedAnswer,
  bytesMax: number,
  done: (result: Result<Hop>) => void,
): void => {
  const { statusCode = 0, headers } = response
  if (REDIRECTS.has(statusCode) && headers.location !== undefined) {
    done(ok({ location: headers.location }))
    return
  }
  if (statusCode !== 200) {
    done(unavailable('status', `${url.host} responded with status ${statusCode}`, { status: statusCode }))
    return
  }
  const chunks: Buffer[] = []
  let bytes = 0
  if (Number(headers['content-length']) > bytesMax) {
    done(tooLarge(url.host, bytesMax))
    return
  }
  response.on('data', (chunk: Buffer) => {
    bytes += chunk.length
    if (bytes > bytesMax) done(tooLarge(url.host, bytesMax))
    else chunks.push(chunk)
  })
  response.on('end', async () => {
    const encoding = headers['content-encoding'] ?? ''
    const text = await decodeBody(Buffer.concat(chunks), { host: url.host, encoding, bytesMax })
    done(text.ok ? ok({ text: text.value, maxAgeSeconds: maxAgeOf(headers['cache-control']) }) : text)
  })
}

/** Reads Cache-Control as a shared cache does (RFC 9111 §5.2.2). */
const maxAgeOf = (control = ''): number => {
  if (/(?:^|,)\s*no-(?:cache|store)\s*(?:,|$)/i.test(control)) return 0
  const stated = /\bs-maxage="?(\d+)/i.exec(control) ?? /\bmax-age="?(\d+)/i.exec(control)
  return stated === null ? Number.POSITIVE_INFINITY : Number(stated[1])
}
