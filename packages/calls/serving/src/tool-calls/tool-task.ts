/** Runs a tool as a task of MCP 2025-11-25: for a program that holds it, and for any caller of a tool that runs in no other way. */

import { EndpointFault, pause, reasonOf } from '@rollcall/client'
import type { NotRun } from '@rollcall/protocol'
import {
  changedMessage,
  errorIn,
  type JsonObject,
  type McpMessage,
  mayHaveRun,
  mcpMessageOf,
  mcpRequest,
  notRun,
  objectAt,
  parseHandle,
  RPC_CODE,
  TASK_META,
  type TaskState,
  type TaskStep,
  UNKNOWN_TASK,
} from '@rollcall/protocol'
import { type AskOptions, type McpClient, Refused } from '@rollcall/upstream'
import type { Admitted } from '../exchange.ts'
import type { Session } from '../sessions/session.ts'
import { AT_OTHER_INSTANCE, FORGOTTEN, mayBeAnothers } from '../tasks/lost.ts'
import { serverTask } from '../tasks/server-task.ts'
import { begunBy, type FollowedTask } from '../tasks/task-ends.ts'
import type { TaskName } from '../tasks/task-ids.ts'

/** How long the server is asked to keep a task. It may choose another time. */
const KEEP_MS = 86_400_000
const POLL_MS = { first: 50, max: 1_000 }
const CANCEL_MS = 10_000
export const NO_TASK: NotRun = notRun(
  'validation_failed',
  'this tool does not run as a task, so it was not started; call it instead',
)
const NO_ANSWERS = notRun('validation_failed', 'only the task of an agent takes a message; nothing was sent')

export class ToolTask {
  readonly #request: Admitted
  readonly #client: McpClient
  readonly #options: AskOptions
  readonly #message: McpMessage
  #statuses = 0

  constructor(request: Admitted, client: McpClient, options: AskOptions) {
    this.#request = request
    this.#client = client
    this.#options = options
    this.#message = request.envelope.message as McpMessage
  }

  /** Returns the response that a plain call would have. @throws Error */
  async run(): Promise<McpMessage> {
    const [response, name] = await this.#begin()
    if (name === undefined) return response
    const { taskId } = name
    try {
      return await this.#outcome(taskId, await this.#read('tasks/get', taskId))
    } catch (error) {
      const options = { ...this.#options, signal: AbortSignal.timeout(CANCEL_MS) }
      // Nobody has an id with which to get the result.
      void Promise.allSettled([this.#client.ask(mcpRequest('tasks/cancel', { taskId }), options)])
      throw error
    }
  }

  /** Returns a response whose result has the id and the state of the task. @throws Error */
  async step({ kind, id = '' }: TaskStep, session: Session): Promise<McpMessage> {
    const { taskIds, taskEnds, envelope, server } = this.#request
    // The rules for one tool must not give access to the tasks of another.
    const owner = JSON.stringify([envelope.caller, this.#message.params.name])
    if (kind === 'answer') throw new Refused(NO_ANSWERS)
    if (kind === 'start') {
      const call = begunBy(envelope, server.clock.monotonicMs())
      const [response, name] = await this.#begin()
      const key = taskIds.newOwn()
      const begun = taskIds.format(key, owner, name)
      if (name === undefined) return withState(response, begun)
      taskEnds.follow(key, following(session, this.#client, name.taskId, this.#options.callerHeaders), call)
      return withState(EMPTY, begun, 'working')
    }
    const handle = parseHandle(id)
    const name = handle && taskIds.open(handle, owner)
    if (handle === undefined || name === undefined) throw new Refused(UNKNOWN_TASK)
    const { taskId, isFromHere } = name
    const task = mayBeAnothers(name) ? undefined : await this.#read('tasks/get', taskId)
    // A server that counts its tasks gives the same id to another caller after its restart.
    if (task === undefined || String(task.createdAt) !== name.contextId)
      throw new Refused(isFromHere ? FORGOTTEN : AT_OTHER_INSTANCE)
    const canceled = kind === 'cancel' ? await this.#read('tasks/cancel', taskId) : undefined
    const isCanceled = canceled?.status === 'cancelled'
    if (!isCanceled && kind === 'cancel' && (canceled ?? task).status === 'working')
      return withState(EMPTY, id, 'working')
    const response = isCanceled ? EMPTY : await this.#outcome(taskId, task)
    const state = isCanceled || response === CANCELED ? 'canceled' : stateShownBy(response)
    taskEnds.end(handle.own, state)
    return withState(response, id, state)
  }

  /** A server may also answer at once. */
  async #begin(): Promise<readonly [response: McpMessage, name: TaskName | undefined]> {
    const message = changedMessage(this.#message, ['params', 'task'], JSON.stringify({ ttl: KEEP_MS }))
    const response = await this.#client.ask(message, this.#options)
    const { taskId, createdAt } = objectAt(response.value, 'result', 'task')
    return [response, typeof taskId === 'string' ? { taskId, contextId: String(createdAt), pod: '' } : undefined]
  }

  /** Asks for the state only to tell the statuses. The result comes by itself, and so do the questions of the server. */
  async #outcome(taskId: string, first: JsonObject | undefined): Promise<McpMessage> {
    const { server, write } = this.#request
    let [task, said]: [JsonObject | undefined, unknown] = [first, undefined]
    for (let ms = POLL_MS.first; task?.status === 'working'; ms = Math.min(2 * ms, POLL_MS.max)) {
      const { statusMessage: message } = task
      if (typeof message === 'string' && message !== said)
        void write({ progress: { progress: ++this.#statuses, message } })
      said = message
      await pause(server.clock, ms, this.#options.signal)
      task = await this.#read('tasks/get', taskId)
    }
    if (task === undefined) throw new Refused(mayHaveRun(FORGOTTEN.code, FORGOTTEN.message))
    if (task.status === 'cancelled') return CANCELED
    const response = await this.#ask('tasks/result', taskId)
    // The official SDK has no result for a task that has failed without one.
    const reason = task.status === 'failed' && errorIn(response) !== undefined && task.statusMessage
    return typeof reason === 'string' ? failureWith(reason) : response
  }

  /** Returns undefined if the server does not know the task, or cannot cancel it any more. */
  async #read(method: string, taskId: string): Promise<JsonObject | undefined> {
    const response = await this.#ask(method, taskId)
    const error = errorIn(response)
    if (error === undefined) return objectAt(response.value, 'result')
    if (error.code === RPC_CODE.invalidParams) return undefined
    throw new Refused(
      mayHaveRun('agent_error', `the task may go on, but its server has refused ${method}: ${error.message}`),
    )
  }

  /** The task has begun, so no failure of such a request may say that nothing has run. */
  #ask(method: string, taskId: string): Promise<McpMessage> {
    this.#options.signal.throwIfAborted()
    return this.#client.ask(mcpRequest(method, { taskId }), this.#options).catch((error: unknown) => {
      throw new EndpointFault(reasonOf(error))
    })
  }
}

const responseWith = (result: JsonObject): McpMessage => mcpMessageOf({ jsonrpc: '2.0', id: 0, result })
const failureWith = (text: string): McpMessage => responseWith({ content: [{ type: 'text', text }], isError: true })

const EMPTY = responseWith({ content: [] })
const CANCELED = failureWith('The task was canceled.')

const stateShownBy = (response: McpMessage): 'failed' | 'completed' =>
  errorIn(response) !== undefined || objectAt(response.value, 'result').isError === true ? 'failed' : 'completed'

const withState = (response: McpMessage, task: string, state: TaskState = stateShownBy(response)): McpMessage =>
  errorIn(response) === undefined
    ? changedMessage(response, ['result', '_meta', TASK_META], JSON.stringify({ task, state }))
    : response

/** Each look counts as a use of the session. Most servers lose a task with its session, which must therefore not end as idle. */
const following = (
  session: Session,
  client: McpClient,
  taskId: string,
  callerHeaders: AskOptions['callerHeaders'],
): FollowedTask =>
  serverTask(client.channel, (signal) => {
    session.on({ kind: 'request_began', isStream: false })
    return client
      .ask(mcpRequest('tasks/get', { taskId }), { signal, callerHeaders })
      .finally(() => session.on({ kind: 'request_ended', isStream: false }))
  })
