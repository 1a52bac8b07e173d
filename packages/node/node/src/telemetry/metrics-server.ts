import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Log } from '@rollcall/core'

export interface MetricsServerInit {
  readonly host: string
  /** 0 selects a free port. */
  readonly port: number
  readonly contentType: string
  readonly text: () => Promise<string>
  readonly log: Log
}

export interface MetricsServer {
  readonly port: number
  stop(): Promise<void>
}

const HEADERS_TIMEOUT_MS = 5_000
const CONNECTIONS_MAX = 64

/**
 * Serves `GET /metrics` on its own address (`metrics.listen`) without authentication. The API can then be public while
 * metrics stay internal.
 *
 * Rejects if the address is unavailable.
 */
export const startMetricsServer = async (init: MetricsServerInit): Promise<MetricsServer> => {
  const server = createServer({ headersTimeout: HEADERS_TIMEOUT_MS }, (request, response) => {
    if (request.method !== 'GET' || request.url?.split('?')[0] !== '/metrics') {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('not found; only GET /metrics is available\n')
      return
    }
    init.text().then(
      (text) => response.writeHead(200, { 'content-type': init.contentType }).end(text),
      (error: unknown) => {
        init.log.error('failed to render metrics; returning 500', { error })
        response.writeHead(500).end()
      },
    )
  })
  server.maxConnections = CONNECTIONS_MAX
  server.listen({ host: init.host, port: init.port })
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    stop: async () => {
      const closed = once(server, 'close')
      server.close()
      server.closeAllConnections()
      await closed
    },
  }
}
