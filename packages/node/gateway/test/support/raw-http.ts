/** Raw HTTP exchanges for requests that regular clients cannot send. */
import { connect } from 'node:net'
import { within } from './within.ts'

/** Writes bytes and resolves with all received data once the server closes or `until` matches. */
export const rawExchange = (port: number, bytes: string | Buffer, until?: RegExp): Promise<string> =>
  within(
    'the response on a raw socket',
    new Promise((resolve, reject) => {
      const socket = connect(port, '127.0.0.1')
      let text = ''
      socket.on('data', (chunk) => {
        text += chunk.toString('latin1')
        if (until?.test(text)) {
          socket.destroy()
          resolve(text)
        }
      })
      socket.on('error', reject)
      socket.on('close', () => resolve(text))
      socket.write(bytes)
    }),
  )

/** Sends a whole request before it reads the response, as simple clients do. Rejects if the connection breaks. */
export const writeThenRead = (port: number, requestLine: string, body: Buffer): Promise<string> =>
  within(
    'the response after the whole body',
    new Promise((resolve, reject) => {
      const socket = connect(port, '127.0.0.1')
      let text = ''
      socket.on('error', reject)
      socket.on('data', (chunk) => {
        text += chunk.toString('latin1')
        if (!text.endsWith('}')) return
        socket.destroy()
        resolve(text)
      })
      socket.pause()
      socket.write(`${requestLine} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n`)
      socket.write(body, () => socket.resume())
    }),
  )

/** Sends bytes and then resets the connection (RST). */
export const writeThenReset = (port: number, bytes: string): Promise<void> =>
  within(
    'the end of a reset connection',
    new Promise((resolve) => {
      const socket = connect(port, '127.0.0.1', () => socket.write(bytes, () => socket.resetAndDestroy()))
      // The server may reset the connection first.
      socket.on('error', () => resolve())
      socket.on('close', () => resolve())
    }),
  )
