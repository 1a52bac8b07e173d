/** Connections to full nodes. Each request goes to one of them. */
import {
  Agent,
  type ClientRequest,
  request as httpRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'

export interface ForwardedRequest {
  readonly method: string
  /** Path and query. */
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly body: string
  /** True if the request may run more than once. */
  readonly isRepeatable: boolean
  /** Time without any data after which the request is aborted. */
  readonly idleMs: number
}

/**
 * `answered`: the response is final. `rejected`: the node did not execute the request. `failed`: no response; `mayHaveRun`
 * is false if the request was never sent.
 */
export type Outcome =
  | { readonly kind: 'answered'; readonly request: ClientRequest; readonly response: IncomingMessage }
  | { readonly kind: 'rejected'; readonly request: ClientRequest; readonly response: IncomingMessage }
  | { readonly kind: 'failed'; readonly mayHaveRun: boolean; readonly error: Error }

/** Every 503 of a node means that the request was not executed. */
const REJECTED = 503
/** Status of a proxy that could not reach its node, or lost the connection. Nodes do not use it. */
const BAD_GATEWAY = 502

export class Connections {
  readonly #http = new Agent({ keepAlive: true })
  readonly #https = new HttpsAgent({ keepAlive: true })

  /** Sends a request to the node at `url`. Never rejects. `opened` receives the request, to abort it. */
  async send(url: string, forwarded: ForwardedRequest, opened: (request: ClientRequest) => void): Promise<Outcome> {
    // Members choose their URLs.
    if (!URL.canParse(url)) return { kind: 'failed', mayHaveRun: false, error: new Error(`invalid URL: ${url}`) }
    const { method, path, headers, body, isRepeatable, idleMs } = forwarded
    const { protocol, hostname, port, pathname } = new URL(url)
    const isSecure = protocol === 'https:'
    // A node can close an idle connection at any time. A write on it could not be repeated.
    const agent = isRepeatable && (isSecure ? this.#https : this.#http)
    const host = hostname.replace(/^\[|\]$/g, '')
    const options = {
      method,
      host,
      port,
      path: pathname.replace(/\/$/, '') + path,
      // Without its length, Node sends the body of a DELETE in such a way that it is read as another request.
      headers: body === '' ? headers : { ...headers, 'content-length': Buffer.byteLength(body) },
      agent,
      timeout: idleMs,
    }
    return new Promise((resolve) => {
      const request = (isSecure ? httpsRequest : httpRequest)(options)
      let mayHaveRun = false
      request.once('socket', (socket) => {
        if (!socket.connecting) mayHaveRun = true
        else socket.once(isSecure ? 'secureConnect' : 'connect', () => (mayHaveRun = true))
      })
      request.once('response', (response) => {
        const { statusCode = 0 } = response
        if (statusCode !== BAD_GATEWAY && statusCode >= 200 && statusCode < 600)
          return resolve({ kind: statusCode === REJECTED ? 'rejected' : 'answered', request, response })
        response.resume()
        resolve({
          kind: 'failed',
          mayHaveRun: true,
          error: new Error(
            `status ${statusCode}: the node is down behind its proxy, or the URL leads to another server`,
          ),
        })
      })
      request.once('timeout', () => request.destroy(new Error(`no data for ${idleMs} ms`)))
      request.on('error', (error) => resolve({ kind: 'failed', mayHaveRun, error }))
      // A node that switches protocols causes neither a response nor an error.
      request.once('close', () => resolve({ kind: 'failed', mayHaveRun, error: new Error('no response') }))
      opened(request)
      request.end(body)
    })
  }

  close(): void {
    this.#http.destroy()
    this.#https.destroy()
  }
}
