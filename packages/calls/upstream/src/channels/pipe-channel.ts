/** A session in which all messages share one connection, as over stdio. It sorts them by the request that they belong to. */
import { setMaxListeners } from 'node:events'
import { EndpointFault, reasonOf } from '@rollcall/client'
import { isRequest, type Json, MCP_META, type McpMessage, methodHas, objectAt, textAt } from '@rollcall/protocol'
import { tooMuch } from '../message-size.ts'
import type { HeaderMap } from '../types.ts'
import {
  acceptsStream,
  type Channel,
  following,
  NotSent,
  type Outgoing,
  type Receiver,
  untilAborted,
} from './channel.ts'
import { isTooLong } from './short-lines.ts'

export interface Pipe {
  /** Rejects with `NotSent` if the server has provably not got the line. */
  write(line: string, callerHeaders?: HeaderMap): Promise<void>
  /** Never rejects. */
  close(): Promise<void>
}

export interface PipeListener {
  onMessage(message: McpMessage): void
  onEnd(cause: Error): void
}

interface Waiting {
  /** Undefined for the one that listens. */
  readonly request: McpMessage | undefined
  readonly receiver: Receiver
  readonly takesStream: boolean
  readonly finish: (failure?: Error) => void
}

/** Of the messages that wait for the client's next request. */
const QUEUED_CHARS_MAX = 1024 * 1024

export class PipeChannel implements Channel {
  readonly isPipe = true
  readonly isStateful = true
  readonly #pipe: Pipe
  readonly #end = new AbortController()
  readonly #waiting = new Set<Waiting>()
  #queue: McpMessage[] = []
  #queuedChars = 0
  #closed: Promise<void> | undefined

  constructor(open: (listener: PipeListener) => Pipe) {
    setMaxListeners(0, this.ended)
    this.#pipe = open({ onMessage: (message) => this.#route(message), onEnd: (cause) => this.#end.abort(cause) })
  }

  get ended(): AbortSignal {
    return this.#end.signal
  }

  async send({ message, headers, callerHeaders, signal }: Outgoing, receiver: Receiver): Promise<void> {
    if (this.ended.aborted) throw new NotSent(reasonOf(this.ended.reason))
    signal.throwIfAborted()
    if (message !== undefined && !isRequest(message))
      return following([signal], (ending) => untilAborted(ending.signal, this.#pipe.write(message.text)))
    // A client that listens again has lost its earlier stream, although that may not have closed yet.
    if (message === undefined) this.#find((request) => request === undefined)?.finish()
    const takesStream = acceptsStream(headers)
    let finish: Waiting['finish'] = () => undefined
    const waiting: Waiting = { request: message, receiver, takesStream, finish: (failure) => finish(failure) }
    const answered = new Promise<void>((resolve, reject) => {
      finish = (failure) => {
        if (failure !== undefined) return reject(failure)
        this.#waiting.delete(waiting)
        resolve()
      }
      this.#waiting.add(waiting)
      if (takesStream) this.#flush()
      if (message !== undefined) this.#pipe.write(message.text, callerHeaders).catch(reject)
    })
    try {
      await following([signal, this.ended], (ending) => untilAborted(ending.signal, answered))
    } catch (error) {
      // A server may answer and exit at once.
      if (this.#waiting.delete(waiting)) throw error
    }
  }

  close(): Promise<void> {
    this.#closed ??= this.#pipe.close()
    this.#end.abort(new EndpointFault('was stopped by its watcher'))
    return this.#closed
  }

  #find(fits: (request: McpMessage | undefined) => boolean): Waiting | undefined {
    for (const waiting of this.#waiting) if (fits(waiting.request)) return waiting
    return undefined
  }

  #route(message: McpMessage): void {
    const waiting = message.method === undefined ? this.#askerOf(message) : this.#listenerFor(message)
    if (isTooLong(message)) return waiting?.finish(tooMuch())
    if (waiting !== undefined) void waiting.receiver.onPart({ message })
    if (message.method === undefined) waiting?.finish()
    else if (waiting === undefined && subjectOf(message) === undefined) this.#enqueue(message)
  }

  #askerOf(response: McpMessage): Waiting | undefined {
    const { id } = response.value
    const isEqual = (request: McpMessage | undefined): boolean => request !== undefined && request.value.id === id
    // Some servers return a number as a text, which the official client takes.
    if (typeof id === 'string') return this.#find(isEqual) ?? this.#find((request) => request?.value.id === Number(id))
    if (typeof id !== 'number' || Number.isSafeInteger(id)) return this.#find(isEqual)
    const digits = textAt(response.text, 'id')
    return (
      this.#find((request) => request !== undefined && textAt(request.text, 'id') === digits) ?? this.#find(isEqual)
    )
  }

  /** Prefers an open request, so that the client gets a message before the response that the server wrote after it. */
  #listenerFor(message: McpMessage): Waiting | undefined {
    const streams = [...this.#waiting].filter(({ takesStream }) => takesStream)
    const subject = subjectOf(message)
    if (subject !== undefined) return streams.find(({ request }) => request !== undefined && subject(request))
    return (
      streams.findLast(({ request }) => request !== undefined && !methodHas(request.method, 'listens')) ??
      streams.find(({ request }) => request === undefined)
    )
  }

  #enqueue(message: McpMessage): void {
    if (this.#queuedChars + message.text.length > QUEUED_CHARS_MAX) return
    this.#queuedChars += message.text.length
    this.#queue.push(message)
  }

  #flush(): void {
    const queue = this.#queue
    this.#queue = []
    this.#queuedChars = 0
    for (const message of queue) this.#route(message)
  }
}

/** Returns a test for the request that a notification names, if it names one. */
const subjectOf = ({ method, params }: McpMessage): ((request: McpMessage) => boolean) | undefined => {
  const subscription: Json | undefined = objectAt(params, '_meta')[`${MCP_META}subscriptionId`]
  if (subscription !== undefined) return ({ value }) => value.id === subscription
  if (method !== 'notifications/progress') return undefined
  return (request) => objectAt(request.params, '_meta').progressToken === params.progressToken
}
