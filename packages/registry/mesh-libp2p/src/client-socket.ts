import { getNetConfig } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { type ClientOptions, WebSocket } from 'ws'
import { SOCKET_CLOSE_TIMEOUT_MS, SOCKET_FRAME_BYTES_MAX } from './settings.ts'

/** Reserved close code that must not be sent in a close frame (RFC 6455, 7.4.1). */
const ABNORMAL_CLOSURE = 1006

/**
 * WebSocket of the `ws` package for outgoing connections. The global WebSocket of Node waits
 * for the close frame of a frozen peer without a timeout, which keeps the process alive.
 *
 * Buffers messages until a listener is attached. `ws` emits them as soon as the socket is open, but libp2p attaches its
 * listener only after the promise of the dial has settled. The first bytes of the peer would be lost, and the dial
 * would time out.
 */
class ClientSocket extends WebSocket {
  constructor(url: string, options: ClientOptions) {
    super(url, options)
    this.binaryType = 'arraybuffer'
    // libp2p attaches no error listener, so an error would end the process. The close event that follows suffices.
    this.on('error', () => undefined)
    this.once('open', () => {
      this.pause()
      this.on('newListener', (event) => {
        if (event === 'message') this.resume()
      })
    })
  }

  override close(code?: number, reason?: string | Buffer): void {
    closeSocket((...args) => super.close(...args), code, reason)
  }
}

/** Closes a socket. libp2p resets connections with code 1006, for which `ws` throws and leaves the socket open. */
export const closeSocket = (
  close: (code?: number, reason?: string | Buffer) => void,
  code: number | undefined,
  reason: string | Buffer | undefined,
): void => (code === ABNORMAL_CLOSURE ? close() : close(code, reason))

/**
 * Opens a WebSocket to `address`.
 *
 * @throws the connection error, or the reason of `signal` if it aborts first.
 */
export const openSocket = (address: Multiaddr, signal: AbortSignal | undefined): Promise<WebSocket> =>
  new Promise((resolve, reject) => {
    const socket = new ClientSocket(urlOf(address), socketOptions(address))
    const onAbort = () => {
      socket.terminate()
      reject(signal?.reason)
    }
    if (signal?.aborted) onAbort()
    signal?.addEventListener('abort', onAbort, { once: true })
    const settle = (then: () => void) => {
      signal?.removeEventListener('abort', onAbort)
      then()
    }
    socket.once('open', () => settle(() => resolve(socket)))
    socket.once('error', (error) => settle(() => reject(error)))
  })

const urlOf = (address: Multiaddr): string => {
  const { host, port, type } = getNetConfig(address)
  const isSecure = address.getComponents().some(({ name }) => name === 'tls' || name === 'wss')
  return `${isSecure ? 'wss' : 'ws'}://${type === 'ip6' ? `[${host}]` : host}:${port}`
}

const FAMILIES: Readonly<Record<string, number>> = { dns4: 4, dns6: 6 }

const socketOptions = (address: Multiaddr): ClientOptions & { closeTimeout: number } => {
  const family = FAMILIES[getNetConfig(address).type]
  return {
    perMessageDeflate: false,
    closeTimeout: SOCKET_CLOSE_TIMEOUT_MS,
    maxPayload: SOCKET_FRAME_BYTES_MAX,
    ...(family === undefined ? {} : { family }),
  }
}
