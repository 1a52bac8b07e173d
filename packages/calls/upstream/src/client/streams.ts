/** The streams of a client: what has arrived in one, and how the one for announcements is kept open. */
import { type Clock, pause } from '@rollcall/client'
import { errorIn, isEventStream, type McpMessage } from '@rollcall/protocol'
import { type Part, type Receiver, Refused } from '../channels/channel.ts'
import { fieldOf } from '../channels/events.ts'
import { LoginRefused } from '../channels/http-channel.ts'
import type { HeaderMap } from '../types.ts'

type OnMessage = (message: McpMessage) => Promise<void> | undefined

const RETRY_MS = 1_000
const FAILURES_MAX = 3

export class AnswerStream implements Receiver {
  status: number | undefined
  response: McpMessage | undefined
  /** The body, if it is no message of JSON-RPC. */
  words = ''
  /** Empty if the stream cannot be resumed. */
  lastEventId = ''
  retryMs = RETRY_MS
  readonly #onMessage: OnMessage
  readonly #onOpen: (() => void) | undefined

  constructor(onMessage: OnMessage, onOpen?: () => void) {
    this.#onMessage = onMessage
    this.#onOpen = onOpen
  }

  get resumeHeaders(): HeaderMap {
    return this.lastEventId === '' ? {} : { 'last-event-id': this.lastEventId }
  }

  onHead(status: number, headers: HeaderMap): void {
    this.status = status
    if (status < 300 && isEventStream(headers)) this.#onOpen?.()
  }

  onPart(part: Part): Promise<void> | undefined {
    const { message } = part
    this.lastEventId = fieldOf(part, 'id') ?? this.lastEventId
    this.retryMs = Number(fieldOf(part, 'retry')) || this.retryMs
    if (message?.value.jsonrpc === undefined) this.words = message?.text ?? part.rest ?? ''
    if (message === undefined) return undefined
    if (message.method === undefined && (message.value.result ?? message.value.error) !== undefined)
      this.response = message
    return this.#onMessage(message)
  }
}

/** A stream was open, and then `closed` by the server or `broken`. Or the server has `refused` to open it, or `failed` to. */
export type StreamEnd = 'closed' | 'broken' | 'refused' | 'failed'

export interface StreamListener {
  onOpen(): void
  /** Returns false if the stream is not to be opened again. */
  onEnd(end: StreamEnd): boolean
}

interface HeldStream {
  readonly open: (stream: AnswerStream) => Promise<void>
  readonly onMessage: OnMessage
  readonly listener: StreamListener | undefined
  readonly signal: AbortSignal
  readonly clock: Clock
}

/** Opens a stream again whenever it ends, as behind a proxy. Returns true if it has given up after failures that may pass. */
export const holdStream = async ({ open, onMessage, listener, signal, clock }: HeldStream): Promise<boolean> => {
  let [openings, failures] = [0, 0]
  const stream = new AnswerStream(onMessage, () => {
    openings++
    listener?.onOpen()
  })
  while (failures < FAILURES_MAX) {
    const before = openings
    const end = await open(stream).then(
      (): StreamEnd => {
        if (openings > before) return stream.response && errorIn(stream.response) ? 'refused' : 'closed'
        // 409: the server has not noticed yet that the last stream has broken.
        return (stream.status ?? 0) >= 500 || stream.status === 409 ? 'failed' : 'refused'
      },
      (error: unknown): StreamEnd => {
        if (openings > before) return 'broken'
        return error instanceof LoginRefused || error instanceof Refused ? 'refused' : 'failed'
      },
    )
    if (signal.aborted || listener?.onEnd(end) === false || end === 'refused') return false
    failures = end === 'failed' ? failures + 1 : 0
    await pause(clock, Math.max(stream.retryMs, RETRY_MS), signal)
  }
  return true
}
