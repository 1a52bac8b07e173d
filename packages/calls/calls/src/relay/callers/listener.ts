/** The HTTP server of the relay. */

import { createServer, type RequestListener, type Server, ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { AddressCounts, isWebSocketHandshake, requestIdOf, spareFiles, writeFailure } from '@rollcall/http'
import { type Failure, fail, parseIp } from '@rollcall/protocol'
import { HEADER, ignoreError } from '@rollcall/tunnel'
import type { RelayInit } from '../init.ts'
import { Exchange } from './exchange.ts'
import { NO_PROXY } from './target.ts'

const HEADERS_MS = 10_000
/** Longer than load balancers keep idle connections, so that they never send a request on one that is closing. */
const KEEP_ALIVE_MS = 72_000
/** Connections per open call. The others are idle, or still send their headers. */
const CONNECTIONS_PER_CALL = 4

export const createListener = (init: RelayInit, onExchange: (exchange: Exchange) => void): Server => {
  const { random, clock, config, tls } = init
  const options = {
    shouldUpgradeCallback: isWebSocketHandshake,
    // Uploads may take long. The idle time of calls bounds them.
    requestTimeout: 0,
    headersTimeout: HEADERS_MS,
    connectionsCheckingInterval: 1_000,
    keepAliveTimeout: KEEP_ALIVE_MS,
  }
  const refuse = (socket: Duplex, failure: Failure, requestId: string): void =>
    writeFailure(socket, failure, {
      requestId,
      nowMs: clock.wallMs(),
      ran: 'no',
      headers: { [HEADER.error]: failure.code },
    })
  const onRequest: RequestListener = (request, response) =>
    onExchange(new Exchange(request, response, { requestId: requestIdOf(request, random), isUpgrade: false }))
  const server: Server =
    tls?.credentials === undefined
      ? createServer(options, onRequest)
      : createTlsServer({ ...options, ...tls.credentials, handshakeTimeout: HEADERS_MS }, onRequest)
  server.maxConnections = CONNECTIONS_PER_CALL * config.relay.openCalls
  spareFiles(server)
  if (!config.http.trustProxy) limitPerAddress(server, server.maxConnections / 2)
  server.on('checkContinue', (request, response) =>
    onExchange(
      new Exchange(request, response, {
        requestId: requestIdOf(request, random),
        isUpgrade: false,
        expectsContinue: true,
      }),
    ),
  )
  server.on('upgrade', (request, socket: Socket, head) => {
    socket.on('error', ignoreError)
    // An earlier answer on this connection is still running.
    if (Reflect.get(socket, '_httpMessage')) return void socket.destroy()
    socket.unshift(head)
    const response = new ServerResponse(request)
    response.shouldKeepAlive = false
    response.assignSocket(socket)
    response.once('finish', () => socket.destroySoon())
    socket.on('drain', () => response.emit('drain'))
    onExchange(new Exchange(request, response, { requestId: requestIdOf(request, random), isUpgrade: true }))
  })
  // Node never passes this method to `onRequest`, and without a listener it closes the connection without a word.
  server.on('connect', (request, socket) => {
    socket.on('error', ignoreError)
    if (Reflect.get(socket, '_httpMessage')) return void socket.destroy()
    refuse(socket, NO_PROXY, requestIdOf(request, random))
  })
  server.on('clientError', (error: Error & { code?: string; reason?: string }, socket) => {
    const running: ServerResponse | undefined = Reflect.get(socket, '_httpMessage')
    if (!socket.writable || running?.headersSent || error.code === 'ECONNRESET') return void socket.destroy()
    const failure =
      error.code === 'ERR_HTTP_REQUEST_TIMEOUT'
        ? fail('timeout', `the headers did not arrive within ${HEADERS_MS / 1000} s`)
        : fail('malformed', `invalid HTTP request: ${error.reason ?? error.code}`)
    refuse(socket, failure, 'none')
  })
  return server
}

/** Keeps one address from taking all connections with idle ones. */
const limitPerAddress = (server: Server, max: number): void => {
  const counts = new AddressCounts()
  server.on('connection', (socket: Socket) => {
    const address = parseIp(socket.remoteAddress ?? '')?.address ?? ''
    if (counts.of(address) >= max) return void socket.destroy()
    counts.add(address, 1)
    socket.once('close', () => counts.add(address, -1))
  })
}
