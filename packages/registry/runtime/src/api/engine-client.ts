/** Submits operations and heartbeats to the engine, and resolves with its answers. */
import {
  ANONYMOUS,
  type Answer,
  type Clock,
  type Deed,
  type Log,
  type OperationInput,
  type Random,
  type RegistryInput,
  type RegistryState,
  type RequestContext,
  type Token,
} from '@rollcall/core'
import { type EntityId, type Entry, fail, ok, type Result, recordIn } from '@rollcall/protocol'
import type { Loop } from '../engine/loop.ts'
import { changeOf } from './deeds.ts'
import type { Readiness } from './readiness.ts'

export interface EngineClientInit {
  readonly state: RegistryState
  readonly loop: Loop
  readonly random: Random
  readonly clock: Clock
  readonly log: Log
  readonly readiness: Readiness
  readonly answerTimeoutMs: number
}

export type Written = Result<{ readonly id: EntityId; readonly timeMs: number; readonly entry: Entry | undefined }>

export class EngineClient {
  readonly #init: EngineClientInit

  constructor(init: EngineClientInit) {
    this.#init = init
  }

  /** Passes the answer of a step to the caller that waits for it. */
  resolve(answer: Answer): void {
    if (answer.token instanceof Caller) answer.token.resolve(answer)
  }

  /**
   * Applies a verified operation. Durable when it resolves with success. Every operation passes here, so this is where a
   * managed team demands its token (P6).
   */
  async write(event: (token: Token) => OperationInput, deed: Deed, context: RequestContext): Promise<Written> {
    const { state, loop, readiness, random } = this.#init
    const { requestId, caller = ANONYMOUS } = context
    const { teams } = state.decisions
    // A registration can replace a record that has another owner.
    const heldBy = recordIn(state.entities.get(deed.subject as EntityId)?.entry)?.developerId
    const rejected = readiness.rejectsWrites() ?? teams.denial(deed.team, caller) ?? teams.denial(heldBy, caller)
    if (rejected !== undefined) return rejected
    const change = changeOf(deed, context, random)
    const answer = await loop.unlessFailing(this.ask((token) => Object.assign(event(token), { change })))
    if (answer === 'full') return fail('rate_limited', 'queue full; the request was not applied, retry later')
    if (answer?.kind !== 'operation') return readiness.unfinishedWrite()
    if (!answer.result.ok) return answer.result
    const { id, timeMs } = answer.result.value
    this.#init.log.debug('operation accepted', { requestId, id, timeMs })
    return ok({ id, timeMs, entry: answer.entry })
  }

  /** Logs a change that the engine did not make. */
  record(deed: Deed, context: RequestContext): void {
    const { loop, random, log } = this.#init
    const change = changeOf(deed, context, random)
    if (change !== undefined && !loop.submit({ type: 'change', change }))
      log.warn('queue full; a change is missing from the audit log', { ...deed, by: change.actor.subject })
  }

  /** Submits an event. Resolves with undefined if no answer came in time. */
  ask(event: (token: Token) => RegistryInput): Promise<Answer | undefined | 'full'> {
    const { clock, loop, answerTimeoutMs } = this.#init
    return new Promise((resolve) => {
      const cancel = clock.schedule(answerTimeoutMs, () => resolve(undefined))
      const caller = new Caller((answer) => {
        cancel()
        resolve(answer)
      })
      if (!loop.submit(event(caller))) caller.resolve('full')
    })
  }
}

/**
 * Waits for an answer. There is no map of all callers, because V8 would keep most of them in memory until the next full garbage
 * collection (decision 014).
 */
class Caller {
  readonly resolve: (answer: Answer | 'full') => void

  constructor(resolve: Caller['resolve']) {
    this.resolve = resolve
  }
}
