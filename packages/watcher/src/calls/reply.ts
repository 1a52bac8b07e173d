/** The answer to one request at the own address of a service, on its way to the node. */
import {
  type CarriedHead,
  type CarriedOutcome,
  type CarriedPiece,
  type CarriedRequest,
  errorIn,
  isEventStream,
  isRequest,
  isStateless,
  type McpMessage,
  objectAt,
  RPC_CODE,
} from '@rollcall/protocol'
import type { Headers, Part, Receiver } from '../channels/channel.ts'
import { eventText, fieldOf } from '../channels/events.ts'
import { cleanText, type Offer, toClient } from './offered.ts'

/** Returns a promise while the caller does not read. */
export type WritePiece = (piece: CarriedPiece) => Promise<void> | undefined

const AS_JSON = { 'content-type': 'application/json' }
const AS_STREAM = { 'content-type': 'text/event-stream' }

/** Without a handshake, MCP gives some errors a status of their own. */
const STATUS_OF_ERROR: Readonly<Record<number, number>> = {
  [RPC_CODE.methodNotFound]: 404,
  [RPC_CODE.headerMismatch]: 400,
  [RPC_CODE.missingCapability]: 400,
  [RPC_CODE.unsupportedVersion]: 400,
}

const outcomeOf = (response: McpMessage): CarriedOutcome => {
  if (errorIn(response) !== undefined) return 'agent_error'
  return objectAt(response.value, 'result').isError === true ? 'tool_error' : 'ok'
}

export class Reply implements Receiver {
  /** The answer to the request, as the server wrote it. */
  response: McpMessage | undefined
  /** Returns the id of the session that this answer begins. */
  newSession: () => string | undefined = () => undefined
  readonly #request: CarriedRequest
  readonly #offer: () => Offer
  readonly #write: WritePiece
  /** Of a body that has yet to come. */
  #head: CarriedHead | undefined
  #state: 'new' | 'streaming' | 'over' = 'new'
  #isResumable = false

  constructor(request: CarriedRequest, offer: () => Offer, write: WritePiece) {
    this.#request = request
    this.#offer = offer
    this.#write = write
  }

  get hasBegun(): boolean {
    return this.#state !== 'new'
  }

  get isOver(): boolean {
    return this.#state === 'over'
  }

  /** The client has an id with which it can ask the server for the rest. */
  get isResumable(): boolean {
    return this.#isResumable
  }

  onHead(status: number, headers: Headers): void {
    if (isEventStream(headers)) this.stream(status, headers)
    else this.#head = { statusCode: status, headers }
  }

  onPart({ message: sent, rest }: Part): Promise<void> | undefined {
    if (this.isOver) return undefined
    const asked = this.#request.message
    const message = sent && toClient(sent, this.#offer())
    const isFinal = asked !== undefined && message !== undefined && message.method === undefined
    if (isFinal) this.response = sent
    if (this.#head !== undefined) {
      const { statusCode: status, headers } = this.#head
      const outcome = isFinal ? outcomeOf(message) : status < 300 ? 'ok' : 'agent_error'
      return this.#whole(status, headers, message?.text ?? cleanText(rest ?? '', this.#offer()), outcome)
    }
    if (isFinal && this.#state === 'new') {
      const status = isStateless(asked) ? STATUS_OF_ERROR[errorIn(message)?.code ?? 0] : undefined
      return this.#whole(status ?? 200, AS_JSON, message.text, outcomeOf(message))
    }
    if (message === undefined && sent !== undefined) return undefined
    this.stream()
    this.#isResumable ||= Boolean(fieldOf({ rest: rest ?? '' }, 'id'))
    if (isFinal) this.#state = 'over'
    const text = eventText({ message, ...(rest !== undefined && { rest }) })
    return this.#write({ text, outcome: isFinal ? outcomeOf(message) : undefined })
  }

  /** Begins a stream, unless the answer has begun. */
  stream(status = 200, headers: Headers = AS_STREAM): void {
    if (this.#state !== 'new') return
    this.#state = 'streaming'
    void this.#write({ head: { statusCode: status, headers, session: status < 300 ? this.newSession() : undefined } })
  }

  /** Answers in the place of the server. */
  answer(status: number, text = '', outcome: CarriedOutcome = status < 300 ? 'ok' : 'agent_error'): void {
    void this.#whole(status, text === '' ? {} : AS_JSON, text, outcome)
  }

  /** Ends an answer that has no response. */
  end(outcome: CarriedOutcome): void {
    const { message } = this.#request
    if (this.#state === 'new' && message !== undefined && !isRequest(message)) this.answer(202)
    if (this.isOver) return
    this.stream()
    this.#state = 'over'
    void this.#write({ outcome })
  }

  #whole(status: number, headers: Headers, text: string, outcome: CarriedOutcome): Promise<void> | undefined {
    this.#state = 'over'
    const session = outcome === 'ok' ? this.newSession() : undefined
    return this.#write({ head: { statusCode: status, headers, session }, text, outcome })
  }
}
