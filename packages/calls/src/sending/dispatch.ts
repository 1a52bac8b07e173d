/** Sends one request, at most once. It goes to another instance only if the last one provably did not run it (R10). */

import { Readable } from 'node:stream'
import { type CatalogService, type Clock, type EntityView, healthIn, isRouted } from '@rollcall/core'
import type { EntityId, Failure, Result } from '@rollcall/protocol'
import { type JsonObject, ok, readCallAnswer } from '@rollcall/protocol'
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
  /** Its reason must be a failure. */
  readonly signal: AbortSignal
  readonly tunnelWaitMs?: number | undefined
  /** Returns the instances that may take the request, in their order. It is asked again before each try. */
  choices(): Result<readonly Choice[]>
  /** @param hasOthers another instance would be tried if this one has no room. */
  send(choice: Choice, hasOthers: boolean): Promise<Result<T>>
}

/** Why an instance has not run a request. `no_tunnel` and `full` are worth another try at the same one. */
type NotRun = 'no_tunnel' | 'full' | 'no_login' | 'not_sent'

/** Returns undefined if the request may have run, or if no other instance would do better. */
export const whyNotRun = (failure: Failure): NotRun | undefined => {
  const { code, details } = failure
  if (failure === NOT_CONNECTED) return 'no_tunnel'
  if (details?.no_room === true) return 'full'
  if (code === 'login_required' && details?.was_sent !== true) return 'no_login'
  // A watcher that returns the new definition of a tool has a session for the repeated call.
  return code === 'agent_offline' || (code === 'tool_changed' && details?.tool === undefined) ? 'not_sent' : undefined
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

  async dispatch<T>({ service, signal, tunnelWaitMs, choices, send }: Dispatch<T>): Promise<Result<T>> {
    const untilMs = this.#clock.monotonicMs() + (tunnelWaitMs ?? TUNNEL_WAIT_MS)
    const tried = new Map<EntityId, NotRun>()
    let refusal: Failure | undefined
    while (!signal.aborted) {
      const allowed = choices()
      if (!allowed.ok) return allowed
      // Only one watcher has a caller's login, so all are asked.
      const hasTries = [...tried.values()].filter((why) => why !== 'no_login').length < TRIES_MAX
      const left = allowed.value.filter(({ entity }) => hasTries && isRouted(entity) && !tried.has(entity.id))
      const full = allowed.value.find(({ entity }) => tried.get(entity.id) === 'full')
      const [next = full, other] = left.filter(({ entity }) => this.isConnected(entity))
      const mayWait = this.#clock.monotonicMs() < untilMs
      if (next === undefined && (left.length === 0 || !mayWait)) {
        const last = allowed.value[0]?.entity
        const why = left.length > 0 ? 'its watcher is not connected' : last && healthIn(last).cause
        return refusal ?? offline(service, last, why ?? 'no instance runs')
      }
      const result = next === undefined ? NOT_CONNECTED : await send(next, other !== undefined)
      if (result.ok) return result
      if (signal.aborted) break
      const why = whyNotRun(result)
      if (why === undefined) return result
      // The tunnel may just be moving to another node, and the caller's session is behind it.
      if (next === undefined || (why === 'no_tunnel' && mayWait)) {
        await new Promise<void>((resolve) => this.#clock.schedule(POLL_MS, resolve))
        continue
      }
      // A full instance is asked once more, as the last one. It then makes room if it can.
      tried.set(next.entity.id, why === 'full' && other === undefined ? 'not_sent' : why)
      // An instance that has the caller's login and fails says more than those without it.
      if (why === 'no_login') refusal = refusal === undefined || refusal === REPLACED ? result : refusal
      else refusal = result.code === 'agent_offline' ? offline(service, next.entity, result.message) : result
    }
    return signal.reason
  }

  /** Sends a request to the watcher of an instance, and returns the body of its answer. */
  async ask(entity: EntityView, request: WatcherRequest): Promise<Result<Readable>> {
    const answer = await this.#tunnels.send(tunnelOf(entity), request)
    return answer.ok || answer.code !== 'agent_offline' ? answer : NOT_CONNECTED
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
