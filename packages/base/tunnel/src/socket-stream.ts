import { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import { READ_AHEAD_BYTES } from './session.ts'

/** Maximum bytes of a message on the socket of a tunnel. */
export const MESSAGE_BYTES_MAX: number = 128 * 1024

/** The node pings at this interval. Either side gives up a tunnel from which nothing arrives for `SILENCE_MS`. */
export const PING_MS = 3_000
export const SILENCE_MS = 15_000

/** Returns the binary messages of a WebSocket as a byte stream. Text messages stay with their own listeners. */
export const socketStream = (socket: WebSocket): Duplex => {
  const stream = new Duplex({
    readableHighWaterMark: READ_AHEAD_BYTES,
    read: () => socket.isPaused && socket.resume(),
    writev: (chunks, done) => {
      const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk))
      let at = 0
      for (; bytes.length - at > MESSAGE_BYTES_MAX; at += MESSAGE_BYTES_MAX)
        socket.send(bytes.subarray(at, at + MESSAGE_BYTES_MAX))
      socket.send(bytes.subarray(at), done)
    },
    final: (done) => {
      socket.close(1000)
      done()
    },
    destroy: (error, done) => {
      // After `final`, the closing handshake delivers the last bytes.
      if (socket.readyState === socket.OPEN) socket.terminate()
      done(error)
    },
  })
  socket.on('message', (data, isBinary) => isBinary && !stream.push(data) && socket.pause())
  // The session may still have to read the end of an answer.
  socket.once('close', (code) => (code === 1000 ? stream.push(null) : stream.destroy()))
  return stream.once('end', () => setImmediate(() => stream.destroy()))
}
