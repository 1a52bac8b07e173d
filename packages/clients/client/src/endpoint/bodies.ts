/** Reads what an endpoint sends, up to a limit. */
import { type JsonObject, LIMITS, parseJsonObject } from '@rollcall/protocol'
import { createParser, type EventSourceMessage } from 'eventsource-parser'
import { chunksOf } from '../http/exchange.ts'

/** A server that answers, but not in a usable way. The message continues a sentence that starts with its URL. */
export class EndpointFault extends Error {}

export const BYTES_MAX = 2 * LIMITS.contentBytesMax

export const mediaTypeOf = ({ headers }: Response): string =>
  headers.get('content-type')?.split(';')[0]?.trim().toLowerCase() ?? ''

export const isEventStream = (response: Response): boolean => mediaTypeOf(response) === 'text/event-stream'

async function* piecesOf({ body }: Pick<Response, 'body'>): AsyncGenerator<string> {
  if (body === null) return
  const decoder = new TextDecoder()
  let bytes = 0
  for await (const chunk of chunksOf(body)) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new EndpointFault(`sent more than ${BYTES_MAX / 2 ** 20} MiB`)
    yield decoder.decode(chunk, { stream: true })
  }
}

async function* eventsOf(response: Pick<Response, 'body'>): AsyncGenerator<EventSourceMessage> {
  const events: EventSourceMessage[] = []
  const parser = createParser({ onEvent: (event) => events.push(event) })
  for await (const piece of piecesOf(response)) {
    parser.feed(piece)
    yield* events.splice(0)
  }
}

/** Reads a body. @throws EndpointFault if it is far larger than any card or greeting. */
export const boundedText = async (response: Response): Promise<string> => {
  let text = ''
  for await (const piece of piecesOf(response)) text += piece
  return text
}

/** Returns the JSON object of a body, or the first JSON-RPC answer in a stream of events. */
export const answerIn = async (response: Response): Promise<JsonObject | undefined> => {
  if (mediaTypeOf(response).includes('json')) return parseJsonObject(await boundedText(response))
  if (!isEventStream(response)) return undefined
  for await (const { event, data } of eventsOf(response)) {
    // The SSE transport answers in another stream, whatever the method of the request.
    if (event === 'endpoint') return undefined
    const message = parseJsonObject(data)
    if ((message?.result ?? message?.error) !== undefined) return message
  }
  return undefined
}

/** Returns the whole response again if it is the stream of MCP's SSE transport, whose first event is `endpoint`. */
export const sseTransportOf = async (response: Response): Promise<Response | undefined> => {
  if (!isEventStream(response) || response.body === null) return undefined
  const [whole, start] = response.body.tee()
  const events = eventsOf({ body: start })
  let isTransport = false
  try {
    isTransport = (await events.next()).value?.event === 'endpoint'
    return isTransport ? new Response(whole, response) : undefined
  } finally {
    // Canceling one branch settles only when the other has ended too.
    void Promise.allSettled([events.return(undefined), isTransport || whole.cancel()])
  }
}
