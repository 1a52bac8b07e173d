/** Sends one request, at most once. It goes to another instance only if the last one provably did not run it (R10). */

import { Readable } from 'node:stream'
import { type CatalogService, type Clock, type EntityView, healthIn, isRouted } from '@rollcall/core'
import {
  type Attempt,
  beforeSending,
  type CallFailure,
  type EntityId,
  type JsonObject,
  ok,
  type Result,
  type Retry,
  readCallAnswer,
} from '@rollcall/protocol'
import { REPLACED } from '../logins/replaced.ts'
import { tunnelOf } from '../services/offer.ts'
import { offline } from '../services/route-call.ts'
import { NOT_CONNECTED } from '../tunnels/call.ts'
import type { Tunnels, WatcherRequest } from '../tunnels/tunnels.ts'
import type { Choice } from './choices.ts'

/** Time for a watcher that has just started, or lost its node, to open its tunnel. */
const TUNNEL_WAIT_MS = 2_000
const POLL_MS = 50
const TRIES_MAX = 8

export interface Dispatch<T> {
  readonly service: CatalogService
  /** Its reason must be a `CallFailure`. */
  readonly signal: AbortSignal
  readonly tunnelWaitMs?: number | undefined
  /** Returns the instances that may take the request, in their order. It is asked again before each try. */
  choices(): Result<readonly Choice[]>
  /** Returns the failing instance that is asked first, if there is one. */
  trialAmong?(choices: readonly Choice[]): Choice | undefined
  send(choice: Choice, turn: Turn): Promise<Attempt<T>>
}

export interface Turn {
  /** Another instance would be tried if this one has no room. */
  readonly hasOthers: boolean
  /** The instance has not passed this request on yet. */
  readonly isFirst: boolean
  /** It is failing, and gets the request only because nothing better is left. */
  readonly isLastResort: boolean
}

const isSound = ({ entity }: Choice): boolean =>
  entity.isFailing !== true && entity.record.profile.callable?.obstacle === undefined

/**
 * An instance that has passed a caller on is still better than one that fails for everybody.
 * @param untried those of `all` that are connected and have not been asked.
 */
const bestOf = (
  all: readonly Choice[],
  untried: readonly Choice[],
  tried: ReadonlyMap<EntityId, Retry>,
): Choice | undefined => {
  const [first] = untried
  if (tried.size === 0 || (first !== undefined && isSound(first))) return first
  const hasPassed = ({ entity }: Choice): boolean => tried.get(entity.id) === 'healthier_then_same'
  return all.findLast((one) => hasPassed(one) && isSound(one)) ?? all.find((one) => one === first || hasPassed(one))
}

export class Dispatcher {
  readonly #clock: Clock
  readonly #tunnels: Pick<Tunnels, 'has' | 'send'>

  constructor(clock: Clock, tunnels: Pick<Tunnels, 'has' | 'send'>) {
    this.#clock = clock
    this.#tunnels = tunnels
  }

  isConnected(entity: EntityView): boolean {
    return this.#tunnels.has(tunnelOf(entity))
  }

  async dispatch<T>({ service, signal, tunnelWaitMs, choices, trialAmong, send }: Dispatch<T>): Promise<Attempt<T>> {
    const untilMs = this.#clock.monotonicMs() + (tunnelWaitMs ?? TUNNEL_WAIT_MS)
    const tried = new Map<EntityId, Retry>()
    let refusal: CallFailure | undefined
    while (!signal.aborted) {
      const allowed = choices()
      if (!allowed.ok) return beforeSending(allowed)
      // Only one watcher has a caller's login, so all are asked.
      const hasTries = [...tried.values()].filter((retry) => retry !== 'login_holder').length < TRIES_MAX
      const left = allowed.value.filter(({ entity }) => hasTries && isRouted(entity) && !tried.has(entity.id))
      const full = allowed.value.find(({ entity }) => tried.get(entity.id) === 'other_then_same')
      const connected = left.filter(({ entity }) => this.isConnected(entity))
      const trial = tried.size === 0 ? trialAmong?.(connected) : undefined
      const next = trial ?? bestOf(allowed.value, connected, tried) ?? full
      const other = connected.find((choice) => choice !== next)
      const mayWait = this.#clock.monotonicMs() < untilMs
      if (next === undefined && (left.length === 0 || !mayWait)) {
        const last = allowed.value[0]?.entity
        const why = left.length > 0 ? 'its watcher is not connected' : last && healthIn(last).cause
        return refusal ?? beforeSending(offline(service, last, why ?? 'no instance runs'))
      }
      const isFirst = next === undefined || !tried.has(next.entity.id)
      const isLastResort = next !== trial && next?.entity.isFailing === true
      const turn = { hasOthers: other !== undefined, isFirst, isLastResort }
      const result = next === undefined ? NOT_CONNECTED : await send(next, turn)
      if (result.ok) return result
      if (signal.aborted) break
      if (result.ran !== 'no' || result.retry === undefined) return result
      const { retry } = result
      // The tunnel may just be moving to another node, and the caller's session is behind it.
      if (next === undefined || (retry === 'same_instance' && mayWait)) {
        await new Promise<void>((resolve) => this.#clock.schedule(POLL_MS, resolve))
        continue
      }
      // A full instance is asked once more, as the last one. It then makes room if it can.
      const isDone = retry === 'other_then_same' ? other === undefined : retry === 'healthier_then_same' && !isFirst
      tried.set(next.entity.id, isDone ? 'other_instance' : retry)
      // An instance that has the caller's login and fails says more than those without it.
      if (retry === 'login_holder') refusal = refusal === undefined || refusal === REPLACED ? result : refusal
      else
        refusal =
          result.code === 'agent_offline' ? beforeSending(offline(service, next.entity, result.message)) : result
    }
    return signal.reason
  }

  /** Sends a request to the watcher of an instance, and returns the body of its answer. */
  async ask(entity: EntityView, request: WatcherRequest): Promise<Attempt<Readable>> {
    const answer = await this.#tunnels.send(tunnelOf(entity), request)
    // No watcher has answered yet, so whatever is worth another try concerns the tunnel.
    return answer.ok || answer.retry === undefined ? answer : NOT_CONNECTED
  }

  /** For a request to the watcher itself, such as a step of a login. */
  async askWatcher(entity: EntityView, path: string, fields: JsonObject, limitMs: number): Promise<Result<JsonObject>> {
    const late = new AbortController()
    const cancel = this.#clock.schedule(limitMs, () => late.abort())
    const text = JSON.stringify({ ...fields, instance: entity.id })
    const answer = await this.ask(entity, { path, caller: String(fields.caller), text, signal: late.signal })
    const result = answer.ok
      ? await readCallAnswer(Readable.from(answer.value, { objectMode: false, encoding: 'utf8' }))
      : answer
    cancel()
    return result.ok ? ok(result.value.value) : result
  }
}
