/** A session at a server that speaks Streamable HTTP. */
import { setMaxListeners } from 'node:events'
import { asksForLogin, EndpointFault, endMcpSession } from '@rollcall/client'
import { carriedAnswerHeaders, isEventStream, type McpMessage, parseMcpMessage } from '@rollcall/protocol'
import { failureOf } from '../http/request.ts'
import type { Fetcher } from '../probes/fetcher.ts'
import type { PlainRequest, PlainResponse } from '../probes/plain-fetch.ts'
import {
  type Channel,
  following,
  type Headers,
  MESSAGE_BYTES_MAX,
  NotSent,
  type Outgoing,
  type Part,
  type Receiver,
  Refused,
  tooMuch,
  Unreachable,
} from './channel.ts'
import { eventsIn, messagesIn } from './events.ts'

/** Time for a server to end its stream after the response. The connection can then be used again. */
const LINGER_MS = 1_000

/** Sends one request. Rejects with `Unreachable` if no connection came about. */
export const request = async (
  fetcher: Fetcher,
  url: string,
  init: PlainRequest,
  callerHeaders?: Headers,
): Promise<PlainResponse> => {
  let isConnected = false
  const response = await fetcher
    .sendPlain(url, init, { onConnect: () => (isConnected = true), callerHeaders })
    .catch((error: unknown) => {
      if (error instanceof Refused) throw error
      throw isConnected || init.signal?.aborted ? error : new Unreachable(`is unreachable: ${failureOf(error)}`)
    })
  if (!asksForLogin(response.status)) return response
  response.discard()
  // A tool may pass on the status of an API behind it, after part of its work.
  throw new EndpointFault(`refuses the login of its owner (HTTP ${response.status})`)
}

export class HttpChannel implements Channel {
  readonly isPipe = false
  readonly #fetcher: Fetcher
  readonly #onNotice: ((method: string) => void) | undefined
  readonly #end = new AbortController()
  #session: string | undefined
  #closed: Promise<void> | undefined

  /** @param onNotice learns of each request and notification of the server. */
  constructor(fetcher: Fetcher, onNotice?: (method: string) => void) {
    this.#fetcher = fetcher
    this.#onNotice = onNotice
    setMaxListeners(0, this.ended)
  }

  get ended(): AbortSignal {
    return this.#end.signal
  }

  get isStateful(): boolean {
    return this.#session !== undefined
  }

  async send({ message, headers, callerHeaders, signal }: Outgoing, receiver: Receiver): Promise<void> {
    if (this.ended.aborted) throw new NotSent(failureOf(this.ended.reason))
    const init = {
      method: message === undefined ? 'GET' : 'POST',
      headers: {
        ...headers,
        ...(message !== undefined && { 'content-type': 'application/json' }),
        ...(this.#session !== undefined && { 'mcp-session-id': this.#session }),
      },
      body: message?.text,
    }
    await following([signal, this.ended], async (ending) => {
      const response = await request(
        this.#fetcher,
        this.#fetcher.url,
        { ...init, signal: ending.signal },
        callerHeaders,
      )
      if (message?.method === 'initialize' && response.ok)
        this.#session ??= response.fields['mcp-session-id']?.toString()
      const head = carriedAnswerHeaders(response.fields)
      const hasLines = message?.method === 'subscriptions/listen' && response.ok && !isEventStream(head)
      if (!isEventStream(head) && !hasLines) {
        const text = await wholeText(response)
        if (message !== undefined && this.isStateful && saysUnknownSession(response.status, text, message)) {
          // Other requests of this session may have run, so only this one is told that it has not.
          this.#end.abort(new EndpointFault(FORGOTTEN))
          throw new NotSent(FORGOTTEN)
        }
        receiver.onHead?.(response.status, head)
        const answer = parseMcpMessage(text)
        return receiver.onPart(answer === undefined ? { rest: text } : { message: answer })
      }
      receiver.onHead?.(response.status, hasLines ? { ...head, 'content-type': 'text/event-stream' } : head)
      const events = (hasLines ? messagesIn : eventsIn)(response.text())
      for (let next = await events.next(); next.done !== true; next = await events.next()) {
        if (next.value.message?.method !== undefined) this.#onNotice?.(next.value.message.method)
        await receiver.onPart(next.value)
        if (message !== undefined && isResponse(next.value)) return drain(events, ending)
      }
    })
  }

  close(): Promise<void> {
    this.#end.abort(new EndpointFault('was disconnected by its watcher'))
    const fetcher = this.#fetcher
    this.#closed ??=
      this.#session === undefined ? Promise.resolve() : endMcpSession(fetcher.url, fetcher.send, this.#session)
    return this.#closed
  }
}

const FORGOTTEN = 'has forgotten the session'

const ABOUT_SESSION =
  /(?:no valid|invalid|unknown|expired) session|session (?:id )?(?:not found|(?:has )?expired)|server not initialized/i

/**
 * MCP prescribes 404 for a session that has ended, and the examples of its own library answer 400. A response to the request may have
 * such a status too, as for a customer that a tool has not found, and then must not lead to a second call.
 */
const saysUnknownSession = (status: number, body: string, request: McpMessage): boolean => {
  if (status !== 404 && status !== 400) return false
  const isOwnResponse = request.value.id !== undefined && parseMcpMessage(body)?.value.id === request.value.id
  return (status === 404 && !isOwnResponse) || ABOUT_SESSION.test(body)
}

const isResponse = ({ message }: Part): boolean => message !== undefined && message.method === undefined

const wholeText = async (response: PlainResponse): Promise<string> => {
  let text = ''
  for await (const piece of response.text()) {
    text += piece
    if (text.length > MESSAGE_BYTES_MAX) throw tooMuch()
  }
  return text
}

const drain = (events: AsyncGenerator<Part>, ending: AbortController): void => {
  const timer = setTimeout(() => ending.abort(), LINGER_MS).unref()
  void Promise.allSettled([events.next()]).then(() => {
    clearTimeout(timer)
    return Promise.allSettled([events.return(undefined)])
  })
}
