/** Sends one request, at most once. It goes to another instance only if the last one provably did not run it (R10). */
import type { Readable } from 'node:stream'
import { type CatalogService, type EntityView, healthIn, isRouted } from '@rollcall/core'
import type { EntityId, Failure, Result } from '@rollcall/protocol'
import type { CallsHost } from './host.ts'
import { tunnelOf } from './offer.ts'
import { offline } from './refusals.ts'
import { NOT_CONNECTED } from './relay/calls/call.ts'
import type { Relay, WatcherRequest } from './relay/relay.ts'

/** Time for a watcher that has just started, or lost its node, to open its tunnel. */
const TUNNEL_WAIT_MS = 2_000
const POLL_MS = 50
const TRIES_MAX = 8
/** Of all results that are arriving. */
const HELD_CHARS_MAX = 256 * 1024 * 1024

export interface Dispatch<Choice extends { readonly entity: EntityView }, T> {
  readonly service: CatalogService
  /** Its reason must be a failure. */
  readonly signal: AbortSignal
  readonly tunnelWaitMs?: number | undefined
  /** Returns the instances that may take the request, in their order. It is asked again before each try. */
  choices(): Result<readonly Choice[]>
  /** @param hasOthers another instance would be tried if this one has no room. */
  send(choice: Choice, hasOthers: boolean): Promise<Result<T>>
}

/** A watcher that returns the new definition of a tool has a session for the repeated call, so no other instance is tried. */
const leadsToNext = ({ code, details }: Failure): boolean =>
  code === 'agent_offline' || details?.no_room === true || (code === 'tool_changed' && details?.tool === undefined)

export class Dispatcher {
  readonly #host: CallsHost
  readonly #relay: Relay
  #heldChars = 0

  constructor(host: CallsHost, relay: Relay) {
    this.#host = host
    this.#relay = relay
  }

  isConnected(entity: EntityView): boolean {
    return this.#relay.has(tunnelOf(entity))
  }

  async dispatch<Choice extends { readonly entity: EntityView }, T>(asked: Dispatch<Choice, T>): Promise<Result<T>> {
    const { service, signal } = asked
    const { clock } = this.#host
    const untilMs = clock.monotonicMs() + (asked.tunnelWaitMs ?? TUNNEL_WAIT_MS)
    const tried = new Set<EntityId>()
    /** They had no room, and are asked once more if no other instance takes the request. */
    const full: Choice[] = []
    let refusal: Failure | undefined
    /** Only one watcher has a caller's login, so all are asked. An instance that has it and fails says more than these. */
    const withoutLogin: Failure[] = []
    while (!signal.aborted) {
      const allowed = asked.choices()
      if (!allowed.ok) return allowed
      const left = allowed.value.filter(
        ({ entity }) => isRouted(entity) && !tried.has(entity.id) && tried.size - withoutLogin.length < TRIES_MAX,
      )
      const [next = full.shift(), other] = left.filter(({ entity }) => this.isConnected(entity))
      const mayWait = clock.monotonicMs() < untilMs
      if (next === undefined && (left.length === 0 || !mayWait)) {
        const last = allowed.value[0]?.entity
        const why = left.length > 0 ? 'its watcher is not connected' : last && healthIn(last).cause
        return refusal ?? withoutLogin[0] ?? offline(service, last, why ?? 'no instance runs')
      }
      const result = next && (await asked.send(next, other !== undefined))
      if (result?.ok) return result
      if (signal.aborted) break
      // The tunnel may just be moving to another node, and the caller's session is behind it.
      if (next === undefined || result === undefined || (mayWait && result.message === NOT_CONNECTED.message)) {
        await new Promise<void>((resolve) => clock.schedule(POLL_MS, resolve))
        continue
      }
      const lacksLogin = result.code === 'login_required' && result.details?.was_sent !== true
      if (!lacksLogin && !leadsToNext(result)) return result
      tried.add(next.entity.id)
      if (lacksLogin) {
        withoutLogin.push(result)
        continue
      }
      if (result.details?.no_room === true && other !== undefined) full.push(next)
      refusal = result.code === 'agent_offline' ? offline(service, next.entity, result.message) : result
    }
    return signal.reason
  }

  /** Sends a request to the watcher of an instance, and returns the text of its answer. */
  async ask(entity: EntityView, request: WatcherRequest): Promise<Result<AsyncIterable<string>>> {
    const answer = await this.#relay.send(tunnelOf(entity), request)
    return answer.ok ? { ...answer, value: this.#textOf(answer.value) } : answer
  }

  /** Counts what has arrived of the present line. */
  async *#textOf(body: Readable): AsyncGenerator<string> {
    let chars = 0
    try {
      for await (const piece of body.setEncoding('utf8') as AsyncIterable<string>) {
        const held = piece.endsWith('\n') ? 0 : chars + piece.length
        this.#heldChars += held - chars
        chars = held
        // Small results still pass, so that large ones break only each other.
        if (this.#heldChars > HELD_CHARS_MAX && chars > piece.length) return
        yield piece
      }
    } finally {
      this.#heldChars -= chars
    }
  }
}
