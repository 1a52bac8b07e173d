/** Connections to full nodes. Each request goes to one of them. */
import type { IncomingHttpHeaders } from 'node:http'
import { type Answer, ConnectionPool, OutboundError, send } from '@rollcall/outbound'

export interface ForwardedRequest {
  readonly method: string
  /** Path and query. */
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
  /** True if the request may run more than once. */
  readonly isRepeatable: boolean
  /** A call of a tool, for which a second run may do any harm. */
  readonly isCall?: boolean
  /** Time without any data after which the request is aborted. */
  readonly idleMs: number
}

/**
 * `answered`: the response is final. `rejected`: the node did not execute the request. `failed`: no response; `mayHaveRun`
 * is false if the request was never sent.
 */
export type Outcome =
  | { readonly kind: 'answered'; readonly response: Answer }
  | { readonly kind: 'rejected'; readonly response: Answer }
  | { readonly kind: 'failed'; readonly mayHaveRun: boolean; readonly error: Error }

/** Every 503 of a node means that the request was not executed. */
const REJECTED = 503
/** Status of a proxy that could not reach its node, or lost the connection. Nodes use it only for calls. */
const BAD_GATEWAY = 502

/** Some proxies answer 503 when their node dies in the middle of a request. */
const isOfNode = ({ headers }: Answer, asked: IncomingHttpHeaders): boolean =>
  headers['x-request-id'] === asked['x-request-id'] && headers['content-type']?.startsWith('application/json') === true

export class Connections {
  readonly #pool = new ConnectionPool()

  /** Sends a request to the node at `url`. Never rejects because of that node. */
  async send(url: string, { path, isCall, ...forwarded }: ForwardedRequest, signal: AbortSignal): Promise<Outcome> {
    // Members choose their URLs.
    if (!URL.canParse(url)) return { kind: 'failed', mayHaveRun: false, error: new Error(`invalid URL: ${url}`) }
    const { origin, pathname } = new URL(url)
    try {
      const response = await send({
        ...forwarded,
        url: origin,
        path: pathname.replace(/\/$/, '') + path,
        pool: this.#pool,
        // Members reach each other directly, as the mesh does.
        proxyVariables: {},
        signal,
      })
      const { status } = response
      const isLost = isCall ? status >= BAD_GATEWAY && !isOfNode(response, forwarded.headers) : status === BAD_GATEWAY
      if (!isLost && status < 600) return { kind: status === REJECTED ? 'rejected' : 'answered', response }
      response.body.destroy()
      const error = new Error(`status ${status}: the node is down behind its proxy, or the URL leads to another server`)
      return { kind: 'failed', mayHaveRun: true, error }
    } catch (error) {
      if (!(error instanceof OutboundError)) throw error
      return { kind: 'failed', mayHaveRun: error.mayHaveArrived, error }
    }
  }

  close(): void {
    this.#pool.close()
  }
}
