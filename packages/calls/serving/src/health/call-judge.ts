/** Counts the calls of one instance for its health, and passes callers on to other instances while theirs fail here (H9, R10b). */

import type { Clock } from '@rollcall/client'
import type { CallFinding, CallHealth } from '@rollcall/client/node'
import {
  type CallEnvelope,
  type CallFailure,
  type CallOutcome,
  calledTool,
  type EndState,
  isListening,
  isRequest,
  methodHas,
  type NotRun,
  notRun,
  objectAt,
  parseHandle,
  type Tool,
  taskStepOf,
  withRetry,
} from '@rollcall/protocol'
import { FailureStreaks, LruMap } from '@rollcall/utils'
import type { Seen } from '../exchange.ts'
import { breaksSchema } from '../tool-calls/tool-exchange.ts'
import { FAILED_TASK, findingOf, NO_ANSWER } from './findings.ts'

const PASSED_ON: NotRun = withRetry('healthier_then_same', notRun('agent_offline', 'its calls fail'))
const CALLERS_MAX = 10_000

/** The node gives an id to the requests that it logs, unlike a list or a ping. The methods for tasks only report on earlier work. */
const isWork = (envelope: CallEnvelope): boolean =>
  envelope.callId !== undefined && !isListening(envelope) && envelope.message?.method?.startsWith('tasks/') !== true

/** The success of a request that only prepares calls says as little as a check does. */
const isJudged = (envelope: CallEnvelope): boolean =>
  isWork(envelope) || methodHas(envelope.message?.method, 'preparesCalls')

export interface RequestEnd {
  readonly end: CallOutcome | CallFailure
  readonly seen: Seen
  /** The caller has given up, but only after the server was silent for longer than the watcher's own time limit. */
  readonly isOverdue: boolean
}

export class CallJudge {
  readonly #health: CallHealth
  readonly #clock: Clock
  readonly #tools: () => readonly Tool[]
  readonly #streaks = new FailureStreaks()
  /** The callers whose last call has failed. */
  readonly #stuck = new LruMap<string, true>(CALLERS_MAX)

  /** @param tools as the registry has them. */
  constructor(health: CallHealth, clock: Clock, tools: () => readonly Tool[]) {
    this.#health = health
    this.#clock = clock
    this.#tools = tools
    health.subscribe(() => {
      // An instance that has recovered takes all its callers back.
      if (health.fault === undefined) this.#streaks.clear()
    })
  }

  /** Returns a refusal if another instance would serve this request better. The node sends it again if there is none. */
  passOn(envelope: CallEnvelope): NotRun | undefined {
    const { caller, session, message, mayMove } = envelope
    const isFailing = this.#health.fault !== undefined
    const hasMoved = this.#streaks.isLong(caller)
    if ((!isFailing && !hasMoved) || message === undefined || !isRequest(message)) return undefined
    if (mayMove !== true) {
      // The caller has nowhere better to go, so its count begins again.
      if (isJudged(envelope)) this.#forget(caller)
      return undefined
    }
    // A client loses its session only after one of its own calls has failed.
    if (session.kind === 'client' && session.id !== undefined)
      return isWork(envelope) && this.#stuck.has(caller) ? PASSED_ON : undefined
    // A trial would cost the caller the session that it has elsewhere.
    if (session.kind === 'window' && session.holder !== undefined) return PASSED_ON
    const mayTry = isFailing
      ? this.#health.takesTrial(isWork(envelope))
      : !this.#streaks.isWaiting(caller, this.#clock.monotonicMs())
    if (!mayTry) return PASSED_ON
    this.#stuck.delete(caller)
    return undefined
  }

  /** Never rejects. */
  async onRequestEnd(envelope: CallEnvelope, { end, seen, isOverdue }: RequestEnd): Promise<void> {
    if (!isJudged(envelope)) return
    const { message } = envelope
    const values = objectAt(message?.params, 'arguments')
    const namesTask = (taskStepOf(envelope)?.id ?? parseHandle(values.task)) !== undefined
    const finding = isOverdue && !namesTask ? NO_ANSWER : findingOf(end, seen)
    // A caller can ask for the end of a task many times, and `onTaskEnd` counts it once.
    if (finding === undefined || (namesTask && (finding === 'success' || finding.is === 'error'))) return
    if (finding === 'success') return isWork(envelope) ? this.#add(envelope, finding) : undefined
    // Many servers answer invalid arguments with an internal error.
    const name = finding.is === 'proof' ? undefined : calledTool(message)
    const tool = name === undefined ? undefined : this.#tools().find((one) => one.name === name)
    if (!(await breaksSchema(tool, values))) this.#add(envelope, finding)
  }

  /** For a task that has outlasted the call that began it. One that is rejected or canceled says nothing about its server. */
  onTaskEnd(begunBy: CallEnvelope, state: EndState): void {
    if (state === 'completed') this.#add(begunBy, 'success')
    else if (state === 'failed') this.#add(begunBy, FAILED_TASK)
  }

  #add({ caller, party }: CallEnvelope, finding: CallFinding): void {
    this.#health.add(party, finding)
    if (finding === 'success') return this.#forget(caller)
    this.#stuck.set(caller, true)
    if (finding.is !== 'error' && party !== undefined) this.#streaks.onFailure(caller, this.#clock.monotonicMs())
  }

  #forget(caller: string): void {
    this.#streaks.end(caller)
    this.#stuck.delete(caller)
  }
}
