import type { Duplex } from 'node:stream'

/**
 * Adds a permanent error listener to a socket. An unhandled socket error ends the process, and a socket that leaves the
 * HTTP server has no listener until its next owner adds one. Idempotent.
 */
export const listenForErrors = (socket: Duplex): void => {
  socket.removeListener('error', onError)
  socket.on('error', onError)
}

// The stream destroys itself, and its owner handles `close`.
const onError = (): void => undefined
