/** The tasks of the callers of one instance. An agent sees all callers of its watcher as one, so only this table keeps them apart. */
import { randomBytes } from 'node:crypto'
import { type Clock, pause } from '@rollcall/client'
import {
  AGENT_TOOL,
  type EntityId,
  formatHandle,
  isJsonObject,
  type JsonObject,
  notRun,
  parseCallJson,
  quoteText,
  UNKNOWN_TASK,
} from '@rollcall/protocol'
import { following, Refused } from '@rollcall/upstream'
import { type Report, resultOf } from './report.ts'
import { AgentTask, type TaskInit, type Wait } from './task.ts'
import { TaskMemory } from './task-memory.ts'

const LIMITS = { tasks: 10_000, tasksOfCaller: 5_000, requests: 2_000, requestsOfCaller: 1_000 }
/** An open task that nobody has asked for in this time can make room for another. */
const IDLE_MS = 3_600_000
const CANCEL_MS = 10_000
const WORKING: Report = { state: 'working', content: [] }

interface Entry {
  readonly caller: string
  readonly task: AgentTask
  readonly usedMs: number
}

export class AgentTasks {
  readonly #instance: EntityId
  readonly #clock: Clock
  /** By handle, in the order of their last use. */
  readonly #entries = new Map<string, Entry>()
  readonly #memory = new TaskMemory()

  constructor(instance: EntityId, clock: Clock) {
    this.#instance = instance
    this.#clock = clock
  }

  /** Returns the result of the tool. @param newTask describes the agent as of now. @throws Error, or `NotSent` if nothing has run. */
  call(caller: string, values: JsonObject, wait: Wait, newTask: () => TaskInit): Promise<JsonObject> {
    const { parts, handle, cancels } = askedIn(values)
    return following([wait.signal], async (ending) => {
      void pause(this.#clock, AGENT_TOOL.waitMs, ending.signal).then(() => ending.abort())
      const limited = { ...wait, signal: ending.signal }
      try {
        const result = await (handle === undefined
          ? this.#begin(caller, parts, limited, wait.signal, newTask())
          : this.#continue(caller, handle, cancels ? 'cancel' : parts, limited))
        wait.signal.throwIfAborted()
        return result
      } finally {
        ending.abort()
      }
    })
  }

  /** The tasks go on at the agent. */
  stop(): void {
    for (const { task } of this.#entries.values()) task.close()
    this.#entries.clear()
  }

  async #begin(
    caller: string,
    parts: readonly JsonObject[],
    wait: Wait,
    left: AbortSignal,
    init: TaskInit,
  ): Promise<JsonObject> {
    this.#makeRoom(caller)
    const [handle, task] = [
      formatHandle(this.#instance, randomBytes(10).toString('hex')),
      new AgentTask(init, this.#memory),
    ]
    this.#note(handle, caller, task)
    // Without the handle, nobody could get the result.
    const abandon = (): void => {
      this.#entries.delete(handle)
      const canceled = task.cancel({ signal: AbortSignal.timeout(CANCEL_MS), onProgress: () => undefined })
      void Promise.allSettled([canceled]).then(() => task.close())
    }
    const report = await task.begin(parts, wait).catch((error: unknown) => {
      const isSilent = error instanceof Refused && error.failure.code === 'agent_error' && task.isNamed
      if (isSilent) return undefined
      abandon()
      throw error
    })
    if (left.aborted) abandon()
    return resultOf(report ?? WORKING, handle)
  }

  async #continue(
    caller: string,
    handle: string,
    step: readonly JsonObject[] | 'cancel',
    wait: Wait,
  ): Promise<JsonObject> {
    const entry = this.#entries.get(handle)
    if (entry?.caller !== caller) throw new Refused(UNKNOWN_TASK)
    const { task } = entry
    this.#note(handle, caller, task)
    if (step === 'cancel') return resultOf((await task.cancel(wait)) ?? WORKING, handle, true)
    if (step.length === 0) return resultOf((await task.wait(wait)) ?? WORKING, handle)
    this.#limitRequests(caller)
    return resultOf((await task.reply(step, wait)) ?? WORKING, handle)
  }

  #note(handle: string, caller: string, task: AgentTask): void {
    this.#entries.delete(handle)
    this.#entries.set(handle, { caller, task, usedMs: this.#clock.monotonicMs() })
  }

  /** Each request that an agent leaves open holds a connection. @throws Refused */
  #limitRequests(caller: string): void {
    if (this.#entries.size < LIMITS.requestsOfCaller) return
    const open = [...this.#entries.values()].filter(({ task }) => task.hasRequest && !this.#memory.idle.peek(task))
    if (open.filter((one) => one.caller === caller).length >= LIMITS.requestsOfCaller)
      throw full(`this caller has ${LIMITS.requestsOfCaller} messages that the agent has not answered`)
    if (open.length >= LIMITS.requests) throw full(`the agent has not answered ${LIMITS.requests} messages`)
  }

  /** @throws Refused */
  #makeRoom(caller: string): void {
    this.#limitRequests(caller)
    if (this.#entries.size < LIMITS.tasksOfCaller) return
    const all = [...this.#entries]
    const own = all.filter(([, entry]) => entry.caller === caller)
    const hasMost = own.length >= LIMITS.tasksOfCaller
    if (!hasMost && all.length < LIMITS.tasks) return
    const sinceMs = this.#clock.monotonicMs() - IDLE_MS
    const [handle] =
      (hasMost ? own : all).find(([, { task, usedMs }]) => !task.isInUse && (task.isOver || usedMs < sinceMs)) ?? []
    if (handle === undefined)
      throw full(
        `${hasMost ? `this caller has ${LIMITS.tasksOfCaller}` : `the instance has ${LIMITS.tasks}`} open tasks`,
      )
    this.#entries.delete(handle)
  }
}

const full = (why: string): Error => new Refused(notRun('rate_limited', `${why}; this one was not sent`))

const invalid = (why: string): Error =>
  new Refused(notRun('validation_failed', `invalid arguments, so nothing was sent: ${why}`))

/** Models write null or an empty text for an argument that they do not need, and an object as a text. @throws Refused */
const askedIn = (
  values: JsonObject,
): { readonly parts: readonly JsonObject[]; readonly handle: string | undefined; readonly cancels: boolean } => {
  const given = Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null && value !== ''))
  const { message, data: written, task: handle, cancel = false, ...others } = given
  const data = typeof written === 'string' ? (parseCallJson(written) ?? written) : written
  const [other] = Object.keys(others)
  if (other !== undefined) throw invalid(`unknown argument ${quoteText(other)}; put it into message or data`)
  if (message !== undefined && typeof message !== 'string') throw invalid('message is not a text')
  if (data !== undefined && !isJsonObject(data)) throw invalid('data is not an object')
  if (handle !== undefined && typeof handle !== 'string') throw invalid('task is not a text')
  if (typeof cancel !== 'boolean') throw invalid('cancel is not true or false')
  const hasData = data !== undefined && Object.keys(data).length > 0
  const parts = [...(message === undefined ? [] : [{ text: message }]), ...(hasData ? [{ data }] : [])]
  if (handle === undefined && (cancel || parts.length === 0)) throw invalid(`missing "${cancel ? 'task' : 'message'}"`)
  return { parts, handle, cancels: cancel }
}
