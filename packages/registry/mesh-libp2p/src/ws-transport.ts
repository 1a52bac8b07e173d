import type { IncomingMessage } from 'node:http'
import { type ListenOptions, Server } from 'node:net'
import type { CreateListenerOptions, Listener, Transport } from '@libp2p/interface'
import { ipPortToMultiaddr } from '@libp2p/utils'
import { type WebSocketsComponents, webSockets } from '@libp2p/websockets'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { WebSocket } from 'ws'
import { closeSocket, openSocket } from './client-socket.ts'
import type { PendingConnections } from './pending-connections.ts'
import { SOCKET_CLOSE_TIMEOUT_MS, SOCKET_FRAME_BYTES_MAX } from './settings.ts'

/**
 * Patches the WebSocket transport of libp2p (10.1):
 *
 * 1. It dials with the global WebSocket. `ClientSocket` replaces it; a failed dial then gives an Error instead of a DOM
 *    Event, which the callers in libp2p cannot handle.
 * 2. If a dial fails after the socket opened (wrong id, second connection), the socket stays open.
 * 3. An aborted connection leaves its socket open, so the peer still considers it connected.
 * 4. Accepted sockets have no error listener, so six malformed bytes from a stranger end the process.
 * 5. The listener accepts frames of 100 MiB before any handshake. Legitimate frames are at most
 *    `SOCKET_FRAME_BYTES_MAX`.
 * 6. A listener on `::` refuses IPv4, whereas the node's other listeners take that address for all interfaces.
 *
 * The patches rely on internals. If those change, creating the transport or its listener fails.
 */
export const webSocketTransport =
  (pending: PendingConnections) =>
  (components: WebSocketsComponents): Transport => {
    const transport = webSockets()(components)
    const dial = transport.dial.bind(transport)
    const createListener = transport.createListener.bind(transport)
    const sockets = new WeakMap<object, WebSocket>()
    if (typeof Reflect.get(transport, '_connect') !== 'function') throw changed('_connect')
    Reflect.set(transport, '_connect', async (address: Multiaddr, dialOptions: { readonly signal?: AbortSignal }) => {
      const socket = await openSocket(address, dialOptions.signal)
      sockets.set(dialOptions, socket)
      return socket
    })
    transport.dial = async (address, dialOptions) => {
      const key = { ...dialOptions }
      try {
        return await dial(address, key)
      } catch (error) {
        sockets.get(key)?.close()
        throw error
      }
    }
    transport.createListener = (listenerOptions: CreateListenerOptions): Listener => {
      const listener = createListener(listenerOptions)
      guardSockets(listener, pending)
      acceptIpv4Too(listener)
      const settings = serverSettings(listener)
      Reflect.set(settings, 'closeTimeout', SOCKET_CLOSE_TIMEOUT_MS)
      Reflect.set(settings, 'maxPayload', SOCKET_FRAME_BYTES_MAX)
      return listener
    }
    return transport
  }

/** Adds an error listener and a working reset to each accepted socket, and bounds the number of pending connections. */
const guardSockets = (listener: Listener, pending: PendingConnections): void => {
  const accept: unknown = Reflect.get(listener, 'onWsServerConnection')
  if (typeof accept !== 'function') throw changed('onWsServerConnection')
  const guarded = (socket: WebSocket, request: IncomingMessage): void => {
    const { remoteAddress: host = '0.0.0.0', remotePort = 0 } = request.socket
    const address = ipPortToMultiaddr(host, remotePort).toString()
    pending.add(address, { host, close: () => socket.terminate() })
    socket.once('close', () => pending.done(address))
    // The close event that follows suffices.
    socket.on('error', () => undefined)
    const close = socket.close.bind(socket)
    socket.close = (code, reason) => closeSocket(close, code, reason)
    Reflect.apply(accept, listener, [socket, request])
  }
  Reflect.set(listener, 'onWsServerConnection', guarded)
}

const acceptIpv4Too = (listener: Listener): void => {
  const server: unknown = Reflect.get(listener, 'server')
  if (!(server instanceof Server)) throw changed('server')
  const listen = server.listen.bind(server)
  Reflect.set(server, 'listen', (options: ListenOptions) => listen({ ...options, ipv6Only: false }))
}

/** Returns the options of the `ws` server in the listener, which does not expose them. */
const serverSettings = (listener: Listener): object => {
  const server: unknown = Reflect.get(listener, 'wsServer')
  const settings: unknown = typeof server === 'object' && server !== null ? Reflect.get(server, 'options') : undefined
  if (typeof settings !== 'object' || settings === null) throw changed('wsServer.options')
  return settings
}

const changed = (member: string): Error => new Error(`unsupported version of @libp2p/websockets: ${member} not found`)
