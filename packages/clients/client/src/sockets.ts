import { tunnelDispatcher } from './http/proxied-fetch.ts'
import { proxyFor } from './proxy.ts'

/** Subset of the WebSocket interface that the client uses, as in browsers, Node and `ws`. */
export interface WebSocketLike {
  send(text: string): void
  close(code?: number, reason?: string): void
  addEventListener(type: 'open' | 'error', listener: (event: object) => void): void
  addEventListener(type: 'message', listener: (event: { readonly data: unknown }) => void): void
  addEventListener(type: 'close', listener: (event: { readonly code: number; readonly reason: string }) => void): void
  /** Closes the connection without a handshake. Only `ws` has it. */
  terminate?(): void
}

export type WebSocketClass = new (url: string) => WebSocketLike

/** Returns the WebSocket class of the platform. On Node, it follows the variables for proxies. */
export const platformWebSocket = (): WebSocketClass =>
  class extends (WebSocket as new (url: string, ...options: object[]) => WebSocketLike) {
    constructor(url: string) {
      const proxy = proxyFor(url)
      super(url, ...(proxy === undefined ? [] : [{ dispatcher: tunnelDispatcher(proxy) }]))
    }
  }
