/** Opens the connection of a request: directly, or through the tunnel of a proxy. */
import { isIP, type Socket } from 'node:net'
import type { ProxyChoice } from '@rollcall/protocol'
import type * as Undici from 'undici'
import { OutboundError, withCode } from './error.ts'
import { loadUndici } from './library.ts'
import { type AddressRule, allowedAddresses, lookupOf } from './lookup.ts'

export interface Way extends AddressRule {
  /** Certificates in PEM that replace the authorities of the system. */
  readonly ca?: Buffer | undefined
  readonly proxy?: ProxyChoice | undefined
}

type Options = Undici.buildConnector.Options

const TUNNEL_MS = 10_000

/**
 * Many proxies allow tunnels only to port 443, so plain HTTP is handed to the proxy. It would look the name up itself and
 * could get another address, so a request with a rule takes a tunnel to the address that was checked.
 */
export const isHandedOver = (url: URL, { proxy, isAllowed }: Way): boolean =>
  proxy !== undefined && url.protocol === 'http:' && isAllowed === undefined

/** @param isToProxy the connection ends at the proxy. */
export const connectorOf = (undici: typeof Undici, way: Way, isToProxy: boolean): Undici.buildConnector.connector => {
  const { proxy, ca } = way
  // Requests for a proxy have the form of HTTP/1.1, and `send` knows only from its errors whether a request may have arrived.
  const direct = undici.buildConnector({
    allowH2: false,
    ...(!isToProxy && { lookup: lookupOf(way), ...(ca && { ca }) }),
  })
  const open = (options: Options): Promise<Socket> =>
    new Promise((resolve, reject) => direct(options, (error, socket) => (error ? reject(error) : resolve(socket))))
  const connect = async (options: Options): Promise<Socket> => {
    // undici takes the name for TLS from the header Host, which is that of the target.
    if (isToProxy) return open({ ...options, servername: '' })
    if (proxy === undefined) {
      if (isIP(options.hostname) !== 0) await allowedAddresses(options.hostname, way)
      return open(options)
    }
    const httpSocket = await openTunnel(proxy, await targetOf(options, way))
    return options.protocol === 'https:' ? open({ ...options, httpSocket }) : httpSocket
  }
  return (options, callback) => {
    connect(options).then(
      (socket) => callback(null, socket),
      (error: unknown) => callback(new OutboundError(error, { mayHaveArrived: false, proxy }), null),
    )
  }
}

const targetOf = async ({ hostname, port, protocol }: Options, way: Way): Promise<string> => {
  const all = way.isAllowed === undefined ? [{ address: hostname }] : await allowedAddresses(hostname, way)
  // Only one address is tried, and more proxies have IPv4.
  const { address = hostname } = all.find((one) => isIP(one.address) === 4) ?? all[0] ?? {}
  return `${isIP(address) === 6 ? `[${address}]` : address}:${port || (protocol === 'https:' ? 443 : 80)}`
}

/** Returns a connection to `HOST:PORT` through the proxy. Its errors do not name the proxy. */
export const openTunnel = async (proxy: ProxyChoice, target: string, signal?: AbortSignal): Promise<Socket> => {
  const { Client } = await loadUndici()
  signal?.throwIfAborted()
  const client = new Client(proxy.origin, { allowH2: false, connectTimeout: TUNNEL_MS, headersTimeout: TUNNEL_MS })
  const abort = (): void => void client.destroy(signal?.reason)
  signal?.addEventListener('abort', abort)
  const { socket, statusCode } = await client
    .connect({ path: target, headers: { ...proxy.headers(), host: target } })
    .finally(() => {
      signal?.removeEventListener('abort', abort)
      return client.destroy()
    })
  if (statusCode >= 200 && statusCode < 300) return socket as Socket
  // undici destroys sockets with an error, which repeats this one.
  socket.on('error', () => undefined).destroy()
  throw withCode(`PROXY_${statusCode}`, `the proxy refused the tunnel with status ${statusCode}`)
}
