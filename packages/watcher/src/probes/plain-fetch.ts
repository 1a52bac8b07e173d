/**
 * A `fetch` that sends what it is given. That of the platform drops the header `Host`, adds those of a browser, refuses
 * ports such as 6000 and 10080, and fails on 16 KiB of response headers.
 */
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import { pipeline, type Readable, type Transform } from 'node:stream'
import { createBrotliDecompress, createUnzip } from 'node:zlib'
import { CLIENT_VERSION, EndpointFault } from '@rollcall/client'

const HEADER_BYTES_MAX = 256 * 1024
/** Long enough for the requests of one reading, and shorter than servers keep an idle connection. */
const POOL = { keepAlive: true, timeout: 1_000 }
const SCHEMES = new Map([
  ['http:', { request: httpRequest, agent: new HttpAgent(POOL) }],
  ['https:', { request: httpsRequest, agent: new HttpsAgent(POOL) }],
])
const DECODERS = new Map<string | undefined, () => Transform>([
  ['gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
])
const WITHOUT_BODY: readonly number[] = [204, 205, 304]
const DEFAULTS = { accept: '*/*', 'user-agent': `rollcall/${CLIENT_VERSION}` }

/** Follows no redirect and uses no proxy. A body must be a text. */
export const plainFetch = (url: URL, init: RequestInit & { readonly headers: Headers }): Promise<Response> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', signal, body } = init
    const scheme = SCHEMES.get(url.protocol)
    if (scheme === undefined) throw new EndpointFault('redirects to something that is no http or https URL')
    signal?.throwIfAborted()
    const headers = { ...DEFAULTS, ...Object.fromEntries(init.headers) }
    const request = scheme.request(url, { method, headers, agent: scheme.agent, maxHeaderSize: HEADER_BYTES_MAX })
    let answer: IncomingMessage | undefined
    const abort = (): void => void (answer ?? request).destroy(signal?.reason)
    signal?.addEventListener('abort', abort)
    request.once('close', () => {
      signal?.removeEventListener('abort', abort)
      reject(new Error('the connection was closed'))
    })
    request.on('error', reject).once('response', (message) => {
      answer = message
      try {
        resolve(responseOf(message))
      } catch (error) {
        request.destroy()
        reject(error)
      }
    })
    request.end(typeof body === 'string' ? body : undefined)
  })

const responseOf = (message: IncomingMessage): Response => {
  const { statusCode: status = 0, headersDistinct } = message
  if (status < 200 || status > 599) throw new EndpointFault(`answered ${status}`)
  // Cookies cannot be joined, because their dates have commas.
  const headers = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
    (name === 'set-cookie' ? values : [String(values)]).map((value): [string, string] => [name, value]),
  )
  if (WITHOUT_BODY.includes(status)) {
    message.resume()
    return new Response(null, { status, headers })
  }
  const decoder = DECODERS.get(message.headers['content-encoding']?.toLowerCase())
  // The reader of the body gets the error.
  const decoded = decoder === undefined ? message : pipeline(message, decoder(), () => undefined)
  return new Response(webStreamOf(decoded), { status, headers })
}

/** `Readable.toWeb` of Node 20 throws an uncaught error if data follows a cancellation. */
export const webStreamOf = (body: Readable): ReadableStream<Uint8Array> => {
  const chunks = body[Symbol.asyncIterator]()
  return new ReadableStream({
    pull: async (stream) => {
      const { done, value } = await chunks.next()
      if (done) stream.close()
      else stream.enqueue(value)
    },
    // undici reports the end of an unread body as an error.
    cancel: () => void body.on('error', () => undefined).destroy(),
  })
}
