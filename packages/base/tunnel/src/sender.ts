import { type ClientHttp2Session, type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from 'node:http2'
import type { Duplex } from 'node:stream'
import { HEADER } from './headers.ts'
import { adopt, bind, RESET, SESSION_OPTIONS } from './session.ts'

/** Time for the receiver to reset a canceled stream. */
const CANCEL_MS = 30_000
const STREAMS_MAX = 2 ** 30 - 1

/** What a call needs of a session of either kind. The stream emits `response` with the head of the answer. */
export interface RequestSender {
  send(headers: OutgoingHttpHeaders, hasBody: boolean): Duplex | undefined
  cancel(stream: Duplex): void
}

/** The end of a session that sends requests. */
export class Sender implements RequestSender {
  readonly #session: ClientHttp2Session
  #streams = 0

  /** `onClosing` is called once, when the session takes no more requests. Running ones may still complete. */
  constructor(transport: Duplex, onClosing: () => void) {
    const session = connect('http://tunnel', { ...SESSION_OPTIONS, createConnection: () => transport })
    this.#session = session
    bind(session, transport)
    const closing = (): void => {
      session.off('goaway', closing)
      transport.off('close', closing)
      onClosing()
    }
    session.once('goaway', closing)
    transport.once('close', closing)
  }

  /** Returns undefined if the session is closing. Nothing was sent then. @throws TypeError for invalid headers. */
  send(headers: OutgoingHttpHeaders, hasBody: boolean): ClientHttp2Stream | undefined {
    // The ids of streams run out. The owner of the session then opens a new one.
    if (this.#streams++ >= STREAMS_MAX) this.destroy()
    if (this.#session.closed || this.#session.destroyed) return undefined
    return adopt(this.#session.request(headers, { endStream: !hasBody }))
  }

  /**
   * Asks the receiver to reset a stream. nghttp2 takes 1,000 resets by a client for an attack (CVE-2023-44487) and ends the
   * session, so callers that leave could otherwise end the calls of all others.
   */
  cancel(stream: ClientHttp2Stream): void {
    const isOpen = !stream.closed && !stream.destroyed && stream.id !== undefined
    const request = isOpen ? this.send({ ':method': 'DELETE', [HEADER.cancel]: stream.id }, false) : undefined
    if (request === undefined) return void stream.destroy(RESET)
    stream.removeAllListeners('data').resume()
    // A receiver that ignores this would collect streams without limit. A closed stream may only have unread bytes left.
    const onLate = (): void => (stream.closed && request.closed ? void stream.destroy() : this.destroy())
    const timer = setTimeout(onLate, CANCEL_MS).unref()
    let open = 2
    for (const one of [stream, request.resume()]) one.once('close', () => --open === 0 && clearTimeout(timer))
  }

  destroy(): void {
    this.#session.destroy(new Error('the connection was closed'))
  }
}
