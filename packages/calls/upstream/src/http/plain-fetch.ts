/**
 * A `fetch` that sends what it is given. That of the platform drops the header `Host`, adds those of a browser, refuses
 * ports such as 6000 and 10080, and fails on 16 KiB of response headers.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { pipeline, Readable, type Transform } from 'node:stream'
import { createBrotliDecompress, createUnzip } from 'node:zlib'
import { CLIENT_VERSION, EndpointFault } from '@rollcall/client'
import { ArrivingResult } from '../held-results.ts'
import { tooMuch } from '../message-size.ts'
import { type HttpRequest, sendRequest } from './request.ts'
import type { Route } from './route.ts'

const DECODERS = new Map<string | undefined, () => Transform>([
  ['gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
])
const WITHOUT_BODY: readonly number[] = [204, 205, 304]
const WORDS_CHARS_MAX = 500
const USER_AGENT = `rollcall/${CLIENT_VERSION}`

/** An answer as Node gives it. Calls read this one, because a `Response` would take a fifth of the watcher's time. */
export class PlainResponse {
  readonly status: number
  readonly ok: boolean
  readonly #message: IncomingMessage
  readonly #body: Readable

  constructor(message: IncomingMessage) {
    this.status = message.statusCode ?? 0
    this.ok = this.status < 300
    this.#message = message
    const encoding = WITHOUT_BODY.includes(this.status) ? undefined : this.fields['content-encoding']
    const decoder = DECODERS.get(encoding?.toLowerCase())?.()
    // The reader of the body gets any error. zlib reports a truncated body after `pipeline` has stopped listening.
    decoder?.on('error', () => undefined)
    this.#body = decoder === undefined ? message : pipeline(message, decoder, () => undefined)
  }

  /** The headers, by their names in lowercase. */
  get fields(): IncomingHttpHeaders {
    return this.#message.headers
  }

  /** The same, as `fetch` gives them. */
  get headers(): Headers {
    // Cookies cannot be joined, because their dates have commas.
    return new Headers(
      Object.entries(this.#message.headersDistinct).flatMap(([name, values = []]) =>
        (name === 'set-cookie' ? values : [String(values)]).map((value): [string, string] => [name, value]),
      ),
    )
  }

  /** Yields the body without a byte order mark. */
  async *text(): AsyncGenerator<string> {
    let isFirst = true
    try {
      for await (const piece of this.#pieces()) {
        yield isFirst ? piece.replace(/^\uFEFF/, '') : piece
        isFirst = false
      }
    } catch (error) {
      // The iterator of a broken stream drops what has arrived, which can be the server's reason.
      if (this.#body.readableLength > 0) yield String(this.#body.read(this.#body.readableLength))
      throw error
    }
  }

  /** A short body arrives together with its head, and setting up the iterator of a stream would cost more than reading it. */
  #pieces(): AsyncIterable<string> | readonly string[] {
    const body = this.#body
    if (body !== this.#message || !this.#message.complete || body.destroyed)
      return this.#paced(body.setEncoding('utf8'))
    // Without a size, `read` returns only the first chunk.
    const bytes: Buffer | null = body.read(body.readableLength)
    body.resume()
    return bytes === null ? [] : [bytes.toString()]
  }

  async *#paced<Piece extends string | Buffer>(pieces: AsyncIterable<Piece>): AsyncGenerator<Piece> {
    const result = new ArrivingResult()
    const hasEvents = /^text\/event-stream/i.test(this.fields['content-type'] ?? '')
    // A call that times out must not wait for room.
    this.#body.once('close', () => result.end())
    try {
      for await (const piece of pieces) {
        if (hasEvents && piece.includes('\n')) result.end()
        else if (!this.#body.destroyed) await result.add(piece.length)
        yield piece
      }
    } finally {
      result.end()
    }
  }

  /** A connection whose answer has arrived whole can be used again. */
  discard(): void {
    if (this.#message.complete && this.#body === this.#message) this.#body.resume()
    else this.#body.destroy()
  }

  #pacedStream(): Readable {
    const body = this.#body.on('error', () => undefined)
    if (this.#message.complete && body === this.#message) return body
    // A generator cannot be ended while it waits for the next piece, so a reader that cancels must reach the body itself.
    const pieces = this.#paced<Buffer>(body)
    return new Readable({
      read() {
        pieces.next().then(
          ({ done, value }) => this.push(done ? null : value),
          (error: Error) => this.destroy(error),
        )
      },
      destroy(error, done) {
        body.destroy()
        done(error)
      },
    })
  }

  toResponse(): Response {
    try {
      const { status, headers } = this
      if (!WITHOUT_BODY.includes(status)) return new Response(webStreamOf(this.#pacedStream()), { status, headers })
      this.#message.resume()
      return new Response(null, { status, headers })
    } catch (error) {
      this.discard()
      throw error
    }
  }
}

/** @throws TooMuch */
export const wholeText = async (response: Pick<PlainResponse, 'text'>, max: number): Promise<string> => {
  let text = ''
  for await (const piece of response.text()) {
    text += piece
    if (text.length > max) throw tooMuch(max)
  }
  return text
}

/** Adds a body such as "try again later". It is quoted whole or not at all, because half of a secret could no longer be hidden. */
export const statusInWords = (status: number, body: string): string => {
  const words = body.trim()
  return words === '' || words.startsWith('<') || words.length > WORDS_CHARS_MAX ? `${status}` : `${status}: ${words}`
}

/** @throws TooMuch */
export const wholeBytes = async ({ body }: Response, max: number): Promise<Uint8Array> => {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body ?? []) {
    bytes += chunk.length
    if (bytes > max) throw tooMuch(max)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

export type PlainRequest = Pick<HttpRequest, 'method' | 'headers' | 'body' | 'signal'>

/** A body must be a text. */
export const plainRequestOf = ({ method = 'GET', headers, body, signal }: RequestInit): PlainRequest => ({
  method,
  headers: Object.fromEntries(new Headers(headers)),
  body: typeof body === 'string' ? body : undefined,
  signal: signal ?? undefined,
})

/** Follows no redirect. */
export const plainFetch = async (
  url: URL,
  { method = 'GET', headers, body, signal }: PlainRequest,
  route: Route,
  onConnect?: () => void,
): Promise<PlainResponse> => {
  if (!/^https?:$/.test(url.protocol))
    throw new EndpointFault('redirects to something that is not an http or https URL')
  const sent = { accept: '*/*', 'user-agent': USER_AGENT, ...headers }
  const response = new PlainResponse(await sendRequest(url, { route, onConnect, method, headers: sent, body, signal }))
  if (response.status >= 200 && response.status <= 599) return response
  response.discard()
  throw new EndpointFault(`answered ${response.status}`)
}

export const webStreamOf = (body: Readable): ReadableStream<Uint8Array> =>
  // undici reports the end of an unread body as an error.
  Readable.toWeb(body.on('error', () => undefined)) as ReadableStream<Uint8Array>
