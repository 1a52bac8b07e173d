/** Submits operations and heartbeats to the engine, and resolves with its answers. */
import type { Answer, Clock, Log, RegistryInput, RequestContext, Token } from '@rollcall/core'
import { type EntityId, type Entry, fail, ok, type Result } from '@rollcall/protocol'
import type { Loop } from '../engine/loop.ts'
import type { Readiness } from './readiness.ts'

export interface EngineClientInit {
  readonly loop: Loop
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

  /** Applies a verified operation. Durable when it resolves with success. */
  async write(event: (token: Token) => RegistryInput, { requestId }: RequestContext): Promise<Written> {
    const rejected = this.#init.readiness.rejectsWrites()
    if (rejected !== undefined) return rejected
    const answer = await this.ask(event)
    if (answer === 'full') return fail('rate_limited', 'queue full; the request was not applied, retry later')
    if (answer?.kind !== 'operation')
      return fail('timeout', 'no answer in time; read the entity to see if the request was applied')
    if (!answer.result.ok) return answer.result
    const { id, timeMs } = answer.result.value
    this.#init.log.debug('operation accepted', { requestId, id, timeMs })
    return ok({ id, timeMs, entry: answer.entry })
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
