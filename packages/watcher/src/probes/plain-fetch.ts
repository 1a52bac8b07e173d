/**
 * A `fetch` that sends what it is given. That of the platform drops the header `Host`, adds those of a browser, refuses
 * ports such as 6000 and 10080, and fails on 16 KiB of response headers.
 */
import type { IncomingMessage } from 'node:http'
import { pipeline, type Readable, type Transform } from 'node:stream'
import { createBrotliDecompress, createUnzip } from 'node:zlib'
import { CLIENT_VERSION, EndpointFault } from '@rollcall/client'
import { sendRequest } from '../http/request.ts'
import type { Route } from '../http/route.ts'

const DECODERS = new Map<string | undefined, () => Transform>([
  ['gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
])
const WITHOUT_BODY: readonly number[] = [204, 205, 304]
const DEFAULTS = { accept: '*/*', 'user-agent': `rollcall/${CLIENT_VERSION}` }

/** Follows no redirect. A body must be a text. */
export const plainFetch = async (
  url: URL,
  init: RequestInit & { readonly headers: Headers },
  route: Route,
  onConnect?: () => void,
): Promise<Response> => {
  if (!/^https?:$/.test(url.protocol)) throw new EndpointFault('redirects to something that is no http or https URL')
  const message = await sendRequest(url, {
    route,
    onConnect,
    method: init.method ?? 'GET',
    headers: { ...DEFAULTS, ...Object.fromEntries(init.headers) },
    body: typeof init.body === 'string' ? init.body : undefined,
    signal: init.signal ?? undefined,
  })
  try {
    return responseOf(message)
  } catch (error) {
    message.destroy()
    throw error
  }
}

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
