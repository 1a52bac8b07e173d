/** The tasks of the callers of one instance. An agent sees all callers of its watcher as one, so only this table and the seals keep them apart. */

import { type Clock, pause } from '@rollcall/client'
import {
  AGENT_TOOL,
  GONE_BEFORE,
  type Handle,
  INSTANCE_GONE,
  type JsonObject,
  mayHaveRun,
  notRun,
  parseHandle,
  SEEN_END,
  TASK_AWAY,
  type TaskStep,
  UNKNOWN_TASK,
} from '@rollcall/protocol'
import { following, Refused } from '@rollcall/upstream'
import { WITHDRAWN } from '../channels/tool-channel.ts'
import { AT_OTHER_INSTANCE, FORGOTTEN, mayBeAnothers } from '../tasks/lost.ts'
import type { BegunBy, TaskEnds } from '../tasks/task-ends.ts'
import type { TaskIds } from '../tasks/task-ids.ts'
import { AgentError } from './answers.ts'
import { askedIn } from './asked.ts'
import type { Report } from './report.ts'
import { AgentTask, type TaskInit, type Wait } from './task.ts'
import { TaskMemory } from './task-memory.ts'

export const LIMITS = { tasks: 10_000, tasksOfCaller: 5_000, requests: 2_000, requestsOfCaller: 1_000 }
/** An open task that nobody has asked for in this time can make room for another. */
const IDLE_MS = 3_600_000
const CANCEL_MS = 10_000
const WORKING: Report = { state: 'working', content: [] }

/** One call of a skill. */
export interface TaskCall extends Wait {
  readonly caller: string
  readonly values: JsonObject
  /** Present for a program. */
  readonly step?: TaskStep['kind'] | undefined
  readonly isRepeat?: boolean | undefined
  /** Gets an id that outlasts this watcher, as soon as a new task has one, or a follower has a worse one. */
  readonly onId: (id: string) => void
}

export interface TaskAnswer {
  readonly report: Report
  readonly id: string
  readonly wantsCancel: boolean
}

/** Describes the agent as of now. @param pod that of a task which has begun. */
export type DescribeAgent = (pod?: string) => TaskInit

interface Entry {
  readonly caller: string
  readonly task: AgentTask
  readonly usedMs: number
}

export class AgentTasks {
  readonly #ids: TaskIds
  readonly #clock: Clock
  readonly #ends: TaskEnds
  /** By the own part of their ids, in the order of their last use. */
  readonly #entries = new Map<string, Entry>()
  readonly #memory = new TaskMemory()

  constructor(ids: TaskIds, clock: Clock, ends: TaskEnds) {
    this.#ids = ids
    this.#clock = clock
    this.#ends = ends
  }

  /** A model waits for the outcome, and a program only until the agent has its message. @throws Error, or `NotSent` if nothing has run. */
  call(call: TaskCall, describe: DescribeAgent): Promise<TaskAnswer> {
    const { parts, handle, cancels } = askedIn(call.values)
    const { caller, step, signal: left } = call
    const given = parseHandle(handle)
    if (handle !== undefined && given === undefined) throw new Refused(UNKNOWN_TASK)
    const answering = {
      seen: given?.seen,
      isSealed: given?.seal !== undefined,
      isProgram: step !== undefined,
      isRepeat: call.isRepeat === true,
    }
    let [own, told]: [string, string | undefined] = [given?.own ?? '', undefined]
    return following([left], async (ending) => {
      if (step !== 'follow') void pause(this.#clock, AGENT_TOOL.waitMs, ending.signal).then(() => ending.abort())
      const onUpdate = (task: AgentTask): void => {
        if (task.isHeld && told === undefined && this.#ids.areLasting && (own !== given?.own || step === 'follow')) {
          told = this.#ids.format(own, caller, task.name)
          if (!handle?.startsWith(told)) call.onId(told)
        }
        call.onUpdate?.(task)
        if (task.isHeld && (step === 'start' || step === 'answer')) ending.abort()
      }
      const wait = { signal: ending.signal, onProgress: call.onProgress, onUpdate }
      // Once the node has the id, it knows better whether the caller has left or a connection has broken.
      const isAbandoned = (): boolean => left.aborted && (told === undefined || left.reason === WITHDRAWN)
      try {
        let task = given && (await this.#find(given, caller, describe, wait.signal))
        let report: Report | undefined
        if (task === undefined || (!cancels && parts.length > 0 && task.isFollowedUp(answering))) {
          const earlier = task?.name
          own = this.#ids.newOwn()
          task = this.#add(own, caller, describe(earlier?.pod))
          report = await this.#begin(own, task, task.begin(parts, wait, earlier), isAbandoned)
        } else if (cancels) report = await task.cancel(wait)
        else if (parts.length === 0) report = await task.wait(wait)
        else {
          this.#limitRequests(caller)
          report = await task.reply(parts, answering, wait)
        }
        left.throwIfAborted()
        const name = this.#ids.areLasting || given?.seal !== undefined ? task.name : undefined
        const id = this.#ids.format(own, caller, name, report?.state === 'working' ? undefined : report && task.seen)
        return { report: report ?? WORKING, id, wantsCancel: cancels }
      } catch (error) {
        throw (own === given?.own ? given.seal : told) === undefined ? error : asAway(error, parts.length > 0)
      } finally {
        ending.abort()
      }
    })
  }

  /** For a task whose first call has not brought its end. */
  followToEnd(own: string, call: BegunBy): void {
    const task = this.#entries.get(own)?.task
    if (task !== undefined) this.#ends.follow(own, task, call)
  }

  /** The tasks go on at the agent. */
  stop(): void {
    for (const { task } of this.#entries.values()) task.close()
    this.#entries.clear()
  }

  #add(own: string, caller: string, init: TaskInit): AgentTask {
    this.#makeRoom(caller)
    return this.#note(own, caller, new AgentTask(init, this.#memory))
  }

  async #begin(
    own: string,
    task: AgentTask,
    begun: Promise<Report | undefined>,
    isAbandoned: () => boolean,
  ): Promise<Report | undefined> {
    // Without the id, nobody could get the result.
    const abandon = (): void => {
      this.#entries.delete(own)
      const canceled = task.cancel({ signal: AbortSignal.timeout(CANCEL_MS), onProgress: () => undefined })
      void Promise.allSettled([canceled]).then(() => task.close())
    }
    const report = await begun.catch((error: unknown) => {
      const failure = error instanceof Refused && task.isNamed ? error.failure : undefined
      if (failure?.code === 'agent_error') return undefined
      if (failure !== INSTANCE_GONE || !this.#ids.areLasting) abandon()
      throw error
    })
    if (isAbandoned()) abandon()
    return report
  }

  /** @throws Error */
  async #find(handle: Handle, caller: string, describe: DescribeAgent, signal: AbortSignal): Promise<AgentTask> {
    const { own, seen } = handle
    const [held, name] = [this.#entries.get(own), this.#ids.open(handle, caller)]
    // An id that a program has cut must fail now, and not only after the next restart.
    if (held?.caller === caller && (name !== undefined || handle.seal === undefined))
      return this.#note(own, caller, held.task)
    if (name === undefined) throw new Refused(UNKNOWN_TASK)
    if (mayBeAnothers(name)) throw new Refused(AT_OTHER_INSTANCE)
    const task = new AgentTask(describe(name.pod), this.#memory)
    const isKnown = await task.recover(name, seen === SEEN_END, signal).catch((error: unknown) => {
      if (error instanceof Refused) throw new Refused(notRun(error.failure.code, error.failure.message))
      if (!(error instanceof AgentError) || !name.isFromHere) throw new Refused(AT_OTHER_INSTANCE)
      throw new Refused(notRun('agent_error', `the agent does not tell the state of the task: ${error.message}`))
    })
    if (!isKnown && name.isFromHere && seen !== SEEN_END) this.#ends.end(own, 'lost')
    if (!isKnown) throw new Refused(name.isFromHere ? FORGOTTEN : AT_OTHER_INSTANCE)
    this.#makeRoom(caller)
    // Another request may have taken it up meanwhile.
    const recovered = this.#entries.get(own)?.task ?? task
    if (!recovered.isOver) this.#ends.follow(own, recovered)
    return this.#note(own, caller, recovered)
  }

  #note(own: string, caller: string, task: AgentTask): AgentTask {
    this.#entries.delete(own)
    this.#entries.set(own, { caller, task, usedMs: this.#clock.monotonicMs() })
    return task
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
    const [oldest] =
      (hasMost ? own : all).find(([, { task, usedMs }]) => !task.isInUse && (task.isOver || usedMs < sinceMs)) ?? []
    if (oldest === undefined)
      throw full(
        `${hasMost ? `this caller has ${LIMITS.tasksOfCaller}` : `the instance has ${LIMITS.tasks}`} open tasks`,
      )
    this.#entries.delete(oldest)
  }
}

/** A task with a seal is not lost while its agent cannot be reached. @param hasMessage the call may have sent one. */
const asAway = (error: unknown, hasMessage: boolean): unknown => {
  const failure = error instanceof Refused ? error.failure : undefined
  if (failure !== INSTANCE_GONE && failure !== GONE_BEFORE) return error
  return new Refused(hasMessage && failure.ran === 'maybe' ? mayHaveRun(TASK_AWAY.code, TASK_AWAY.message) : TASK_AWAY)
}

const full = (why: string): Error => new Refused(notRun('rate_limited', `${why}; this one was not sent`))
