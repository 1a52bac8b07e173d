/** Writes HTTP error responses directly to a socket that Node's HTTP server does not control. */
import { STATUS_CODES } from 'node:http'
import type { Duplex } from 'node:stream'
import { type CallFailure, ERRORS, type Failure } from '@rollcall/protocol'
import { errorBody, retryAfterSeconds } from '../answers/errors.ts'
import { listenForErrors } from './socket-errors.ts'

export interface RawResponse {
  readonly requestId: string
  readonly nowMs: number
  /** Overrides the status of the error code. */
  readonly status?: number
  /** Present if the request is a call. */
  readonly ran?: CallFailure['ran']
  readonly headers?: Readonly<Record<string, string>>
}

/** Writes the failure and closes the connection. */
export const writeFailure = (socket: Duplex, failure: Failure, response: RawResponse): void => {
  const status = response.status ?? ERRORS[failure.code].http
  const body = JSON.stringify(errorBody(failure, response.requestId, response.ran))
  const retryAfter = retryAfterSeconds(failure)
  const headers: Readonly<Record<string, string>> = {
    Date: new Date(response.nowMs).toUTCString(),
    Connection: 'close',
    'Content-Type': 'application/json; charset=utf-8',
    'Content-Length': String(Buffer.byteLength(body)),
    'X-Request-Id': response.requestId,
    ...(retryAfter === undefined ? {} : { 'Retry-After': String(retryAfter) }),
    ...response.headers,
  }
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
  listenForErrors(socket)
  socket.once('finish', () => socket.destroy())
  socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n${body}`)
}
