/**
 * Serves declared routes on one port.
 *
 * Phases: created → listening → stopping → stopped. A stopping server rejects new requests with 503, and guarantees that they
 * never run. It completes the requests in progress.
 */
import type { HostPort, Signer } from '@rollcall/protocol'
import type { FastifyInstance } from 'fastify'
import { type ContextInit, type HttpContext, makeContext } from '../context.ts'
import { Forwarder } from '../forward/forwarder.ts'
import type { DeclaredRoute } from '../routing/route.ts'
import { makeApp } from './app.ts'
import { followRenewals, type TlsSource } from './https-server.ts'
import { mountRoute } from './mount.ts'
import { makeTransport, type Transport } from './transport.ts'

export interface HttpServerInit extends ContextInit {
  /** Signs what an edge node says of its callers. */
  readonly signer: Signer
  /** Absent without TLS. */
  readonly tls?: TlsSource | undefined
  /**
   * Returns the URLs of the full nodes that serve requests. If present, this is an edge node: it passes them all requests
   * that are not about itself (F3).
   */
  readonly fullNodeUrls?: (() => readonly string[]) | undefined
}

/** Connections that outlive a request, such as sockets and event streams. */
export interface LongConnections {
  /** Asks them to end. */
  close(): void
  /** Ends those that are left after `stopTimeoutMs`. */
  terminate(): void
}

/**
 * Connections that the system accepts before the node does. Thousands of agents reconnect at once after a failure, and those
 * beyond the default of 511 would wait for up to half a minute.
 */
const BACKLOG = 4_096

export class HttpServer {
  readonly context: HttpContext
  readonly transport: Transport
  readonly app: FastifyInstance
  readonly #forwarder: Forwarder | undefined
  #isStopping = false
  #endRenewals: (() => void) | undefined

  constructor(init: HttpServerInit) {
    const { signer, fullNodeUrls } = init
    this.context = makeContext(init, () => this.#isStopping)
    this.transport = makeTransport(this.context, init.tls)
    this.#forwarder = fullNodeUrls && new Forwarder({ ...this.context, signer, fullNodeUrls })
    this.app = makeApp(this.transport)
  }

  serve<Context extends HttpContext>(context: Context, routes: readonly DeclaredRoute<Context>[]): void {
    for (const declared of routes) mountRoute(this.app, declared, { shared: context, forwarder: this.#forwarder })
  }

  /** Resolves with the bound address. Port 0 selects a free port. Rejects if the address is unavailable. */
  async listen({ host, port }: HostPort): Promise<HostPort> {
    const { tls, unread } = this.transport
    await this.app.listen({ host, port, backlog: BACKLOG })
    unread.start()
    this.#endRenewals = tls && followRenewals(this.app.server, tls)
    const address = this.app.server.address()
    if (address === null || typeof address === 'string') throw new Error('the server has no TCP address')
    return { host: address.address, port: address.port }
  }

  async stop(connections: LongConnections): Promise<void> {
    const { clock, settings, unread } = this.transport
    this.#isStopping = true
    this.#endRenewals?.()
    connections.close()
    this.#forwarder?.endStreams()
    const cancel = clock.schedule(settings.stopTimeoutMs, () => {
      connections.terminate()
      this.app.server.closeAllConnections()
    })
    try {
      await this.app.close()
    } finally {
      cancel()
      unread.stop()
      this.#forwarder?.stop()
    }
  }
}
