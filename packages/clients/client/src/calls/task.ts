/** A task that a program holds. It goes on at its agent whatever happens to this program, to the nodes and to the watcher. */
import { isJsonObject, type JsonObject, parseHandle, SEEN_END, type TaskState } from '@rollcall/protocol'
import { RollcallError } from '../errors.ts'
import { brokenCall, type CallTransport, type Line, withRan } from './call-transport.ts'
import type { Patience } from './patience.ts'
import { ToolError, ToolResult, textsOf } from './tool-result.ts'

export type TaskEvent =
  /** What the agent has added to one of its artifacts. Each piece comes once, also across restarts. */
  | {
      readonly type: 'chunk'
      readonly text: string
      readonly content: readonly JsonObject[]
      readonly artifact: number
    }
  /** The agent has replaced what it had made. Drop the chunks so far; they come anew. */
  | { readonly type: 'reset' }
  | { readonly type: 'status'; readonly text: string }
  /** The result has all artifacts, and then the agent's last message. `text` of a question is only that message. */
  | { readonly type: 'question' | 'end'; readonly text: string; readonly state: TaskState; readonly result: ToolResult }

type Stop = Extract<TaskEvent, { readonly result: ToolResult }>

/** A text is a message for an agent. An object has `message` and `data` for an agent, or the arguments of a tool. */
export type TaskInput = string | JsonObject

export interface TaskOptions {
  readonly signal?: AbortSignal | undefined
}

export interface StatusOptions extends TaskOptions {
  /** Gets what the agent reports while the method waits. */
  readonly onStatus?: ((text: string) => void) | undefined
}

export interface TaskIo {
  readonly transport: CallTransport
  newPatience(): Patience
}

/** Sends a message, and returns the line with the state of the task. @param to names the agent, and perhaps the task. */
export const sendMessage = (
  transport: CallTransport,
  path: string,
  to: { readonly id: string; readonly task?: string; readonly after?: string; readonly repeat?: true },
  input: TaskInput,
  { signal, onStatus }: StatusOptions,
): Promise<Line> => {
  const values = typeof input === 'string' ? { message: input } : input
  const body = JSON.stringify({ ...to, arguments: values, stream: onStatus && true })
  return transport.send({ path, body, isStream: false, signal }, ({ value }) => {
    if (value.type === 'status') onStatus?.(String(value.text))
    return value.type !== 'status'
  })
}

export const ENDS_OF_TASKS: Readonly<Partial<Record<TaskState, string>>> = {
  input_required: 'the agent waits for an answer',
  auth_required: 'the agent waits for an authorization',
  failed: 'the task has failed',
  rejected: 'the agent has rejected the task',
  canceled: 'the task was canceled',
}

export class Task {
  /** The agent, or the tool. */
  readonly target: string
  readonly #io: TaskIo
  #id: string
  #state: TaskState = 'working'
  #cursor = ''
  /** The chunks that have come with the answer to a step. */
  #unread: JsonObject[] = []
  /** Answers and cancellations so far. */
  #steps = 0
  /** The question or the end, until a loop over the events has got it. The end stays. */
  #stop: Stop | undefined

  /** @param begun the answer to the request that has started it, or else its id. */
  constructor(io: TaskIo, target: string, begun: Line | string) {
    this.#io = io
    this.target = target
    this.#id = String(begun)
    if (typeof begun === 'object') this.#step(begun)
  }

  /** With `target`, this resumes the task in any process of the same caller. Save the newest, which says what you have seen. */
  get id(): string {
    return this.#id
  }

  /** As of the last answer. */
  get state(): TaskState {
    return this.#state
  }

  /**
   * Iterates up to the end of the task, or up to a question that the loop does not answer. Leaving the loop does not cancel the task.
   * @throws RollcallError `task_lost`, or the last failure after `taskPatienceMs` without success.
   */
  async *events({ signal }: TaskOptions = {}): AsyncGenerator<TaskEvent> {
    for (;;) {
      for (let next = this.#unread.shift(); next; next = this.#unread.shift()) yield* this.#eventsIn(next)
      if (this.#stop === undefined) yield* this.#follow(signal)
      const [stop, steps] = [this.#stop as Stop, this.#steps]
      // The task may go on without an answer, as after an authorization.
      if (stop.type === 'question') this.#stop = undefined
      yield stop
      if (steps === this.#steps) return
    }
  }

  /** Waits for the end. @throws ToolError if the task has failed or was canceled, or if its agent has a question. */
  async result(options: StatusOptions = {}): Promise<ToolResult> {
    let last: Stop | undefined
    for await (const event of this.events(options))
      if (event.type === 'status') options.onStatus?.(event.text)
      else if ('result' in event) last = event
    const { state, result } = last as Stop
    if (state === 'completed' && !result.isError) return result
    throw new ToolError(ENDS_OF_TASKS[state] ?? 'the message was not sent', result, { task: this.#id, state })
  }

  /**
   * Answers the question that `events` has given last. After the end, it starts a new task in the same conversation.
   * Returns false if nothing was sent because the task had gone on; `events` then tells how.
   */
  async answer(input: TaskInput, options: StatusOptions = {}): Promise<boolean> {
    // The id is already that of a question which the program has not seen.
    if (this.#stop?.type === 'question') return false
    const [patience, wasOver] = [this.#io.newPatience(), this.#stop?.type === 'end']
    const to = { id: this.target, task: this.#id, after: wasOver ? '' : this.#cursor }
    // The watcher gives such an answer only to the question in the id.
    const isRepeatable = ![undefined, SEEN_END].includes(parseHandle(this.#id)?.seen)
    for (let mayBeSent = false; ;) {
      try {
        const line = await sendMessage(
          this.#io.transport,
          '/v1/tasks/answer',
          mayBeSent ? { ...to, repeat: true } : to,
          input,
          options,
        )
        if (wasOver) this.#cursor = ''
        this.#step(line)
        return mayBeSent || line.value.sent !== false
      } catch (error) {
        mayBeSent ||= error instanceof RollcallError && error.ran === 'maybe'
        if (mayBeSent && !isRepeatable) throw error
        await patience.outlast(error, options.signal).catch((last: RollcallError) => {
          throw mayBeSent && last.ran === 'no' ? withRan(last, 'maybe') : last
        })
      }
    }
  }

  /** Returns the state afterwards, which is another than `canceled` if the task had already ended. */
  async cancel({ signal }: TaskOptions = {}): Promise<TaskState> {
    const [patience, body] = [this.#io.newPatience(), JSON.stringify({ id: this.target, task: this.#id })]
    while (this.#stop?.type !== 'end') {
      try {
        this.#step(await this.#io.transport.send({ path: '/v1/tasks/cancel', body, isStream: false, signal }))
        break
      } catch (error) {
        await patience.outlast(error, signal)
      }
    }
    return this.#state
  }

  /** Returns once the task has a question or has ended. */
  async *#follow(signal: AbortSignal | undefined): AsyncGenerator<TaskEvent> {
    const [{ transport }, patience] = [this.#io, this.#io.newPatience()]
    while (this.#stop === undefined) {
      const path = `/v1/tasks/events?${new URLSearchParams({ id: this.target, task: this.#id, after: this.#cursor })}`
      try {
        const node = await transport.node(signal)
        let isWhole = false
        for await (const line of transport.lines(node, { path, isStream: true, signal })) {
          patience.onSuccess()
          isWhole = line.value.state !== undefined
          // `cancel` has brought the end meanwhile.
          if (this.#hasEnded) return
          if (isWhole) this.#take(line)
          else yield* this.#eventsIn(line.value)
        }
        if (!isWhole) throw brokenCall(node, 'the events have ended early')
      } catch (error) {
        // A node that is cut off from the watcher is ready all the same.
        if (error instanceof RollcallError && error.registry !== undefined) transport.leave(error.registry)
        if (this.#stop === undefined) await patience.outlast(error, signal).catch(this.#rethrow)
      }
    }
  }

  /** The task has begun, whatever has become of the request that followed it. */
  readonly #rethrow = (error: unknown): never => {
    throw error instanceof RollcallError ? withRan(error, 'maybe', { ...error.details, task: this.#id }) : error
  }

  get #hasEnded(): boolean {
    return this.#stop?.type === 'end'
  }

  /** Skips the events of later releases. */
  *#eventsIn({ type, cursor, text, artifact, content: given }: JsonObject): Generator<TaskEvent> {
    const content = [given].flat().filter(isJsonObject)
    if (typeof cursor === 'string') this.#cursor = cursor
    if (type === 'chunk') yield { type, text: textsOf(content).join(''), content, artifact: Number(artifact) }
    if (type === 'reset') yield { type }
    if (type === 'status') yield { type, text: String(text) }
  }

  #step(line: Line): void {
    this.#steps++
    this.#unread = [line.value.events].flat().filter(isJsonObject)
    this.#take(line)
  }

  #take(line: Line): void {
    const { type, task, state, message_at: messageAt = 0 } = line.value
    ;[this.#id, this.#state, this.#stop] = [String(task), state as TaskState, undefined]
    if (type !== 'question' && type !== 'end') return
    const result = new ToolResult(line)
    const text =
      type === 'end' ? result.text : textsOf(result.content.slice(Number(messageAt))).join('\n') || result.text
    this.#stop = { type, text, state: this.#state, result }
  }
}
