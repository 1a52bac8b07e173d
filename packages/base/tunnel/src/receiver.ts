import {
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2'
import type { Duplex } from 'node:stream'
import { type CallFailure, ERRORS } from '@rollcall/protocol'
import { ShortLivedMap } from '@rollcall/utils'
import { encodeFailure, HEADER } from './headers.ts'
import { adopt, bind, RESET, SESSION_OPTIONS } from './session.ts'

export type OnRequest = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void

/** The end of a session that answers requests. */
export class Receiver {
  readonly #session: ServerHttp2Session
  readonly #streams = new ShortLivedMap<number | undefined, ServerHttp2Stream>()

  constructor(transport: Duplex, onRequest: OnRequest) {
    this.#session = performServerHandshake(transport, SESSION_OPTIONS)
    bind(this.#session, transport)
    this.#session.on('stream', (stream, headers) => {
      adopt(stream)
      const canceled = headers[HEADER.cancel]
      if (canceled !== undefined) {
        const running = this.#streams.get(Number(canceled))
        if (running !== undefined) cut(running)
        if (canRespond(stream)) stream.respond({ ':status': 204 })
        return
      }
      const { id } = stream
      this.#streams.set(id, stream)
      stream.once('close', () => this.#streams.delete(id))
      try {
        onRequest(stream, headers)
      } catch (error) {
        // HTTP/2 admits paths and headers that Node.js refuses to send.
        stream.destroy(new Error('invalid request', { cause: error }))
      }
    })
  }

  /** Resolves when the other end has received what was sent so far, or the session has ended. */
  async flush(): Promise<void> {
    // The first ping overtakes data that is queued.
    for (let pings = 0; pings < 2 && !this.#session.destroyed; pings++)
      await new Promise((resolve) => this.#session.ping(resolve))
  }

  /** Takes no more requests, and closes after the running ones. */
  close(): void {
    this.#session.close()
  }

  destroy(): void {
    this.#session.destroy(new Error('the connection was closed'))
  }
}

export const canRespond = (stream: ServerHttp2Stream): boolean =>
  !stream.destroyed && !stream.closed && !stream.headersSent

/** Resets a stream. `close(code)` would first end it, and the other side would take a part for the whole. */
export const cut = (stream: ServerHttp2Stream): void => void stream.destroy(RESET)

/** Answers with a failure, or cuts an answer that has begun. */
export const refuse = (stream: ServerHttp2Stream, failure: CallFailure): void => {
  if (!canRespond(stream)) return cut(stream)
  stream.respond({ ':status': ERRORS[failure.code].http, [HEADER.error]: encodeFailure(failure) }, { endStream: true })
  stream.resume()
}
