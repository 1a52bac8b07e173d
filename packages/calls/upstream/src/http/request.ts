/** Sends one request of the watcher to a server or to Kubernetes, directly or through a proxy. */

import { once } from 'node:events'
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest, type RequestOptions } from 'node:https'
import { isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { urlToHttpOptions } from 'node:url'
import { asksForLogin, reasonOf } from '@rollcall/client'
import { aging } from '@rollcall/client/internal'
import { openTunnel } from '@rollcall/outbound'
import type { ProxyChoice } from '@rollcall/protocol'
import type { Route } from './route.ts'

export interface HttpRequest {
  readonly route: Route
  readonly method?: string
  /** With names in lowercase. */
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string | undefined
  /** Ends the request, and later its body. */
  readonly signal?: AbortSignal | undefined
  /** Called when the request may have reached the server. Until then, a failure means that it has not. */
  readonly onConnect?: (() => void) | undefined
  /** Time without data after which the request fails. Default: none. */
  readonly idleMs?: number
  /** For the server, not for the proxy. A request with these gets a connection of its own. */
  readonly tls?: Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'rejectUnauthorized' | 'servername'>
}

export const HEADER_BYTES_MAX = 256 * 1024
/** Long enough for the requests of one reading, and shorter than servers keep an idle connection. */
const POOL = { keepAlive: true, timeout: 1_000 }
const [plainPool, securePool] = [aging(new HttpAgent(POOL)), aging(new HttpsAgent(POOL))]

const poolOf = ({ protocol }: URL): HttpAgent => (protocol === 'https:' ? securePool : plainPool)

export const authorityOf = ({ hostname, port, protocol }: URL): string =>
  `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`

/** Follows no redirect. Rejects if there is no answer of the server, with an error that names the proxy. */
export const sendRequest = async (url: URL, outgoing: HttpRequest): Promise<IncomingMessage> => {
  const { route, headers, signal, tls, idleMs } = outgoing
  const { proxy, via, pod } = route
  try {
    signal?.throwIfAborted()
    if (pod !== undefined)
      return await exchange(url, outgoing, { ...pod, agent: poolOf(url), headers: { host: url.host, ...headers } })
    if (proxy === undefined) return await exchange(url, outgoing, { ...tls, agent: tls ? false : poolOf(url) })
    // Many proxies allow tunnels only to port 443. Without one, they replace the header Host.
    if (url.protocol === 'http:' && (headers.host ?? url.host) === url.host) return await handOver(url, outgoing, proxy)
    const socket = await openTunnel(proxy, authorityOf(url), signal)
    if (idleMs) socket.setTimeout(idleMs, () => socket.destroy(silenceOf(idleMs)))
    try {
      const connection = url.protocol === 'https:' ? await secured(socket, url, outgoing) : socket
      return await exchange(url, outgoing, { createConnection: () => connection })
    } catch (error) {
      socket.destroy()
      throw error
    }
  } catch (error) {
    throw via === '' || signal?.aborted ? error : new Error(networkReason(error) + via)
  }
}

/** Node can lose a request that gets a tunnel whose handshake has not ended. */
const secured = async (socket: Socket, url: URL, { headers, tls, signal }: HttpRequest): Promise<Socket> => {
  const host = urlToHttpOptions(new URL(`https://${headers.host ?? url.host}`)).hostname ?? ''
  const secure = connectTls({ socket, host, ...(isIP(host) === 0 && { servername: host }), ...tls })
  await once(
    secure.on('error', () => undefined),
    'secureConnect',
    { signal },
  )
  return secure
}

const silenceOf = (idleMs: number): Error => new Error(`no answer within ${idleMs / 1_000} s`)

/** A host with two addresses fails with one error for each. */
export const networkReason = (error: unknown): string =>
  reasonOf(error instanceof AggregateError ? error.errors[0] : error)

const handOver = async (url: URL, outgoing: HttpRequest, proxy: ProxyChoice): Promise<IncomingMessage> => {
  const { protocol, hostname, port } = urlToHttpOptions(new URL(proxy.origin))
  const answer = await exchange(url, outgoing, {
    protocol,
    hostname,
    port,
    // tinyproxy closes each connection after its answer without saying so, which would fail the next request.
    agent: false,
    path: url.origin + url.pathname + url.search,
    headers: { ...outgoing.headers, ...proxy.headers(), host: url.host },
    // Node would take the name for TLS from the header Host.
    servername: hostname && isIP(hostname) === 0 ? hostname : '',
  })
  if (!(await isOfProxy(answer, () => openTunnel(proxy, authorityOf(url), outgoing.signal)))) return answer
  answer.destroy()
  throw new Error(`the proxy refused the request with status ${answer.statusCode}`)
}

/**
 * Proxies refuse with 401 and 403, too, which would pass for a living server that asks for a login. If the answer does not show who
 * wrote it, a tunnel shows whether the proxy lets anything pass to the server.
 */
const isOfProxy = async (
  { statusCode = 0, headers }: IncomingMessage,
  tunnel: () => Promise<Socket>,
): Promise<boolean> => {
  const saysSo =
    /^(?:squid|tinyproxy)\b/i.test(String(headers.server)) || /;\s*error=/.test(String(headers['proxy-status']))
  if (statusCode === 407 || (statusCode >= 400 && saysSo)) return true
  const isOfApi =
    /json/i.test(String(headers['content-type'])) || /\bbearer\b/i.test(String(headers['www-authenticate']))
  if (!asksForLogin(statusCode) || isOfApi || headers.via !== undefined) return false
  const [opened] = await Promise.allSettled([tunnel()])
  if ('value' in opened) opened.value.on('error', () => undefined).destroy()
  return opened.status === 'rejected'
}

const exchange = (url: URL, outgoing: HttpRequest, way: RequestOptions): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', headers, body, signal, idleMs, onConnect } = outgoing
    signal?.throwIfAborted()
    const send = (way.protocol ?? url.protocol) === 'https:' ? httpsRequest : httpRequest
    // Given the URL itself, Node would make an object that is slow to copy, and copy it four times.
    const { protocol, hostname, port, path, auth } = urlToHttpOptions(url)
    const request = send({
      protocol,
      hostname,
      port,
      path,
      auth,
      method,
      headers,
      timeout: idleMs,
      maxHeaderSize: HEADER_BYTES_MAX,
      ...way,
    })
    let answer: IncomingMessage | undefined
    const abort = (): void => void (answer ?? request).destroy(signal?.reason)
    signal?.addEventListener('abort', abort)
    // No byte of the request leaves before the certificate is accepted.
    const connected = send === httpsRequest ? 'secureConnect' : 'connect'
    if (onConnect)
      request.once('socket', (socket) => (socket.connecting ? socket.once(connected, onConnect) : onConnect()))
    if (idleMs) request.on('timeout', () => request.destroy(silenceOf(idleMs)))
    request.once('close', () => {
      signal?.removeEventListener('abort', abort)
      if (answer === undefined) reject(new Error('the connection was closed'))
    })
    // Later errors reach the reader of the answer.
    request.on('error', reject).once('response', (message) => {
      answer = message
      resolve(message)
    })
    request.end(body)
  })
