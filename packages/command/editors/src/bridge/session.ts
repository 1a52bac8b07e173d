/** One session of the bridge at an MCP address: its headers, its requests, and the stream on which the server speaks by itself. */
import { randomUUID } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import {
  type Attempt,
  errorIn,
  isStateless,
  type McpMessage,
  mayHaveRun,
  methodHas,
  notRun,
  objectAt,
  ok,
  WINDOW_HEADER,
} from '@rollcall/protocol'
import { fieldOf, following, type HeaderMap, type Part } from '@rollcall/upstream/http'
import type { Nodes, Outgoing } from './nodes.ts'

/** Writes a message to the editor. The promise waits for one that reads slowly. */
export type ToEditor = (text: string) => Promise<void>

const RETRY_MS = { first: 100, max: 30_000 }
/** Of tries in a row to get the rest of an answer that bring nothing new. */
const RESUMES_MAX = 5
const GOODBYE_MS = 1_000
const NO_RESULT = mayHaveRun('call_interrupted', 'the answer has ended without a result, so the call may have run')

export class Session {
  /** Why the server no longer has it. */
  loss: string | undefined
  readonly #nodes: Nodes
  readonly #toEditor: ToEditor
  readonly #end = new AbortController()
  readonly #isOwnAddress: boolean
  /** Gives this process its own sessions at all services, also without a handshake. */
  readonly #window = randomUUID()
  /** A watcher may keep a process for it, although no id says so. */
  #hasAskedWithoutHandshake = false
  #id: string | undefined
  #version: string | undefined

  constructor(nodes: Nodes, toEditor: ToEditor, isOwnAddress: boolean) {
    this.#nodes = nodes
    this.#toEditor = toEditor
    this.#isOwnAddress = isOwnAddress
  }

  /** Returns the response. What the server sends before that goes to the editor. */
  async ask(
    request: McpMessage,
    headers: HeaderMap,
    signal: AbortSignal,
    toEditor: ToEditor = this.#toEditor,
  ): Promise<Attempt<McpMessage>> {
    const answer = new Answer(toEditor)
    this.#hasAskedWithoutHandshake ||= isStateless(request)
    // Any other request may change something, so it is sent at most once.
    const isRepeatable = methodHas(request.method, 'harmless')
    const sent = await this.#send({ verb: 'POST', message: request, headers, isRepeatable, signal }, answer)
    if (isLoss(sent, answer)) return notRun('session_ended', this.loss ?? '')
    const response = answer.response ?? (await this.#resume(answer, signal))
    if (response === undefined) return sent.ok ? NO_RESULT : sent
    const { protocolVersion } = objectAt(response.value, 'result')
    if (request.method === 'initialize' && typeof protocolVersion === 'string') this.#version = protocolVersion
    return ok(response)
  }

  /** Sends a notification, or the editor's response to a request of the server. */
  tell(message: McpMessage, signal: AbortSignal): Promise<Attempt<number>> {
    return this.#send({ verb: 'POST', message, headers: {}, isRepeatable: true, signal }, new Answer(this.#toEditor))
  }

  /** Keeps a stream open until the session ends, or its server says that it has none. */
  async listen(): Promise<void> {
    const [answer, { signal }] = [new Answer(this.#toEditor), this.#end]
    await repeatedly(signal, async () => {
      const headers = answer.lastId === undefined ? {} : { 'last-event-id': answer.lastId }
      // This loop repeats it, so that the next node gets the id of the latest event.
      const sent = await this.#send({ verb: 'GET', headers, isRepeatable: false, signal }, answer)
      return sent.ok ? ![400, 404, 405].includes(sent.value) : sent.code !== 'method_not_allowed'
    })
  }

  /** At `/mcp`, the node keeps nothing that a client could end. */
  async close(): Promise<void> {
    this.#end.abort()
    const hasBegun = this.#id !== undefined || this.#hasAskedWithoutHandshake
    if (!this.#isOwnAddress || !hasBegun || this.loss !== undefined) return
    const signal = AbortSignal.timeout(GOODBYE_MS)
    await this.#send({ verb: 'DELETE', headers: {}, isRepeatable: true, signal }, new Answer(this.#toEditor))
  }

  /** A server that numbers its events may close a stream early. The rest then comes on another one, also through another node. */
  async #resume(answer: Answer, signal: AbortSignal): Promise<McpMessage | undefined> {
    for (let left = RESUMES_MAX; answer.lastId !== undefined && left > 0; left--) {
      const { lastId, retryMs = RETRY_MS.first } = answer
      if (!(await paused(retryMs, signal))) return undefined
      await following([signal], (ending) => {
        // Its stream may stay open after the response.
        answer.onResponse = () => ending.abort()
        const headers = { 'last-event-id': lastId }
        return this.#send({ verb: 'GET', headers, isRepeatable: true, signal: ending.signal }, answer)
      })
      // Without an id, it is the refusal of this stream, and says nothing about the request.
      if (answer.response !== undefined) return answer.response.value.id === null ? undefined : answer.response
      if (answer.lastId !== lastId) left = RESUMES_MAX + 1
    }
    return undefined
  }

  async #send(outgoing: Omit<Outgoing, 'onPart'>, answer: Answer): Promise<Attempt<number>> {
    // At `/mcp`, a client may choose its id. That in the answer to `initialize` also says with which list of tools it began.
    const session = this.#id ?? (this.#isOwnAddress ? undefined : this.#window)
    const sent = await this.#nodes.send({
      ...outgoing,
      headers: {
        ...(session && { 'mcp-session-id': session }),
        ...(this.#isOwnAddress && { [WINDOW_HEADER]: this.#window }),
        ...(this.#version && { 'mcp-protocol-version': this.#version }),
        ...outgoing.headers,
      },
      onSession: (id) => {
        this.#id ??= id
      },
      onPart: (part) => answer.take(part),
    })
    if (answer.response && isLoss(sent, answer)) {
      this.loss ??= errorIn(answer.response)?.message.replace(/^session_ended: |; begin a new one$/g, '')
      this.#end.abort()
    }
    return sent
  }
}

/** The node has not passed the message on. */
const isLoss = (sent: Attempt<number>, { response }: Answer): boolean =>
  sent.ok && sent.value === 404 && objectAt(response?.value, 'error', 'data').error === 'session_ended'

class Answer {
  response: McpMessage | undefined
  lastId: string | undefined
  retryMs: number | undefined
  onResponse: (() => void) | undefined
  readonly #toEditor: ToEditor

  constructor(toEditor: ToEditor) {
    this.#toEditor = toEditor
  }

  take(part: Part): Promise<void> | undefined {
    const [{ message }, retry] = [part, Number(fieldOf(part, 'retry'))]
    this.lastId = fieldOf(part, 'id') || this.lastId
    if (retry >= 0) this.retryMs = Math.min(retry, RETRY_MS.max)
    if (message?.method !== undefined) return this.#toEditor(message.text)
    if (message === undefined) return undefined
    this.response = message
    this.onResponse?.()
    return undefined
  }
}

/** Returns false if the signal has ended the pause. */
export const paused = (ms: number, signal: AbortSignal): Promise<boolean> =>
  following([signal], (ending) => pause(ms, true, { signal: ending.signal }).catch(() => false))

/** Runs `work` for as long as it returns true. The pauses grow while it ends early. */
export const repeatedly = async (signal: AbortSignal, work: () => Promise<boolean>): Promise<void> => {
  for (let ms = RETRY_MS.first; ; ms = Math.min(2 * ms, RETRY_MS.max)) {
    const startMs = performance.now()
    if (!(await work())) return
    if (performance.now() - startMs > 10 * RETRY_MS.first + ms) ms = RETRY_MS.first
    if (!(await paused(ms, signal))) return
  }
}
