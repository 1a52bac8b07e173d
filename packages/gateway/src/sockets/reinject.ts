/**
 * Returns a request with an unsupported Upgrade header to Node's HTTP server.
 *
 * If a server listens for upgrades, Node passes it every request with an Upgrade header. Java's HTTP client sends
 * `Upgrade: h2c` with its first request. RFC 9110 §7.8 lets servers ignore the header, but Node 20 has no option for it
 * (`shouldUpgradeCallback` arrived in 24.9). This function puts the request back in front of the unread data, without
 * the header. The server then receives the socket as a new connection.
 */
import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import { TLSSocket } from 'node:tls'
import type { ResponseOrder } from '@rollcall/http'

const DROPPED = new Set(['upgrade', 'http2-settings', 'connection'])

export const reinject = async (
  server: Server,
  order: ResponseOrder,
  upgrade: { readonly request: IncomingMessage; readonly socket: Duplex; readonly head: Buffer },
): Promise<void> => {
  const { request, socket, head } = upgrade
  const bytes = Buffer.concat([headOf(request), head])
  // The server treats the socket as a new connection, so it cannot order responses after earlier ones.
  await order.complete(socket)
  // `unshift` parses the next pipelined request synchronously. Yielding first keeps the stack from growing with each
  // request.
  await new Promise((resolve) => setImmediate(resolve))
  if (socket.destroyed) return
  // An HTTPS server would start another handshake on `connection`.
  server.emit(socket instanceof TLSSocket ? 'secureConnection' : 'connection', socket)
  socket.unshift(bytes)
  socket.resume()
}

const headOf = ({ method, url, httpVersion, rawHeaders }: IncomingMessage): Buffer => {
  const lines = [`${method} ${url} HTTP/${httpVersion}`]
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? ''
    if (!DROPPED.has(name.toLowerCase())) lines.push(`${name}: ${rawHeaders[i + 1] ?? ''}`)
  }
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1')
}
