import type { IncomingMessage } from 'node:http'

/**
 * Tells the handshake of a WebSocket from other requests that offer an upgrade, for the option `shouldUpgradeCallback` of a server.
 * Java's `HttpClient` and `curl --http2` offer `h2c` with ordinary requests, which a server may answer as usual (RFC 9110 §7.8).
 * A handshake has no body, and for a request with one, Node would hand over a stream that is no socket.
 */
export const isWebSocketHandshake = ({ method, headers }: IncomingMessage): boolean =>
  method === 'GET' &&
  headers.upgrade?.toLowerCase() === 'websocket' &&
  headers['transfer-encoding'] === undefined &&
  Number(headers['content-length'] ?? 0) === 0
