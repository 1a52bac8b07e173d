/**
 * Chooses among the instances of an exposed service. A relayed request is never sent twice, so no watcher can pass a caller on, and
 * the node itself remembers where the requests of a caller fail (R7, H9).
 */
import { ANONYMOUS, type EntityView, type Principal, routable, routeRankOf } from '@rollcall/core'
import { declaredProtocols, foldText } from '@rollcall/protocol'
import { FailureStreaks } from '@rollcall/utils'
import { partyOf } from '../../health/party.ts'
import { Trials } from '../../health/trials.ts'
import { hashFor } from '../../services/route-call.ts'
import type { RelayInit } from '../init.ts'

/** Outcomes as the log of calls has them. `tool_error` stands for a status of 500 or more. */
const FAILURES: ReadonlySet<string> = new Set(['tool_error', 'call_interrupted', 'agent_offline'])

const keyOf = ({ subject }: Principal, { id }: EntityView): string => `${id} ${subject}`

/** An agent's task and a session of MCP's SSE transport are at one instance, and no header of a request tells at which. */
const keepsState = ({ record: { profile } }: EntityView): boolean =>
  foldText(profile.transport ?? '') === 'sse' || declaredProtocols(profile).includes('a2a')

/** Strangers share a subject, so their addresses tell them apart. */
const ownAmong = (caller: Principal, address: string, among: readonly EntityView[]): EntityView => {
  const who = caller.id === ANONYMOUS.id ? { ...caller, subject: address } : caller
  const ranked = among.map((entity) => ({ entity, rank: hashFor(who, entity) }))
  return ranked.reduce((first, other) => (other.rank < first.rank ? other : first)).entity
}

export class InstanceChoice {
  readonly #init: RelayInit
  readonly #trials: Trials
  readonly #streaks = new FailureStreaks()

  constructor(init: RelayInit) {
    this.#init = init
    this.#trials = new Trials(init.clock)
  }

  /** @param connected the instances that allow the caller and have a tunnel. */
  choose(caller: Principal, address: string, connected: readonly EntityView[]): EntityView | undefined {
    const { registry, random } = this.#init
    const failing = connected.filter(({ isFailing }) => isFailing)
    const party = failing[0] && partyOf(registry, caller, failing[0])
    const trial = party === undefined ? undefined : this.#trials.take(failing, party, () => true)
    if (trial !== undefined) return trial
    const routes = routable(connected)
    const working = routes.filter((entity) => !this.#hasMoved(caller, entity))
    const among = working.length > 0 ? working : routes
    if (among.length > 1 && among.some(keepsState)) return ownAmong(caller, address, among)
    return among[Math.floor(random.next() * among.length)]
  }

  /** Returns true if the requests of a caller fail at the holder of its session, and a new session would begin at a healthy instance. */
  isWorthLeaving(caller: Principal, holder: EntityView, connected: readonly EntityView[]): boolean {
    const isBetter = (other: EntityView): boolean => routeRankOf(other) === 0 && !this.#hasMoved(caller, other)
    const hasFailed =
      holder.isFailing === true ? this.#streaks.has(keyOf(caller, holder)) : this.#hasMoved(caller, holder)
    return hasFailed && connected.some(isBetter)
  }

  onEnd(caller: Principal, entity: EntityView, outcome: string): void {
    const { registry, clock } = this.#init
    if (outcome === 'ok') this.#streaks.end(keyOf(caller, entity))
    else if (FAILURES.has(outcome) && partyOf(registry, caller, entity) !== undefined)
      this.#streaks.onFailure(keyOf(caller, entity), clock.monotonicMs())
  }

  #hasMoved(caller: Principal, entity: EntityView): boolean {
    return this.#streaks.isWaiting(keyOf(caller, entity), this.#init.clock.monotonicMs())
  }
}
