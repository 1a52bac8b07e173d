/** Sends one request. It follows HTTP_PROXY, HTTPS_PROXY and NO_PROXY, and no redirect. */
import type { IncomingHttpHeaders } from 'node:http'
import { unescape as unescaped } from 'node:querystring'
import type { Readable } from 'node:stream'
import { chooseProxy, type ProxyVariables } from '@rollcall/protocol'
import type * as Undici from 'undici'
import { connectorOf, isHandedOver, type Way } from './connect.ts'
import { OutboundError, viaOf, withCode } from './error.ts'
import { loadUndici } from './library.ts'

export interface Outgoing extends Omit<Way, 'proxy'> {
  /** A user and password become basic authentication. */
  readonly url: URL | string
  /** Replaces path and query of the URL, and is sent as it is. */
  readonly path?: string
  readonly method?: string
  /** With names in lowercase. */
  readonly headers?: IncomingHttpHeaders
  readonly body?: string | undefined
  /** Ends the request, and later its body. */
  readonly signal: AbortSignal
  /** Time without data after which the request fails. Default: none. */
  readonly idleMs?: number
  /** Default: those of the process. With none, the request takes no proxy. */
  readonly proxyVariables?: ProxyVariables
  /** Not used by a request with a rule, a resolver or authorities, whose connection would not suit the others. */
  readonly pool?: ConnectionPool | undefined
  /** True if the request may run twice. It is then sent again after a reset, since a server can close an idle connection at any time. */
  readonly isRepeatable?: boolean
}

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** Must be read to its end, or destroyed. */
  readonly body: Readable
  /** Words that name a proxy from which the status may be. Empty otherwise. */
  readonly via: string
}

/**
 * A request that cannot be repeated takes only a connection that has had an answer within this time. Servers, proxies and firewalls
 * drop connections that are idle for longer, and if one breaks under a request, nobody knows whether that request has run.
 */
const RECENTLY_USED = { keepAliveTimeout: 1_000, keepAliveMaxTimeout: 1_000 }

/** Under steady traffic, a name would otherwise never be looked up again. */
const CONNECTION_AGE_MS = 60_000

/** Keeps connections open between requests. */
export class ConnectionPool {
  readonly #agents = new Map<string, Undici.Agent>()
  #isClosed = false

  agentOf(key: string, create: () => Undici.Agent): Undici.Agent {
    if (this.#isClosed) throw withCode('ECANCELED', 'the node is stopping')
    const agent = this.#agents.get(key) ?? create()
    this.#agents.set(key, agent)
    return agent
  }

  /** Ends all connections and their requests. */
  close(): void {
    this.#isClosed = true
    for (const agent of this.#agents.values()) void agent.destroy()
  }
}

/** @throws OutboundError */
export const send = async (outgoing: Outgoing): Promise<Answer> => {
  const undici = await loadUndici()
  try {
    return await attempt(undici, outgoing)
  } catch (error) {
    const isStale = error instanceof OutboundError && error.mayHaveArrived && error.code === 'ECONNRESET'
    if (isStale && outgoing.isRepeatable) return attempt(undici, { ...outgoing, pool: undefined })
    throw error
  }
}

const attempt = async (undici: typeof Undici, outgoing: Outgoing): Promise<Answer> => {
  const { method = 'GET', body, signal, idleMs = 0, isRepeatable = false, proxyVariables = process.env } = outgoing
  const { isAllowed, resolve, ca } = outgoing
  const pool = (isAllowed ?? resolve ?? ca) === undefined ? outgoing.pool : undefined
  let way: Way = {}
  let agent: Undici.Dispatcher | undefined
  const closeOwn = (): void => void (pool === undefined && agent?.destroy())
  try {
    signal.throwIfAborted()
    const url = new URL(outgoing.url)
    way = { isAllowed, resolve, ca, proxy: chooseProxy(url.href, proxyVariables) }
    const handler = isHandedOver(url, way) ? way.proxy : undefined
    const origin = handler?.origin ?? url.origin
    const options = () => ({
      connect: connectorOf(undici, way, handler !== undefined),
      ...(!isRepeatable && RECENTLY_USED),
    })
    agent =
      pool?.agentOf(
        `${url.protocol} ${way.proxy?.origin} ${isRepeatable}`,
        () => new undici.Agent({ ...options(), clientTtl: CONNECTION_AGE_MS }),
      ) ?? new undici.Client(origin, options())
    const path = outgoing.path ?? url.pathname + url.search
    const answered = agent.request({
      origin,
      path: handler === undefined ? path : url.origin + path,
      method,
      headers: {
        'user-agent': 'rollcall',
        ...loginOf(url),
        ...outgoing.headers,
        ...(handler && { ...handler.headers(), host: url.host }),
      },
      body: body || null,
      reset: pool === undefined,
      headersTimeout: idleMs,
      bodyTimeout: idleMs,
      signal,
    })
    const answer = await untilAborted(answered, signal)
    // undici reports the end of an unread body as an error. A reader still gets its errors.
    answer.body.on('error', () => undefined).once('close', closeOwn)
    return { status: answer.statusCode, headers: answer.headers, body: answer.body, via: viaOf(handler) }
  } catch (error) {
    const mayHaveArrived = agent !== undefined
    closeOwn()
    throw error instanceof OutboundError ? error : new OutboundError(error, { mayHaveArrived, proxy: way.proxy })
  }
}

const loginOf = ({ username, password }: URL): IncomingHttpHeaders =>
  username + password === ''
    ? {}
    : { authorization: `Basic ${Buffer.from(`${unescaped(username)}:${unescaped(password)}`).toString('base64')}` }

/** undici notices an abort only once it is connected. */
const untilAborted = <T>(work: Promise<T>, signal: AbortSignal): Promise<T> =>
  new Promise((resolve, reject) => {
    const abort = (): void => reject(withCode('ABORT_ERR', 'the request was aborted'))
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
