/** Writes the answer of a server to the client at the own address of its service. */
import type { ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { HTTP_TUNING } from '@rollcall/http'
import type { Call } from '@rollcall/module'
import { type AnswerHead, isEventStream } from '@rollcall/protocol'
import type { NodeFrame } from '../requests/request.ts'
import { SLICE_BYTES, slicesOf } from '../requests/result-bytes.ts'

/** 401, 403 and 407 would be about the caller's login at this node, and 502 and above about the node itself. */
const passable = (code: number): number =>
  (code >= 200 && code < 300) || (code >= 400 && code < 500 && ![401, 403, 407].includes(code)) ? code : 500

export class ClientAnswer {
  readonly #reply: Call['reply']
  readonly #raw: ServerResponse
  readonly #leaving = new AbortController()
  #state: 'new' | 'streaming' | 'over' = 'new'

  constructor(reply: Call['reply']) {
    this.#reply = reply
    this.#raw = reply.raw
    // Once the answer is complete, the rest of the call no longer depends on the client.
    reply.raw.once('close', () => this.#state === 'over' || this.#leaving.abort())
  }

  /** Aborts if the client leaves early. */
  get left(): AbortSignal {
    return this.#leaving.signal
  }

  get hasBegun(): boolean {
    return this.#state !== 'new'
  }

  /** Returns a promise while the client does not read. */
  write({ head, body, outcome }: NodeFrame): Promise<void> | undefined {
    const raw = this.#raw
    if (head !== undefined && this.#state === 'new') this.#begin(head, outcome === undefined)
    if (this.#state !== 'streaming') return undefined
    if (outcome !== undefined) {
      this.#state = 'over'
      return body !== undefined && body.length > SLICE_BYTES ? this.#endInSlices(body) : void raw.end(body)
    }
    if (head !== undefined && body === undefined) return undefined
    // The watcher's empty line becomes a comment, which keeps proxies from closing the stream.
    if (raw.write(body ?? ': keep-alive\n\n') || raw.destroyed) return undefined
    return new Promise((resolve) => {
      const done = (): void => {
        raw.off('drain', done).off('close', done)
        resolve()
      }
      raw.on('drain', done).on('close', done)
    })
  }

  /** @param error the response to a request whose own will not come. */
  end(error: string | undefined): void {
    if (this.#state !== 'streaming') return
    this.#state = 'over'
    this.#raw.end(error && `event: message\ndata: ${error}\n\n`)
  }

  /** The node does not watch an answer that is written here, so a client that stops reading needs a timeout. */
  #endInSlices(body: Buffer): undefined {
    const raw = this.#raw
    raw.setTimeout(HTTP_TUNING.unreadTimeoutMs, () => raw.destroy())
    Readable.from(slicesOf(body)).pipe(raw)
  }

  #begin(head: AnswerHead, isOpen: boolean): void {
    const { 'content-type': type, ...others } = head.headers
    const isStream = isEventStream(head.headers)
    const headers = {
      ...this.#reply.getHeaders(),
      ...others,
      ...(type && { 'content-type': isStream || /^application\/json/i.test(type) ? type : 'text/plain' }),
      ...(isStream && { 'cache-control': 'no-store, no-transform', 'x-accel-buffering': 'no' }),
      ...(head.session && { 'mcp-session-id': head.session }),
    }
    for (const [name, value] of Object.entries(headers)) if (value !== undefined) this.#raw.setHeader(name, value)
    this.#reply.hijack()
    this.#state = 'streaming'
    this.#raw.statusCode = passable(head.statusCode)
    // The result often arrives together with the head, and then both leave in one packet.
    if (isOpen) process.nextTick(() => this.#raw.headersSent || this.#raw.flushHeaders())
  }
}
