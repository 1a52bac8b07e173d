/** Finds and calls tools, and holds tasks. `RollcallClient` has all of this; a page that needs no more loads only this. */
import type { FoundToolsSchema, Received } from '@rollcall/answers'
import {
  type CallProgress,
  isOpenTask,
  type JsonObject,
  objectAt,
  progressIn,
  taskIn,
  withTextAt,
} from '@rollcall/protocol'
import { warningsOf } from '../answers.ts'
import { type Clock, type Random, systemClock, systemRandom } from '../clock.ts'
import { RollcallError } from '../errors.ts'
import type { Fetch } from '../http/exchange.ts'
import { DEADLINE_MS, Failover } from '../http/failover.ts'
import { proxiedFetch } from '../http/proxied-fetch.ts'
import { type Token, withToken } from '../http/with-token.ts'
import { CallTransport, type Line } from './call-transport.ts'
import { Patience } from './patience.ts'
import { type StatusOptions, sendMessage, Task, type TaskInput, type TaskIo, type TaskOptions } from './task.ts'
import { type Arguments, ToolError, ToolResult, textOfArguments } from './tool-result.ts'
import { type Callability, watchCallable } from './watch-callable.ts'

export interface CallClientOptions {
  /** URLs of nodes, in order of preference. An entry may list several, separated by commas. */
  readonly registries: readonly string[]
  /** Token that goes with every request, for private registries and for those that limit registrations. */
  readonly token?: Token
  /**
   * Timeout per node in milliseconds. Default 5 000. Lower values fail over sooner, higher values tolerate slow nodes.
   */
  readonly attemptTimeoutMs?: number
  /** Timeout of a request across all nodes in milliseconds. Default 15 000. Calls of tools and tasks take as long as they run. */
  readonly deadlineMs?: number
  /** For how long a task may be out of reach before its methods fail, in milliseconds. Default 300 000. */
  readonly taskPatienceMs?: number
  /** Called for each warning in an answer, such as the one about a misspelled field that the node ignored. */
  readonly onWarning?: (text: string) => void
  /** Default: `proxiedFetch`. */
  readonly fetch?: Fetch
  readonly clock?: Clock
  readonly random?: Random
}

export type FoundTool = Required<Received<typeof FoundToolsSchema>>['tools'][number] & {
  readonly id: string
  /** No tool fits well, so this may be the wrong one. */
  readonly weak: boolean
}

export interface FindToolsOptions extends TaskOptions {
  /** Default 5, and at most 50. */
  readonly limit?: number
  /** Only tools of this service. */
  readonly service?: string
  /** Default true: only tools that this caller can call now. */
  readonly callable?: boolean
}

export interface CallToolOptions extends TaskOptions {
  readonly onProgress?: ((progress: CallProgress) => void) | undefined
}

const TASK_PATIENCE_MS = 300_000
/**
 * A program may start more tasks at once than a node or a watcher takes calls. And once an edge node has begun to pass on a
 * stream, it cannot move to another full node if that one is stopping.
 */
const START_AGAIN: ReadonlySet<string> = new Set(['rate_limited', 'overloaded', 'node_not_ready'])

export class CallClient {
  protected readonly io: {
    readonly failover: Failover
    readonly fetch: Fetch
    readonly clock: Clock
    readonly random: Random
  }
  readonly #tasks: TaskIo

  /** @throws RangeError if `registries` is empty or contains an invalid URL. */
  constructor(options: CallClientOptions) {
    const { registries, token, fetch = proxiedFetch, clock = systemClock, random = systemRandom } = options
    const failover = new Failover({
      registries,
      fetch,
      token,
      clock,
      attemptTimeoutMs: options.attemptTimeoutMs ?? 5_000,
      deadlineMs: options.deadlineMs ?? DEADLINE_MS,
      onAnswer: ({ body }) => {
        for (const text of warningsOf(body)) options.onWarning?.(text)
      },
    })
    this.io = { failover, fetch: token === undefined ? fetch : withToken(fetch, token), clock, random }
    const newPatience = (): Patience => new Patience(this.io, options.taskPatienceMs ?? TASK_PATIENCE_MS)
    this.#tasks = { transport: new CallTransport(this.io), newPatience }
  }

  /** Returns the tools that fit a task in plain words, best first. An empty text lists them by name. */
  async findTools(query: string, options: FindToolsOptions = {}): Promise<readonly FoundTool[]> {
    const { limit = '', service = '', callable = true, signal } = options
    const asked = new URLSearchParams({ q: query, limit: String(limit), service, callable: String(callable) })
    const { tools, weak } = await this.#get(`/v1/tools?${asked}`, signal)
    return (tools as readonly FoundTool[]).map((tool) => ({ ...tool, weak: weak === true }))
  }

  /** Returns the definition of a tool in the member `tool`, as MCP has it, and whether the caller can call it now. */
  describeTool(id: string, { signal }: TaskOptions = {}): Promise<JsonObject> {
    return this.#get(`/v1/tools/definition?${new URLSearchParams({ id })}`, signal)
  }

  /**
   * Calls a tool, at most once. For the skill of an agent, it waits for the end of the task. Aborting the signal cancels the call.
   * @throws ToolError if the tool reports an error, or a RollcallError whose `ran` says whether the call may have run.
   */
  async call(id: string, values: Arguments = {}, options: CallToolOptions = {}): Promise<ToolResult> {
    const { signal, onProgress } = options
    const body = withTextAt(JSON.stringify({ id, stream: true }), ['arguments'], textOfArguments(values))
    let isInCallback = false
    const isResult = ({ value }: Line): boolean => {
      const progress = progressIn(value)
      isInCallback = true
      if (progress !== undefined) onProgress?.(progress)
      isInCallback = false
      return value.result !== undefined
    }
    let line: Line
    try {
      line = await this.#tasks.transport.send({ path: '/v1/calls', body, isStream: true, signal }, isResult)
    } catch (error) {
      const begun = !isInCallback && error instanceof RollcallError && error.details?.task
      if (typeof begun !== 'string') throw error
      return this.#finish(id, begun, options)
    }
    const begun = taskIn(objectAt(line.value, 'result'))
    if (begun?.state === 'working') return this.#finish(id, begun.task, options)
    if (begun !== undefined) return new Task(this.#tasks, id, withoutNote(line, begun)).result()
    const result = new ToolResult(line)
    if (result.isError) throw new ToolError(`the tool ${id} reports an error`, result)
    return result
  }

  /**
   * Starts a task, at most once, and returns as soon as it has an id.
   * @param target an agent, such as `payments/researcher`, or the id of an MCP tool that runs as a task.
   * @throws RollcallError whose `ran` says whether the task may have begun.
   */
  async startTask(target: string, input: TaskInput, options: StatusOptions = {}): Promise<Task> {
    const patience = new Patience(this.io, DEADLINE_MS)
    for (;;) {
      try {
        const begun = await sendMessage(this.#tasks.transport, '/v1/tasks', { id: target }, input, options)
        return new Task(this.#tasks, target, begun)
      } catch (error) {
        if (!(error instanceof RollcallError) || !START_AGAIN.has(error.code) || error.ran !== 'no') throw error
        await patience.outlast(error, options.signal)
      }
    }
  }

  /** Returns a task that this caller has started earlier, also in another process. Its events begin with all chunks so far. */
  task(target: string, id: string): Task {
    return new Task(this.#tasks, target, id)
  }

  /** Tells for each service whether this caller can call it now, and then each change. Ends only with the loop or the signal. */
  watchCallable(services: readonly string[], { signal }: TaskOptions = {}): AsyncGenerator<Callability> {
    return watchCallable(this.#tasks.transport, new Patience(this.io, Number.POSITIVE_INFINITY), services, signal)
  }

  async #finish(target: string, id: string, { signal, onProgress }: CallToolOptions): Promise<ToolResult> {
    const task = this.task(target, id)
    let progress = 0
    try {
      return await task.result({ signal, onStatus: (message) => onProgress?.({ progress: ++progress, message }) })
    } finally {
      if (signal?.aborted) await Promise.allSettled([task.cancel({ signal: AbortSignal.timeout(DEADLINE_MS) })])
    }
  }

  async #get(path: string, signal: AbortSignal | undefined): Promise<JsonObject> {
    const outcome = await this.io.failover.request({ method: 'GET', path, signal })
    if (outcome.ok) return outcome.answer.body
    throw outcome.error
  }
}

/** `POST /v1/calls` answers as `call_tool` does, where the last part tells a model what to do next. */
const withoutNote = ({ value }: Line, { task, state }: NonNullable<ReturnType<typeof taskIn>>): Line => {
  const { content = [], ...members } = objectAt(value, 'result')
  const result = { ...members, content: [content].flat().slice(0, -1) }
  const line = { ...value, type: isOpenTask(state) ? 'question' : 'end', task, state, result }
  return { text: JSON.stringify(line), value: line }
}
