/** Opens the connections of the library `ws` through a proxy. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { promisify } from 'node:util'
import { proxyError } from './http/exchange.ts'
import { type ProxyChoice, proxyFor } from './proxy.ts'

const TIMEOUT_MS = 5_000

/**
 * Returns the options with which a WebSocket of `ws` follows HTTP_PROXY, HTTPS_PROXY and NO_PROXY. @throws RangeError if
 * the variable is invalid.
 */
export const proxyOptions = (url: string): object => {
  const proxy = proxyFor(url)
  if (proxy === undefined) return {}
  return {
    createConnection: (_options: object, done: (error: Error | null, socket?: Duplex) => void): void => {
      tunnel(proxy, new URL(url)).then(
        (socket) => done(null, socket),
        (error: unknown) => done(proxyError(proxy, error)),
      )
    },
  }
}

const tunnel = async (proxy: ProxyChoice, { protocol, hostname, port }: URL): Promise<Duplex> => {
  // In a bundle, a CommonJS library has only its default export.
  const { Client, buildConnector } = (await import('undici')).default
  const isSecure = protocol === 'wss:'
  const target = `${hostname}:${port || (isSecure ? 443 : 80)}`
  const client = new Client(proxy.origin, { allowH2: false, connectTimeout: TIMEOUT_MS, headersTimeout: TIMEOUT_MS })
  const { socket, statusCode } = await client
    .connect({ path: target, headers: { ...proxy.headers(), host: target } })
    .finally(() => client.destroy())
  if (statusCode < 200 || statusCode > 299) {
    // undici destroys sockets with an error, which repeats this one.
    socket.on('error', () => undefined).destroy()
    throw new Error(`CONNECT ${target} was refused with HTTP ${statusCode}`)
  }
  if (!isSecure) return socket
  // It waits for the handshake. Node can lose a request that gets the tunnel before that.
  const secure = promisify(buildConnector({ allowH2: false, timeout: TIMEOUT_MS }))
  const host = hostname.replace(/^\[|\]$/g, '')
  return (await secure({
    httpSocket: socket as Socket,
    protocol: 'https:',
    hostname: host,
    host: target,
    port,
  })) as Socket
}
