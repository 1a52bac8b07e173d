import { ANONYMOUS, type Principal } from '@rollcall/core'
import type { CallResult } from '../../tunnels/call.ts'
import type { RelayInit } from '../init.ts'

/** Pairs of team and agent with series of their own. Users choose both, so their number has no other bound. */
const PAIRS_MAX = 1_000

/** The metrics of the calls that enter the relay at this node. */
export class CallCounts {
  readonly #init: RelayInit
  readonly #pairs = new Set<string>()

  constructor(init: RelayInit) {
    this.#init = init
  }

  /** @param name of the agent; empty if none was found. */
  count(principal: Principal, name: string, { outcome, sentBytes, receivedBytes }: CallResult): void {
    const { metrics } = this.#init
    const { team, agent } = this.#pairOf(principal, name)
    metrics.count('relay_calls_total', { team, agent, outcome })
    metrics.count('relay_bytes_total', { direction: 'to_agent' }, sentBytes)
    metrics.count('relay_bytes_total', { direction: 'to_caller' }, receivedBytes)
  }

  #pairOf(principal: Principal, agent: string): { readonly team: string; readonly agent: string } {
    // Those who read the metrics of a private node need not be allowed to read its entities.
    if (!this.#init.mayRead(ANONYMOUS)) return { team: '', agent: '' }
    const team = principal.teams[0] ?? (principal.id === ANONYMOUS.id ? 'anonymous' : 'none')
    const pair = `${team} ${agent}`
    if (this.#pairs.size < PAIRS_MAX) this.#pairs.add(pair)
    return this.#pairs.has(pair) ? { team, agent } : { team: 'other', agent: 'other' }
  }
}
