import { ANONYMOUS, type Principal } from '@rollcall/core'
import type { RelayInit } from '../../host.ts'
import type { Destination } from '../routing/locator.ts'
import type { CallResult } from './call.ts'

/** Pairs of team and agent with series of their own. Users choose both, so their number has no other bound. */
const PAIRS_MAX = 1_000

export interface CallFacts {
  readonly principal: Principal
  readonly address: string
  readonly requestId: string
  readonly method: string
  readonly startedMs: number
  /** Undefined if the call was refused before an agent was found. */
  readonly destination?: Destination
}

/** Records who called whom and the outcome. Paths, headers and bodies are content, and stay out. */
export class CallLog {
  readonly #init: RelayInit
  readonly #pairs = new Set<string>()

  constructor(init: RelayInit) {
    this.#init = init
  }

  record(facts: CallFacts, result: CallResult, wasSent: boolean): void {
    const { metrics, clock, log, record } = this.#init
    const { principal, address, requestId, method, destination } = facts
    const { outcome, sentBytes, receivedBytes } = result
    const { team, agent } = this.#pairOf(facts)
    metrics.count('relay_calls_total', { team, agent, outcome })
    metrics.count('relay_bytes_total', { direction: 'to_agent' }, sentBytes)
    metrics.count('relay_bytes_total', { direction: 'to_caller' }, receivedBytes)
    const durationMs = Math.round(clock.monotonicMs() - facts.startedMs)
    const fields = {
      caller: principal.subject,
      address,
      agent: destination?.id,
      method,
      ...result,
      durationMs,
      requestId,
    }
    // Strangers can cause refusals at will, so the log may omit some.
    if (wasSent) record('call relayed', fields)
    else log.info('call refused', fields)
  }

  #pairOf({ principal, destination }: CallFacts): { readonly team: string; readonly agent: string } {
    // Those who read the metrics of a private node need not be allowed to read its entities.
    if (!this.#init.mayRead(ANONYMOUS)) return { team: '', agent: '' }
    const team = principal.teams[0] ?? (principal.id === ANONYMOUS.id ? 'anonymous' : 'none')
    const agent = destination?.name ?? ''
    const pair = `${team} ${agent}`
    if (this.#pairs.size < PAIRS_MAX) this.#pairs.add(pair)
    return this.#pairs.has(pair) ? { team, agent } : { team: 'other', agent: 'other' }
  }
}
