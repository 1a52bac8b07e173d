import { type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse, validateHeaderValue } from 'node:http'
import type { Readable, Writable } from 'node:stream'
import { errorBody, retryAfterSeconds } from '@rollcall/http'
import { type CallFailure, ERRORS } from '@rollcall/protocol'
import { flushHead, HEADER } from '@rollcall/tunnel'

/** Time in which the rest of an unwanted upload is discarded. Closing at once would lose the answer in a reset. */
const LINGER_MS = 1_000

/** The request of a caller and its answer, on HTTP/1.1. */
export class Exchange {
  readonly request: IncomingMessage
  readonly requestId: string
  readonly isUpgrade: boolean
  readonly #response: ServerResponse
  readonly #listeners: (() => void)[] = []
  readonly #expectsContinue: boolean
  #isSwitched = false
  #isClosed = false

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    of: { requestId: string; isUpgrade: boolean; expectsContinue?: boolean },
  ) {
    this.request = request
    this.requestId = of.requestId
    this.isUpgrade = of.isUpgrade
    this.#response = response
    this.#expectsContinue = of.expectsContinue === true
    const { socket } = request
    const onClose = (): void => {
      if (this.#isClosed) return
      this.#isClosed = true
      socket.off('close', onClose)
      for (const listener of this.#listeners) listener()
      if (request.complete || socket.destroyed) return
      request.removeAllListeners('data').resume()
      setTimeout(() => request.complete || socket.destroy(), LINGER_MS).unref()
    }
    // The answer to a pipelined request does not learn that its socket has closed.
    socket.setMaxListeners(0).once('close', onClose)
    response.once('close', onClose)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get body(): Readable | undefined {
    const { headers, socket } = this.request
    if (this.isUpgrade) return socket
    return headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0
      ? this.request
      : undefined
  }

  onClose(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Asks for the body, if the caller waits for that (RFC 9110 §10.1.1). */
  admit(): void {
    if (this.#expectsContinue && !this.#response.headersSent) this.#response.writeContinue()
  }

  respond(status: number, headers: OutgoingHttpHeaders): Writable {
    if (status < 200 || status > 599) throw Object.assign(new Error('invalid status'), { code: `status ${status}` })
    this.#response.writeHead(status, headers)
    // The first event of a stream may take long.
    if (headers['content-length'] === undefined) flushHead(this.#response)
    return this.#response
  }

  /** Completes the handshake of a WebSocket. */
  switchProtocols(headers: OutgoingHttpHeaders): Writable {
    const lines = Object.entries({ ...headers, connection: 'Upgrade', upgrade: 'websocket' }).flatMap(
      ([name, values]) =>
        [values].flat().map((value) => {
          validateHeaderValue(name, String(value))
          return `${name}: ${value}\r\n`
        }),
    )
    const { socket } = this.request
    this.#isSwitched = true
    this.#response.detachSocket(socket)
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`, 'latin1')
    return socket
  }

  /** `challenge` is the value of WWW-Authenticate at a node with an issuer. */
  fail(failure: CallFailure, challenge?: string): void {
    if (this.#isSwitched || this.#response.headersSent) return this.#cut()
    const body = JSON.stringify(errorBody(failure, this.requestId, failure.ran))
    const retryAfter = retryAfterSeconds(failure)
    const status = ERRORS[failure.code].http
    this.#response.writeHead(status, {
      'content-type': 'application/json; charset=utf-8',
      'content-length': Buffer.byteLength(body),
      'x-content-type-options': 'nosniff',
      'x-request-id': this.requestId,
      [HEADER.error]: failure.code,
      ...(status === 401 && { 'www-authenticate': 'Bearer scope="call"' }),
      ...(challenge !== undefined && { 'www-authenticate': challenge }),
      ...(retryAfter !== undefined && { 'retry-after': String(retryAfter) }),
    })
    this.#response.end(body)
  }

  /** For HTTP/1.0 and WebSockets, only a reset differs from the end. It also frees what a slow reader left in the kernel. */
  #cut(): void {
    const { socket } = this.request
    if ('encrypted' in socket || socket.destroyed || socket.writableEnded) socket.destroy()
    else socket.resetAndDestroy()
  }
}
