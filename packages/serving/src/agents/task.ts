/**
 * One task of one caller, and the tasks that follow up on it. The agent keeps the state. Between two waits, the watcher keeps only the ids,
 * and no connection unless the agent has not yet named the task.
 */
import type { Task } from '@a2a-js/sdk'
import { EndpointFault, pause, reasonOf, systemClock } from '@rollcall/client'
import { fail, INSTANCE_GONE, isOpenTask, type JsonObject, lostTask } from '@rollcall/protocol'
import { following, LOST_ANSWER, NotSent, Refused, TooMuch, Unreachable, untilAborted } from '@rollcall/upstream'
import type { LruMap } from '@rollcall/utils'
import type { Agent } from '../types.ts'
import type { AgentClient, Update } from './agent-client.ts'
import type { Mark, Report } from './report.ts'
import { isSameStatus, Turn } from './turn.ts'

export interface Wait {
  /** Ends the wait, and not the task. */
  readonly signal: AbortSignal
  readonly onProgress: (text: string) => void
}

export interface TaskInit {
  readonly agent: Agent
  readonly connect: () => Promise<AgentClient>
}

interface Waiter extends Wait {
  readonly end: (outcome: Report | Error) => void
  hasHeard: boolean
}

const POLL_MS = { first: 50, max: 1_000 }
/** A connection can break while the agent goes on. */
const FAILING_MS_MAX = 2_000
/** For an agent that neither names its task nor answers. */
const REQUEST_MS_MAX = 3_600_000
/** Time for an agent to name the task that is to be canceled. */
const NAMING_MS = 2_000
const BUSY = fail(
  'validation_failed',
  'the task is still running, so the message was not sent; wait for it, or cancel it',
)

const TOLD: Report['content'] = [{ type: 'text', text: 'Its result was returned by an earlier call.' }]
const SILENT: Report = {
  state: 'working',
  content: [],
  remark: 'That is only a guess: the agent has not answered during this wait.',
}
const UNSEEN = 'Your message was not sent, because you had not seen this yet.'

/** The outcomes that an agent cannot be asked for again: a plain message, or an error before the task had an id. */
export type Outcomes = LruMap<AgentTask, Report | Error>

export class AgentTask {
  /** Its end has been told to the caller. */
  isOver = false
  readonly #init: TaskInit
  readonly #kept: Outcomes
  readonly #waiters = new Set<Waiter>()
  #turn = new Turn()
  /** The request with the latest message, while it is open. */
  #request: { readonly ending: AbortController; readonly isStream: boolean } | undefined
  #progress = ''
  /** Its outcome is one of `#kept`, unless that had no room for it. */
  #hasOwnEnd = false
  /** The last question that the caller was shown. */
  #shown: Mark | undefined

  constructor(init: TaskInit, kept: Outcomes) {
    this.#init = init
    this.#kept = kept
  }

  get isNamed(): boolean {
    return this.#turn.taskId !== ''
  }

  get hasRequest(): boolean {
    return this.#request !== undefined
  }

  get isInUse(): boolean {
    return this.hasRequest || this.#waiters.size > 0
  }

  /** Sends the first message. Returns undefined if the wait has ended first. @throws Error */
  begin(parts: readonly JsonObject[], wait: Wait): Promise<Report | undefined> {
    return this.#send(parts, new Turn(), wait)
  }

  /** Answers the question that the caller has seen, or follows up on a task whose end it has seen. @throws Error */
  async reply(parts: readonly JsonObject[], wait: Wait): Promise<Report | undefined> {
    const before = this.#turn
    if (this.isOver) return this.#send(parts, new Turn('', before.contextId), wait, before.taskId)
    if (this.#hasOwnEnd) return this.wait(wait).then((report) => report && { ...report, remark: UNSEEN })
    if (this.hasRequest || !this.isNamed) throw new Refused(BUSY)
    // Read first: Zynd's SDKs start a new task for an id that they have forgotten.
    const task = await this.#read(wait.signal).catch((error: unknown) => {
      if (error instanceof Unreachable || error instanceof Refused) return orGone(error)
      throw new NotSent(`does not tell the state of the task: ${reasonOf(error)}`)
    })
    const report = this.#turn === before ? before.take({ $case: 'task', value: task }) : undefined
    before.forget()
    if (report?.mark === undefined) throw new Refused(BUSY)
    if (this.#shown !== undefined && isSameStatus(this.#shown, report.mark) !== false)
      return this.#send(parts, new Turn(before.taskId, before.contextId, report.mark), wait)
    return { ...this.#told(report), remark: UNSEEN }
  }

  /** Returns the question or the result, or undefined if the wait has ended first. @throws Error */
  wait(wait: Wait): Promise<Report | undefined> {
    return following([wait.signal], async (ending) => {
      const seen: { outcome?: Report | Error } = {}
      const end = (outcome: Report | Error): void => {
        seen.outcome ??= outcome
        ending.abort()
      }
      const waiter = { ...wait, end, hasHeard: false }
      this.#waiters.add(waiter)
      if (this.#hasOwnEnd) end(this.#kept.get(this) ?? new Refused(lostTask('its result is no longer kept')))
      await this.#poll(ending.signal).catch((error: Error) => ending.signal.aborted || end(error))
      this.#waiters.delete(waiter)
      this.#rest()
      const { outcome } = seen
      if (outcome instanceof Error) this.isOver ||= this.#hasOwnEnd
      if (outcome instanceof Error) throw outcome
      if (outcome !== undefined) return this.#told(outcome)
      return this.isNamed && !waiter.hasHeard ? SILENT : undefined
    })
  }

  /** Returns the state afterwards, which is another if the task had already ended. @throws Error */
  async cancel(wait: Wait): Promise<Report | undefined> {
    const { signal } = wait
    const untilMs = performance.now() + NAMING_MS
    while (this.#turn.taskId === '' && this.hasRequest && !signal.aborted && performance.now() < untilMs)
      await pause(systemClock, POLL_MS.first, signal)
    if (this.#turn.taskId === '' && this.hasRequest) {
      const text = 'The agent had not named the task, so only its request was closed. It may go on with its work.'
      this.#end({ state: 'canceled', content: [{ type: 'text', text }] }, true)
    }
    if (this.#hasOwnEnd) return this.wait(wait)
    const turn = this.#turn
    const [canceled] = await Promise.allSettled([this.#init.connect().then((one) => one.cancel(turn.taskId, signal))])
    const task = ('value' in canceled && canceled.value) || (await this.#read(signal).catch(orGone))
    const report = turn.take({ $case: 'task', value: task })
    if (report !== undefined && !isOpenTask(report.state)) {
      this.#end(report, false)
      return this.#told(report)
    }
    if ('value' in canceled) return this.wait(wait)
    throw new Refused(fail('agent_error', `the agent does not cancel the task: ${reasonOf(canceled.reason)}`))
  }

  /** Closes the request that is open. */
  close(): void {
    this.#request?.ending.abort()
    this.#request = undefined
  }

  #send(parts: readonly JsonObject[], turn: Turn, wait: Wait, earlier = ''): Promise<Report | undefined> {
    const { streams, zyndKey } = this.#init.agent
    const { taskId, contextId } = turn
    // Zynd's SDKs take an answer that comes as a stream for a second start of the task.
    const request = { ending: new AbortController(), isStream: streams && (taskId === '' || zyndKey === undefined) }
    const { signal } = request.ending
    ;[this.#turn, this.#request, this.#progress, this.#hasOwnEnd, this.isOver] = [turn, request, '', false, false]
    this.#kept.delete(this)
    const said = { parts, taskId, contextId, referenceTaskIds: earlier === '' ? [] : [earlier] }
    const follow = async (): Promise<void> => {
      for await (const update of (await this.#init.connect()).send(said, request.isStream, signal)) {
        if (!signal.aborted) this.#take(update)
        if (signal.aborted) return
      }
      if (turn.taskId === '') throw new EndpointFault(LOST_ANSWER)
    }
    const timer = setTimeout(() => this.#onBreak(new EndpointFault('did not answer within an hour')), REQUEST_MS_MAX)
    timer.unref()
    void untilAborted(signal, follow())
      .catch((error: unknown) => signal.aborted || this.#onBreak(error))
      .finally(() => {
        clearTimeout(timer)
        if (this.#request === request) this.close()
      })
    return this.wait(wait).then((report) => {
      // Most answers come at once, and keeping them all would push out those that nobody has fetched yet.
      if (report !== undefined && this.#hasOwnEnd) this.#kept.set(this, { state: report.state, content: TOLD })
      return report
    })
  }

  #told(report: Report): Report {
    this.isOver = !isOpenTask(report.state)
    this.#shown = this.isOver ? undefined : report.mark
    return report
  }

  /** The request with the message has failed. If the agent has the message all the same, the waits ask for its task instead. */
  #onBreak(error: unknown): void {
    const turn = this.#turn
    if (turn.isTaken && turn.taskId !== '') return this.close()
    turn.reopen()
    const refusal = fail(
      'agent_error',
      `the task may have begun, and the agent answered with an error: ${reasonOf(error)}`,
    )
    this.#end(
      error instanceof EndpointFault || error instanceof Refused ? error : new Refused(refusal),
      turn.taskId === '',
    )
  }

  #take(update: Update): void {
    const turn = this.#turn
    const report = turn.take(update)
    for (const waiter of this.#waiters) waiter.hasHeard = true
    if (report !== undefined) return this.#end(report, turn.hasMessage || turn.taskId === '')
    const { progress } = turn
    if (progress !== '' && progress !== this.#progress) for (const { onProgress } of this.#waiters) onProgress(progress)
    this.#progress = progress
    this.#rest()
  }

  #end(outcome: Report | Error, isOwn: boolean): void {
    this.#hasOwnEnd = isOwn
    if (isOwn) this.#kept.set(this, outcome)
    this.close()
    this.#turn.forget()
    for (const { end } of this.#waiters) end(outcome)
  }

  /** Once nobody waits, closes the request and drops what the agent can tell again. */
  #rest(): void {
    if (this.#waiters.size > 0) return
    if (this.#turn.isTaken && this.#turn.taskId !== '') this.close()
    this.#turn.forget()
    this.#progress = ''
  }

  /** Asks for the state whenever no stream tells it. Runs until the signal aborts. @throws Error */
  async #poll(signal: AbortSignal): Promise<void> {
    let untilMs: number | undefined
    for (let ms = POLL_MS.first; !signal.aborted; ms = Math.min(2 * ms, POLL_MS.max)) {
      const turn = this.#turn
      try {
        const task = turn.taskId === '' || this.#request?.isStream ? undefined : await this.#read(signal)
        if (task !== undefined && turn === this.#turn && !signal.aborted) this.#take({ $case: 'task', value: task })
        untilMs = undefined
      } catch (error) {
        if (error instanceof Refused || error instanceof TooMuch) throw error
        untilMs ??= performance.now() + FAILING_MS_MAX
        const silent = fail(
          'agent_error',
          `the task may go on, but the agent does not tell its state: ${reasonOf(error)}`,
        )
        if (performance.now() > untilMs) throw new Refused(error instanceof Unreachable ? INSTANCE_GONE : silent)
      }
      await pause(systemClock, ms, signal)
    }
  }

  /** @throws Refused if the task is lost, or another Error. */
  async #read(signal: AbortSignal): Promise<Task> {
    const task = await (await this.#init.connect()).get(this.#turn.taskId, signal)
    if (task === undefined)
      throw new Refused(lostTask('the agent no longer knows it. It has restarted, or has finished the task long ago'))
    return task
  }
}

const orGone = (error: unknown): Promise<never> =>
  Promise.reject(error instanceof Unreachable ? new Refused(INSTANCE_GONE) : error)
