/** A session at a server that speaks Streamable HTTP. */
import { setMaxListeners } from 'node:events'
import { asksForLogin, EndpointFault, endMcpSession, type Fetch } from '@rollcall/client'
import { carriedAnswerHeaders, isEventStream, itemsIn, type McpMessage, parseMcpMessage } from '@rollcall/protocol'
import type { How } from '../http/fetcher.ts'
import { type PlainRequest, type PlainResponse, wholeText } from '../http/plain-fetch.ts'
import { networkReason } from '../http/request.ts'
import { UnknownSession } from '../http/unknown-session.ts'
import { MESSAGE_BYTES_MAX } from '../message-size.ts'
import {
  type Channel,
  following,
  NotSent,
  type Outgoing,
  type Part,
  type Receiver,
  Refused,
  Unreachable,
} from './channel.ts'
import { eventsIn, messagesIn } from './events.ts'

/** Time for a server to end its stream after the response. The connection can then be used again. */
const LINGER_MS = 1_000

export type HttpAnswer = Pick<PlainResponse, 'status' | 'ok' | 'fields' | 'text' | 'discard'>

/** How a channel reaches its server. A `Fetcher` is one. */
export interface HttpEndpoint<Answer = HttpAnswer> {
  readonly url: string
  readonly messageBytesMax?: number | undefined
  readonly send: Fetch
  sendPlain(url: string, init: PlainRequest, how: How): Promise<Answer>
}

export class LoginRefused extends EndpointFault {
  readonly status: number

  constructor(status: number) {
    super(`refuses the login of its owner (HTTP ${status})`)
    this.status = status
  }
}

/** Sends one request. Rejects with `Unreachable` if no connection came about. */
export const reach = <Answer extends HttpAnswer>(
  fetcher: HttpEndpoint<Answer>,
  url: string,
  init: PlainRequest,
  how?: How,
): Promise<Answer> => {
  let isConnected = false
  return fetcher.sendPlain(url, init, { onConnect: () => (isConnected = true), ...how }).catch((error: unknown) => {
    if (error instanceof Refused) throw error
    throw isConnected || init.signal?.aborted ? error : new Unreachable(`is unreachable: ${networkReason(error)}`)
  })
}

/** Like `reach`, but also rejects with `LoginRefused`. */
export const sendOnce = async <Answer extends HttpAnswer>(
  fetcher: HttpEndpoint<Answer>,
  url: string,
  init: PlainRequest,
  how?: How,
): Promise<Answer> => {
  const response = await reach(fetcher, url, init, how)
  if (!asksForLogin(response.status)) return response
  response.discard()
  // A tool may pass on the status of an API behind it, after part of its work.
  throw new LoginRefused(response.status)
}

export class HttpChannel implements Channel {
  readonly isPipe = false
  readonly #fetcher: HttpEndpoint
  readonly #onNotice: ((message: McpMessage) => void) | undefined
  readonly #end = new AbortController()
  #session: string | undefined
  #closed: Promise<void> | undefined

  /** @param onNotice learns of each request and notification of the server. */
  constructor(fetcher: HttpEndpoint, session: string | undefined, onNotice?: (message: McpMessage) => void) {
    this.#session = session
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

  async send({ message, headers, callerHeaders, onStatus, signal }: Outgoing, receiver: Receiver): Promise<void> {
    if (this.ended.aborted) throw new NotSent(networkReason(this.ended.reason))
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
      const { messageBytesMax = MESSAGE_BYTES_MAX } = this.#fetcher
      const response = await this.#ask({ ...init, signal: ending.signal }, { callerHeaders })
      if (message?.method === 'initialize' && response.ok)
        this.#session ??= response.fields['mcp-session-id']?.toString()
      const head = carriedAnswerHeaders(response.fields)
      const hasLines = message?.method === 'subscriptions/listen' && response.ok && !isEventStream(head)
      if (!isEventStream(head) && !hasLines) {
        const text = await wholeText(response, messageBytesMax)
        // Revision 2025-03-26 lets a server answer with a batch.
        const answer =
          parseMcpMessage(text) ??
          itemsIn(text)
            .map(parseMcpMessage)
            .find((one) => one?.value.jsonrpc && !one.method)
        const isOwnResponse = message?.value.id !== undefined && answer?.value.id === message.value.id
        if (message !== undefined && this.isStateful && saysUnknownSession(response.status, text, isOwnResponse))
          throw this.#forgotten()
        onStatus?.(response.status)
        receiver.onHead?.(response.status, head)
        return receiver.onPart(answer === undefined ? { rest: text } : { message: answer })
      }
      onStatus?.(response.status)
      receiver.onHead?.(response.status, hasLines ? { ...head, 'content-type': 'text/event-stream' } : head)
      const events = hasLines ? messagesIn(response.text()) : eventsIn(response.text(), messageBytesMax)
      for (let next = await events.next(); next.done !== true; next = await events.next()) {
        if (next.value.message?.method !== undefined) this.#onNotice?.(next.value.message)
        await receiver.onPart(next.value)
        if (message !== undefined && isResponse(next.value)) return drain(events, ending)
      }
    })
  }

  async #ask(init: PlainRequest, how: How): Promise<HttpAnswer> {
    try {
      return await sendOnce(this.#fetcher, this.#fetcher.url, init, how)
    } catch (error) {
      if (!(error instanceof UnknownSession)) throw error
      if (init.body === undefined) throw new NotSent(FORGOTTEN)
      // A tool may have passed on these words of an API behind it, after part of its work. The session then still takes a ping.
      const [ping] = await Promise.allSettled([
        sendOnce(this.#fetcher, this.#fetcher.url, { ...init, body: PING }, how),
      ])
      if ('value' in ping) ping.value.discard()
      throw 'reason' in ping && ping.reason instanceof UnknownSession
        ? this.#forgotten()
        : new EndpointFault('answered 401')
    }
  }

  /** Other requests of this session may have run, so only the one that gets this error is told that it has not. */
  #forgotten(): Error {
    this.#end.abort(new EndpointFault(FORGOTTEN))
    return new NotSent(FORGOTTEN)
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
const PING = '{"jsonrpc":"2.0","id":"rollcall-ping","method":"ping"}'

const ABOUT_SESSION =
  /(?:no valid|invalid|unknown|expired) session|session (?:id )?(?:not found|(?:has )?expired)|server not initialized/i

/**
 * MCP prescribes 404 for a session that has ended, and the examples of its own library answer 400. A response to the request may have
 * such a status too, as for a customer that a tool has not found, and then must not lead to a second call.
 */
const saysUnknownSession = (status: number, body: string, isOwnResponse: boolean): boolean =>
  (status === 404 && !isOwnResponse) || ((status === 404 || status === 400) && ABOUT_SESSION.test(body))

const isResponse = ({ message }: Part): boolean => message !== undefined && message.method === undefined

const drain = (events: AsyncGenerator<Part>, ending: AbortController): void => {
  const timer = setTimeout(() => ending.abort(), LINGER_MS).unref()
  void Promise.allSettled([events.next()]).then(() => {
    clearTimeout(timer)
    return Promise.allSettled([events.return(undefined)])
  })
}
