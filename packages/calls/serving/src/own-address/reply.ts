/** The answer to one request at the own address of a service, on its way to the node. */

import { EndpointFault } from '@rollcall/client'
import {
  type AnswerHead,
  type CallOutcome,
  errorIn,
  type Frame,
  isEventStream,
  isRequest,
  isStateless,
  type McpMessage,
  objectAt,
  RPC_CODE,
} from '@rollcall/protocol'
import type { HeaderMap, Part, Receiver } from '@rollcall/upstream'
import { eventPieces, fieldOf } from '@rollcall/upstream'
import { TASK_NOTICE } from '../agents/agent-channel.ts'
import type { Incoming } from '../exchange.ts'
import { type Offer, toClient } from '../offer/offered.ts'
import { cleanText } from '../owners-secrets.ts'

const AS_JSON = { 'content-type': 'application/json' }
const AS_STREAM = { 'content-type': 'text/event-stream' }

/** Without a handshake, MCP gives some errors a status of their own. */
const STATUS_OF_ERROR: Readonly<Record<number, number>> = {
  [RPC_CODE.methodNotFound]: 404,
  [RPC_CODE.headerMismatch]: 400,
  [RPC_CODE.missingCapability]: 400,
  [RPC_CODE.unsupportedVersion]: 400,
}

const outcomeOf = (response: McpMessage): CallOutcome => {
  if (errorIn(response) !== undefined) return 'agent_error'
  return objectAt(response.value, 'result').isError === true ? 'tool_error' : 'ok'
}

export class Reply implements Receiver {
  /** The answer to the request, as the server wrote it. Nobody needs that to a call, which could keep megabytes alive. */
  response: McpMessage | undefined
  /** Of the error with which the server has answered. */
  errorCode: number | undefined
  /** Returns the id of the session that this answer begins. */
  newSession: () => string | undefined = () => undefined
  /** Gives a response the form of the client's revision. It comes after the rules, which know the server's own definitions. */
  adapted: (response: McpMessage) => McpMessage = (response) => response
  /** Returns the task that goes on after this response. */
  openTask: (response: McpMessage) => Frame['open'] = () => undefined
  readonly #asked: McpMessage | undefined
  readonly #offer: () => Offer
  readonly #write: Incoming['write']
  /** Of a body that has yet to come. */
  #head: AnswerHead | undefined
  #state: 'new' | 'streaming' | 'over' = 'new'
  #isResumable = false

  constructor(asked: McpMessage | undefined, offer: () => Offer, write: Incoming['write']) {
    this.#asked = asked
    this.#offer = offer
    this.#write = write
  }

  get isOver(): boolean {
    return this.#state === 'over'
  }

  /** The client has an id with which it can ask the server for the rest. */
  get isResumable(): boolean {
    return this.#isResumable
  }

  onHead(status: number, headers: HeaderMap): void {
    if (isEventStream(headers)) this.stream(status, headers)
    else this.#head = { statusCode: status, headers }
  }

  onPart({ message: sent, rest }: Part): Promise<void> | undefined {
    if (this.isOver) return undefined
    if (sent?.method === TASK_NOTICE) return this.#write({ task: String(sent.params.task) })
    const asked = this.#asked
    const offered = sent && toClient(sent, asked, this.#offer(), this.newSession() !== undefined)
    const message = offered && offered.method === undefined ? this.adapted(offered) : offered
    const isFinal = asked !== undefined && message !== undefined && message.method === undefined
    if (isFinal && asked.method !== 'tools/call') this.response = sent
    if (isFinal) this.errorCode = errorIn(message)?.code
    const open = isFinal ? this.openTask(message) : undefined
    if (this.#head !== undefined && this.#state === 'streaming') {
      // The server was slow, so its JSON becomes the last event of our stream. There, only a response to the request ends the wait.
      if (!isFinal || message.value.id !== asked.value.id) throw new EndpointFault(`answered ${this.#head.statusCode}`)
    } else if (this.#head !== undefined) {
      const { statusCode: status, headers } = this.#head
      const outcome = isFinal ? outcomeOf(message) : status < 300 ? 'ok' : 'agent_error'
      return this.#whole(status, headers, message?.text ?? cleanText(rest ?? '', this.#offer()), outcome, open)
    }
    if (isFinal && this.#state === 'new') {
      const status = isStateless(asked) ? STATUS_OF_ERROR[errorIn(message)?.code ?? 0] : undefined
      return this.#whole(status ?? 200, AS_JSON, message.text, outcomeOf(message), open)
    }
    if (message === undefined && sent !== undefined) return undefined
    this.stream()
    this.#isResumable ||= Boolean(fieldOf({ rest: rest ?? '' }, 'id'))
    if (isFinal) this.#state = 'over'
    const body = eventPieces({ message, ...(rest !== undefined && { rest }) })
    return this.#write({ body, outcome: isFinal ? outcomeOf(message) : undefined, open })
  }

  /** Begins a stream, unless the answer has begun. */
  stream(status = 200, headers: HeaderMap = AS_STREAM): void {
    if (this.#state !== 'new') return
    this.#state = 'streaming'
    void this.#write({ head: { statusCode: status, headers, session: status < 300 ? this.newSession() : undefined } })
  }

  /** Answers in the place of the server. */
  answer(status: number, text = '', outcome: CallOutcome = status < 300 ? 'ok' : 'agent_error'): 'answered' {
    void this.#whole(status, text === '' ? {} : AS_JSON, text, outcome)
    return 'answered'
  }

  /** Ends an answer that has no response. */
  end(outcome: CallOutcome): 'answered' {
    if (this.#state === 'new' && this.#asked !== undefined && !isRequest(this.#asked)) return this.answer(202)
    this.stream()
    if (!this.isOver) void this.#write({ outcome })
    this.#state = 'over'
    return 'answered'
  }

  #whole(
    status: number,
    headers: HeaderMap,
    text: string,
    outcome: CallOutcome,
    open?: Frame['open'],
  ): Promise<void> | undefined {
    this.#state = 'over'
    const session = outcome === 'ok' ? this.newSession() : undefined
    return this.#write({ head: { statusCode: status, headers, session }, body: text, outcome, open })
  }
}
