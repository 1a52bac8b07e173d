/**
 * One task of one caller. Its stream stays open between two waits, because the task that an agent
 * stores says less: it can lack the question or the reason of a failure, and never tells which chunks belong together.
 */

import { EndpointFault, pause, reasonOf, systemClock } from '@rollcall/client'
import type { EndState, TaskState } from '@rollcall/protocol'
import {
  GONE_BEFORE,
  INSTANCE_GONE,
  isOpenTask,
  type JsonObject,
  lostTask,
  mayHaveRun,
  notRun,
  SEEN_END,
} from '@rollcall/protocol'
import {
  following,
  LOST_ANSWER,
  MESSAGE_BYTES_MAX,
  NotSent,
  Refused,
  TooMuch,
  tooMuch,
  Unreachable,
  untilAborted,
} from '@rollcall/upstream'
import type { Made } from '../tasks/chunk-feed.ts'
import type { FollowedTask } from '../tasks/task-ends.ts'
import type { Opened, TaskName } from '../tasks/task-ids.ts'
import type { Agent } from '../types.ts'
import { mannerFor } from './agent.ts'
import type { AgentClient } from './agent-client.ts'
import { AgentError } from './answers.ts'
import { answerTo } from './questions.ts'
import { type Mark, type Report, seenOf, UNSEEN } from './report.ts'
import { IDLE_STREAMS, type Outcome, type TaskMemory } from './task-memory.ts'
import { asksTheSame, hasAnswer, Turn, tellsOfAnswers } from './turn.ts'
import type { Task, Update } from './updates.ts'

export interface Wait {
  /** Ends the wait, and not the task. */
  readonly signal: AbortSignal
  readonly onProgress: (text: string) => void
  /** Called after each event or reading that leaves the task at work. */
  readonly onUpdate?: (task: AgentTask) => void
}

/** What comes with a message to a task, apart from its parts. */
export interface Answering {
  /** From the id: what the caller has seen. */
  readonly seen: string | undefined
  /** Only such an id can say that. */
  readonly isSealed: boolean
  /** A program may repeat an answer, so that is only for the question in its id. And its result has the artifacts of all turns. */
  readonly isProgram: boolean
  /** An earlier try may have reached the agent. */
  readonly isRepeat: boolean
}

export interface TaskInit {
  readonly agent: Agent
  readonly pod: string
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
/** Silence after which a stream is checked, because it can hang, or stay open after the answer. */
const QUIET_MS = 10_000
/** A task that waits for an answer rarely ends by itself, so it is looked at only this often. */
const UNANSWERED_MS = 300_000
const BUSY = notRun(
  'validation_failed',
  'the task is still running, so the message was not sent; wait for it, or cancel it',
)

const MAY_HAVE_ANSWER = mayHaveRun(
  'agent_error',
  'the agent may already have this answer, so it was not sent again: its watcher has restarted, and the agent keeps no history. Follow the task, and answer again if it still asks',
)

const SILENT: Report = {
  state: 'working',
  content: [],
  remark: 'That is only a guess: the agent has not answered during this wait.',
}
const MOVED_ON: Report = { state: 'working', content: [], remark: UNSEEN }
const BROKEN_OFF: Report = {
  state: 'working',
  content: [],
  caution:
    'The stream of the agent has broken off without a reason. An agent that has crashed can show its task as running for ever.',
}
const LEFT_OPEN = 'The agent has not ended its answer, which may therefore be incomplete.'

const isForOneQuestion = ({ seen, isProgram, isSealed }: Answering): boolean =>
  isProgram && isSealed && seen !== SEEN_END

export class AgentTask implements FollowedTask {
  /** Its end has been told to the caller. */
  isOver = false
  readonly #init: TaskInit
  readonly #memory: TaskMemory
  readonly #waiters = new Set<Waiter>()
  readonly #ending = Promise.withResolvers<EndState>()
  /** When it was last seen to wait for an answer, unless it has got one since. */
  #askingMs = Number.NEGATIVE_INFINITY
  #turn = new Turn()
  /** The request with the latest message, while it is open. */
  #request: { readonly ending: AbortController; readonly isStream: boolean } | undefined
  #progress = ''
  #heardMs = 0
  /** The agent cannot be asked for its outcome again: it was a plain message, or an error. */
  #hasOwnEnd = false
  /** Another watcher, or this one before a restart, may have sent the latest message. */
  #isTakenUp = false
  /** The last question that the caller was shown. */
  #shown: Mark | undefined
  /** The question that the latest message has answered. No further message may answer it, unless that one has not arrived. */
  #answered: Mark | undefined

  constructor(init: TaskInit, memory: TaskMemory) {
    this.#init = init
    this.#memory = memory
  }

  get isNamed(): boolean {
    return this.#turn.taskId !== ''
  }

  /** The agent has the latest message, and can be asked for its task from now on. */
  get isHeld(): boolean {
    return this.isNamed && this.#turn.isTaken && !this.#turn.endsWithMessage
  }

  /** Undefined while the agent has said nothing by which the task or its conversation could be found again. */
  get name(): TaskName | undefined {
    const { taskId, contextId } = this.#turn
    return this.isNamed || this.isOver ? { taskId, contextId, pod: this.#init.pod } : undefined
  }

  /** What the caller has been shown last, for its id. */
  get seen(): string | undefined {
    return this.isOver ? SEEN_END : seenOf(this.#shown)
  }

  get made(): Made {
    return this.#turn.made
  }

  get hasRequest(): boolean {
    return this.#request !== undefined
  }

  get isInUse(): boolean {
    return this.hasRequest || this.#waiters.size > 0
  }

  get ended(): Promise<EndState> {
    return this.#ending.promise
  }

  /** Sends the first message. Returns undefined if the wait has ended first. @param earlier a task on which it follows up. @throws Error */
  begin(parts: readonly JsonObject[], wait: Wait, earlier?: TaskName): Promise<Report | undefined> {
    return this.#send(parts, new Turn('', earlier?.contextId), wait, earlier?.taskId)
  }

  /** Takes a task up that another watcher has begun, or this one before a restart. Returns false if the agent lacks it. @throws Error */
  async recover({ taskId, contextId, isFromHere }: Opened, hasSeenEnd: boolean, signal: AbortSignal): Promise<boolean> {
    const task = taskId === '' ? undefined : await (await this.#init.connect()).get(taskId, signal)
    // An agent that counts its tasks gives the same id to another caller after its restart.
    const isStored = task !== undefined && ['', contextId].includes(task.contextId)
    ;[this.#turn, this.isOver, this.#hasOwnEnd] = [new Turn(isStored ? taskId : '', contextId), hasSeenEnd, !isStored]
    this.#isTakenUp = true
    // A conversation can go on without its last task, but only at the agent that has had it.
    return isStored || (hasSeenEnd && isFromHere)
  }

  /** Returns true if a message begins a new task in the same conversation, because the caller has seen the end of this one. */
  isFollowedUp(answering: Answering): boolean {
    return this.isOver && !isForOneQuestion(answering)
  }

  /** Answers the question that the caller has seen. @throws Error */
  async reply(parts: readonly JsonObject[], answering: Answering, wait: Wait): Promise<Report | undefined> {
    const [before, kept] = [this.#turn, this.#memory.unseen.peek(this)]
    const [{ seen, isProgram }, isExact] = [answering, isForOneQuestion(answering)]
    // The caller has seen it at another watcher.
    if (seen !== undefined && kept !== undefined && !(kept instanceof Error) && seen === seenOf(kept.mark))
      this.#told(kept)
    if (isExact && this.hasRequest) return MOVED_ON
    if (this.isOver || this.#hasOwnEnd || this.#memory.unseen.peek(this))
      return this.wait(wait).then((report) => report && { ...report, remark: UNSEEN })
    if (this.hasRequest || !this.isNamed) throw new Refused(BUSY)
    // Read first: Zynd's SDKs start a new task for an id that they have forgotten.
    const task = await this.#read(wait.signal).catch((error: unknown) => {
      if (error instanceof Unreachable || error instanceof Refused) return orGone(error)
      // Some agents cannot be asked for a task at all.
      if (error instanceof AgentError && this.#shown && this.#init.agent.zyndKey === undefined) return undefined
      throw new NotSent(`does not tell the state of the task: ${reasonOf(error)}`)
    })
    if (this.#turn !== before) throw new Refused(BUSY)
    const report = task && before.take(task)
    const remembered = isExact && seen !== seenOf(this.#shown) ? undefined : this.#shown
    const shown = remembered ?? (seen === seenOf(report?.mark) ? report?.mark : undefined)
    before.forget()
    // Only an answer ends a question, so a stored task that still works is behind its stream.
    const isBehind = report === undefined && shown?.state === 'input_required' && !(task && hasAnswer(task))
    if (shown !== undefined && (task === undefined || isBehind || asksTheSame(shown, report?.mark))) {
      if (answering.isRepeat && this.#isTakenUp && !(task && tellsOfAnswers(task))) throw new Refused(MAY_HAVE_ANSWER)
      const turn = new Turn(before.taskId, before.contextId, report?.mark ?? shown)
      if (isProgram && task !== undefined) turn.keep(task)
      this.#shown = shown
      return this.#send(answerTo(shown.questions, parts), turn, wait)
    }
    if (report !== undefined) return { ...this.#told(report), remark: UNSEEN }
    if (isExact) return MOVED_ON
    throw new Refused(BUSY)
  }

  /** Returns the question or the result, or undefined if the wait has ended first. @throws Error */
  wait(wait: Wait): Promise<Report | undefined> {
    return following([wait.signal], async (ending) => {
      const seen: { outcome?: Report | Error } = {}
      const end = (outcome: Report | Error): void => {
        seen.outcome ??= outcome
        ending.abort()
      }
      const waiter = { ...wait, end, hasHeard: this.#request?.isStream === true && this.#turn.isTaken }
      this.#waiters.add(waiter)
      this.#memory.idle.delete(this)
      const known = this.#knownOutcome()
      if (known !== undefined) end(known)
      else if (this.#progress !== '') wait.onProgress(this.#progress)
      if (known === undefined) wait.onUpdate?.(this)
      await this.#poll(ending.signal).catch((error: Error) => ending.signal.aborted || end(error))
      this.#waiters.delete(waiter)
      this.#rest()
      const { outcome } = seen
      if (outcome instanceof Error) this.isOver ||= this.#hasOwnEnd
      if (outcome instanceof Error) throw outcome
      if (outcome !== undefined) return this.#told(outcome)
      if (this.isNamed && !waiter.hasHeard) return SILENT
      return this.#turn.isBrokenOff ? BROKEN_OFF : undefined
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
    this.#memory.unseen.delete(this)
    const turn = this.#turn
    const [canceled] = await Promise.allSettled([this.#init.connect().then((one) => one.cancel(turn.taskId, signal))])
    const task = ('value' in canceled && canceled.value) || (await this.#read(signal).catch(orGone))
    const report = turn.take(task)
    if (report !== undefined && !isOpenTask(report.state)) {
      this.#end(report, false)
      return this.#told(report)
    }
    if ('value' in canceled) return this.wait(wait)
    throw new Refused(mayHaveRun('agent_error', `the agent does not cancel the task: ${reasonOf(canceled.reason)}`))
  }

  /** Finds an end while nobody waits. That also keeps the result, which some agents forget after a few minutes. @throws Error */
  async look(signal: AbortSignal): Promise<'lost' | undefined> {
    const turn = this.#turn
    if (this.#waiters.size > 0 || performance.now() - this.#askingMs < UNANSWERED_MS) return undefined
    if (this.#request?.isStream && turn.isTaken) await this.#checkStream(signal)
    if (this.hasRequest || !this.isNamed || this.#hasOwnEnd) return undefined
    const task = await (await this.#init.connect()).get(turn.taskId, signal)
    if (task === undefined) return 'lost'
    if (turn !== this.#turn || this.isInUse) return undefined
    if (task.status.state === 'input_required') this.#askingMs = performance.now()
    if (!isOpenTask(task.status.state)) this.#take(task)
    return undefined
  }

  /** Closes the request that is open. */
  close(): void {
    this.#request?.ending.abort()
    this.#request = undefined
    this.#memory.idle.delete(this)
  }

  /** From now on, it relies on what the agent stores. */
  release(): void {
    this.close()
    this.#turn.forget()
    this.#progress = ''
  }

  /** A question that the caller has seen is read again, because the task may have gone on, as after an authorization. */
  #knownOutcome(): Outcome | undefined {
    const { unseen, seen } = this.#memory
    const kept = unseen.get(this) ?? (this.isOver ? seen.get(this) : undefined)
    if (kept !== undefined || !this.#hasOwnEnd) return kept
    return new Refused(
      lostTask(this.isOver ? 'its result was returned by an earlier call' : 'its result is no longer kept'),
    )
  }

  #send(parts: readonly JsonObject[], turn: Turn, wait: Wait, earlier = ''): Promise<Report | undefined> {
    const { taskId, contextId } = turn
    const manner = mannerFor(this.#init.agent, taskId === '')
    const request = { ending: new AbortController(), isStream: manner === 'stream' }
    const { signal } = request.ending
    ;[this.#turn, this.#request, this.#progress, this.#hasOwnEnd, this.isOver] = [turn, request, '', false, false]
    ;[this.#answered, this.#shown] = [this.#shown, undefined]
    this.#askingMs = Number.NEGATIVE_INFINITY
    this.#isTakenUp = false
    for (const kept of [this.#memory.unseen, this.#memory.seen]) kept.delete(this)
    const said = { parts, taskId, contextId, referenceTaskIds: earlier === '' ? [] : [earlier] }
    const follow = async (): Promise<void> => {
      for await (const update of (await this.#init.connect()).send(said, manner, signal)) {
        if (turn.hasEarlier && update.kind === 'status') await this.#rereadEarlier(turn, update.status.state, signal)
        if (!signal.aborted) this.#take(update)
        if (signal.aborted) return
      }
      if (turn.endsWithMessage) await this.#endWithMessage(turn, signal)
      else if (turn.taskId === '') throw new EndpointFault(LOST_ANSWER)
    }
    const timer = setTimeout(() => this.#onBreak(new EndpointFault('did not answer within an hour')), REQUEST_MS_MAX)
    timer.unref()
    void untilAborted(signal, follow())
      .catch((error: unknown) => signal.aborted || this.#onBreak(error))
      .finally(() => {
        clearTimeout(timer)
        if (this.#request !== request) return
        this.close()
        this.#rest()
      })
    return this.wait(wait)
  }

  /** No stream says that an artifact is gone, as the one in which LangGraph has asked its question. */
  async #rereadEarlier(turn: Turn, state: TaskState, signal: AbortSignal): Promise<void> {
    if (state === 'working') return
    const [read] = await Promise.allSettled([this.#read(signal)])
    if ('value' in read && read.value.status.state === state) turn.keep(read.value)
  }

  /** "On it" is no answer if the task has failed afterwards. But some agents answer with a message, and never end their task. */
  async #endWithMessage(turn: Turn, signal: AbortSignal): Promise<void> {
    const [read] = await Promise.allSettled([turn.hasStatus ? this.#read(signal) : undefined])
    const task = 'value' in read ? read.value : undefined
    if (signal.aborted) return
    if (task !== undefined && task.status.state !== 'working' && !turn.isStale(task.status)) return this.#take(task)
    this.#end({ ...turn.complete(), ...(turn.hasStatus && { caution: LEFT_OPEN }) }, true)
  }

  #told(report: Report): Report {
    this.#noteState(report.state)
    this.isOver = !isOpenTask(report.state)
    this.#shown = this.isOver ? undefined : report.mark
    this.#memory.markSeen(this, report)
    return report
  }

  /** The request with the message has failed. If the agent has the message all the same, the waits ask for its task instead. */
  #onBreak(error: unknown): void {
    const turn = this.#turn
    if (turn.isTaken && error instanceof AgentError) return this.#end(turn.fail(error.message), !this.isNamed)
    if (turn.isOneMessage && !(error instanceof TooMuch))
      return this.#end({ ...turn.complete(), caution: LEFT_OPEN }, true)
    if (turn.isTaken && turn.taskId !== '') {
      turn.isBrokenOff = !(error instanceof TooMuch)
      this.close()
      return this.#rest()
    }
    if (turn.taskId === '' && turn.chars > 0 && !(error instanceof TooMuch))
      return this.#end(turn.fail(`The answer is incomplete, or is not A2A: ${reasonOf(error)}.`), true)
    turn.reopen()
    this.#shown = this.#answered
    const advice =
      error instanceof AgentError && !error.isOfProtocol
        ? '. Its team can check its address with `rollcall doctor`'
        : ''
    const refusal = mayHaveRun(
      'agent_error',
      `the task may have begun, and the agent answered with an error: ${reasonOf(error)}${advice}`,
    )
    this.#end(
      error instanceof EndpointFault || error instanceof Refused ? error : new Refused(refusal, { cause: error }),
      turn.taskId === '',
    )
  }

  #take(update: Update): void {
    const turn = this.#turn
    const report = turn.take(update)
    for (const waiter of this.#waiters) waiter.hasHeard = true
    this.#heardMs = performance.now()
    const seen = this.#memory.seen.peek(this)
    // The stream may have said more about this question than the stored task.
    if (report !== undefined)
      return this.#end(seen && asksTheSame(this.#shown, report.mark) ? seen : report, turn.taskId === '')
    if (turn.chars > MESSAGE_BYTES_MAX) throw tooMuch()
    this.#tellProgress()
    for (const { onUpdate } of this.#waiters) onUpdate?.(this)
    this.#rest()
  }

  #tellProgress(): void {
    const { progress } = this.#turn
    if (progress !== '' && progress !== this.#progress) for (const { onProgress } of this.#waiters) onProgress(progress)
    this.#progress = progress
  }

  #end(outcome: Outcome, isOwn: boolean): void {
    if (!(outcome instanceof Error)) this.#noteState(outcome.state)
    else if (isOwn) this.#noteState('failed')
    this.#hasOwnEnd = isOwn
    if (isOwn || !(outcome instanceof Error)) this.#memory.unseen.set(this, outcome)
    this.release()
    for (const { end } of this.#waiters) end(outcome)
  }

  #noteState(state: TaskState): void {
    if (state === 'input_required') this.#askingMs = performance.now()
    else if (state !== 'working' && state !== 'auth_required') this.#ending.resolve(state)
  }

  /** Once nobody waits, it keeps only a stream of moderate size, or a request whose task cannot be asked for. */
  #rest(): void {
    if (this.#waiters.size > 0 || (this.hasRequest && !(this.#turn.isTaken && this.isNamed))) return
    const isSmall = this.#turn.chars <= IDLE_STREAMS.charsMax
    if (isSmall && (this.hasRequest || this.#turn.endsWithMessage)) this.#memory.idle.set(this, true)
    else this.release()
  }

  /** Asks for the state whenever no stream tells it. Runs until the signal aborts. @throws Error */
  async #poll(signal: AbortSignal): Promise<void> {
    let untilMs: number | undefined
    for (let ms = POLL_MS.first; !signal.aborted; ms = Math.min(2 * ms, POLL_MS.max)) {
      const turn = this.#turn
      try {
        if (this.#request?.isStream && turn.isTaken) await this.#checkStream(signal)
        const task =
          turn.taskId === '' || this.#request?.isStream || signal.aborted ? undefined : await this.#read(signal)
        if (task !== undefined && turn === this.#turn && !signal.aborted) this.#take(task)
        untilMs = undefined
      } catch (error) {
        // Only the question for the state has failed. The agent has the message, so no other instance may get it.
        if (error instanceof Refused) throw new Refused(mayHaveRun(error.failure.code, error.failure.message))
        if (error instanceof TooMuch) throw error
        untilMs ??= performance.now() + FAILING_MS_MAX
        const silent = mayHaveRun(
          'agent_error',
          `the task may go on, but the agent does not tell its state: ${reasonOf(error)}`,
        )
        if (performance.now() > untilMs) throw new Refused(error instanceof Unreachable ? INSTANCE_GONE : silent)
      }
      await pause(systemClock, ms, signal)
    }
  }

  /** Closes a stream that stays silent although the agent has finished, or is gone. */
  async #checkStream(signal: AbortSignal): Promise<void> {
    // "On it" looks like an answer, so the result waits for more. Meanwhile the caller can already read the message.
    this.#turn.showMessage()
    this.#tellProgress()
    if (performance.now() - this.#heardMs < QUIET_MS) return
    const [turn, checkedMs] = [this.#turn, performance.now()]
    this.#heardMs = checkedMs
    const [read] = await Promise.allSettled([this.isNamed ? this.#read(signal) : undefined])
    const status = 'value' in read ? read.value?.status : undefined
    // The last events may be on their way.
    await pause(systemClock, POLL_MS.max, signal)
    if (signal.aborted || this.#heardMs !== checkedMs) return
    const isNews = status !== undefined && !turn.isStale(status)
    if (!isNews && turn.endsWithMessage) this.#end({ ...turn.complete(), caution: LEFT_OPEN }, true)
    else if ((isNews && status.state !== 'working') || ('reason' in read && read.reason instanceof Unreachable))
      this.close()
  }

  /** @throws Refused if the task is lost, or another Error. */
  async #read(signal: AbortSignal): Promise<Task> {
    const task = await (await this.#init.connect()).get(this.#turn.taskId, signal)
    if (task !== undefined) return task
    this.#ending.resolve('lost')
    throw new Refused(lostTask('the agent no longer knows it. It has restarted, or has finished the task long ago'))
  }
}

/** For a reading that comes before the caller's message. */
const orGone = (error: unknown): Promise<never> =>
  Promise.reject(error instanceof Unreachable ? new Refused(GONE_BEFORE) : error)
