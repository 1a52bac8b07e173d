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
import { tunnelOf } from '../offer.ts'
import { NOT_CONNECTED } from '../relay/calls/call.ts'
import type { Relay, WatcherRequest } from '../relay/relay.ts'
import { offline } from '../route-call.ts'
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
  /** @param hasOthers another instance would be tried if this one has no room. */
  send(choice: Choice, hasOthers: boolean): Promise<Attempt<T>>
}

export class Dispatcher {
  readonly #clock: Clock
  readonly #tunnels: Pick<Relay, 'has' | 'send'>

  constructor(clock: Clock, tunnels: Pick<Relay, 'has' | 'send'>) {
    this.#clock = clock
    this.#tunnels = tunnels
  }

  isConnected(entity: EntityView): boolean {
    return this.#tunnels.has(tunnelOf(entity))
  }

  async dispatch<T>({ service, signal, tunnelWaitMs, choices, send }: Dispatch<T>): Promise<Attempt<T>> {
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
      const [next = full, other] = left.filter(({ entity }) => this.isConnected(entity))
      const mayWait = this.#clock.monotonicMs() < untilMs
      if (next === undefined && (left.length === 0 || !mayWait)) {
        const last = allowed.value[0]?.entity
        const why = left.length > 0 ? 'its watcher is not connected' : last && healthIn(last).cause
        return refusal ?? beforeSending(offline(service, last, why ?? 'no instance runs'))
      }
      const result = next === undefined ? NOT_CONNECTED : await send(next, other !== undefined)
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
      tried.set(next.entity.id, retry === 'other_then_same' && other === undefined ? 'other_instance' : retry)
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
