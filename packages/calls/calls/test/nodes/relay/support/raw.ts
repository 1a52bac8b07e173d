/** Sends bytes that no HTTP client would. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { within } from '../../../../../../../test/e2e/support/wait.ts'

export const openRaw = async (origin: string, text: string): Promise<Socket> => {
  const { hostname, port } = new URL(origin)
  const socket = connect(Number(port), hostname).on('error', () => undefined)
  await once(socket, 'connect')
  socket.write(text)
  return socket
}

/** Returns the start of what arrives until the connection closes. */
export const readAll = async (socket: Socket): Promise<string> => {
  let text = ''
  socket.setEncoding('latin1').on('data', (chunk) => {
    if (text.length < 10_000) text += chunk
  })
  await within(60_000, 'the end of the connection', new Promise((resolve) => socket.once('close', resolve)))
  return text
}

export const head = (line: string, ...headers: string[]): string =>
  [`${line} HTTP/1.1`, 'Host: relay', 'Connection: close', ...headers, '', ''].join('\r\n')

export const exchangeRaw = async (origin: string, text: string): Promise<string> => readAll(await openRaw(origin, text))
