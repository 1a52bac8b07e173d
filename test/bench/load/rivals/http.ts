/**
 * HTTP client on bare sockets. It needs a fraction of the CPU time of `node:http`, which would otherwise limit the faster
 * servers.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { dealt, type Lane, type LoadTarget } from './lane.ts'

export interface HttpMessage {
  readonly method: 'GET' | 'POST' | 'PUT'
  readonly path: string
  readonly body?: string
  readonly token?: string | undefined
}

const HEAD_END = '\r\n\r\n'
/** Ends a chunked body. JSON never contains these bytes. */
const LAST_CHUNK = '0\r\n\r\n'

const bytesOf = ({ method, path, body, token }: HttpMessage): Buffer => {
  const head = [`${method} ${path} HTTP/1.1`, 'host: 127.0.0.1', 'accept: application/json']
  if (token !== undefined) head.push(`authorization: Bearer ${token}`)
  if (body !== undefined) head.push('content-type: application/json', `content-length: ${Buffer.byteLength(body)}`)
  return Buffer.from(`${head.join('\r\n')}${HEAD_END}${body ?? ''}`)
}

/** Persistent connection with one request at a time. */
class HttpConnection {
  readonly #socket: Socket
  #received = ''
  #answer: ((isOk: boolean) => void) | undefined

  private constructor(socket: Socket) {
    this.#socket = socket
    // Latin-1 keeps one character per byte, so lengths stay correct.
    socket.setEncoding('latin1')
    socket.on('data', (data) => this.#receive(String(data)))
    socket.on('close', () => this.#end(false))
    socket.on('error', (error) => process.stderr.write(`connection failed: ${error.message}\n`))
  }

  static async open(port: number): Promise<HttpConnection> {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    await once(socket, 'connect')
    return new HttpConnection(socket)
  }

  send(message: Buffer): Promise<boolean> {
    if (this.#socket.destroyed) throw new Error('the server closed a connection')
    return new Promise((resolve) => {
      this.#answer = resolve
      this.#socket.write(message)
    })
  }

  #receive(data: string): void {
    this.#received += data
    const headEnd = this.#received.indexOf(HEAD_END)
    if (headEnd < 0) return
    const head = this.#received.slice(0, headEnd).toLowerCase()
    const bodyStart = headEnd + HEAD_END.length
    const length = /\r\ncontent-length: (\d+)/.exec(head)?.[1]
    const isWhole = head.includes('\r\ntransfer-encoding: chunked')
      ? this.#received.endsWith(LAST_CHUNK)
      : this.#received.length >= bodyStart + Number(length ?? 0)
    if (!isWhole) return
    const isOk = /^http\/1\.1 2/.test(head)
    if (!isOk) reportOnce(this.#received.slice(0, 2_000))
    this.#end(isOk)
  }

  #end(isOk: boolean): void {
    this.#received = ''
    const answer = this.#answer
    this.#answer = undefined
    answer?.(isOk)
  }
}

let isReported = false
const reportOnce = (response: string): void => {
  if (!isReported) process.stderr.write(`failed: ${response}\n`)
  isReported = true
}

/** Returns lanes that send each message once if `isOnce`, or else again and again. */
export const httpLanes = (
  messages: readonly HttpMessage[],
  { port, connections }: Pick<LoadTarget, 'port' | 'connections'>,
  isOnce: boolean,
): Promise<Lane[]> =>
  Promise.all(
    dealt(messages.map(bytesOf), connections).map(async (mine) => {
      const connection = await HttpConnection.open(port)
      let sent = 0
      return () => {
        const message = mine[isOnce ? sent : sent % mine.length]
        sent++
        return message === undefined ? undefined : connection.send(message)
      }
    }),
  )
