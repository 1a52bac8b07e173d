/** Takes the calls of one entry, for as long as its owner offers it. */
import { type Entity, pause, systemClock } from '@rollcall/client'
import { type EntityId, fail, type JsonObject, offerDenial, parseDeveloperId, type Result } from '@rollcall/protocol'
import type { Observer } from '../loop/observer.ts'
import type { Shared } from '../loop/shared.ts'
import { below } from '../probes/url-probe.ts'
import type { Target } from '../target.ts'
import { SessionPool } from './session-pool.ts'
import type { IncomingCall, TunnelOwner } from './tunnels.ts'

/** The entry, as of now. */
export interface CalledEntry {
  readonly id: EntityId
  readonly owner: TunnelOwner
  target(): Target
  /** The path of the endpoint, if the address of the target lacks it. */
  path(): string | undefined
  observer(): Observer
  /** Returns why it takes no calls. */
  trouble(): string | undefined
}

const OPEN_CALLS_MAX = 128

const withPath = (target: Target, path: string | undefined): Target =>
  path === undefined || target.address === undefined ? target : { ...target, address: below(target.address, path) }

export class EntryCalls {
  readonly #shared: Shared
  readonly #entry: CalledEntry
  readonly #open = new Set<Promise<unknown>>()
  #pool: SessionPool | undefined
  #poolPath: string | undefined
  #retired: Promise<void> = Promise.resolve()
  #withdraw: (() => void) | undefined

  constructor(shared: Shared, entry: CalledEntry) {
    this.#shared = shared
    this.#entry = entry
  }

  /** Only the record tells the team of an instance that has a secret. Returns false if it has none. */
  offer({ developer_id: developer }: Entity): boolean {
    const { id, owner } = this.#entry
    const team = parseDeveloperId(String(developer))
    if (team !== undefined) this.#withdraw ??= this.#shared.tunnels.offer(team, id, owner, (call) => this.#answer(call))
    return team !== undefined
  }

  /** Gives running calls the time of a drain, and ends all sessions. Later calls open new ones. */
  retire(): Promise<void> {
    const pool = this.#pool
    this.#pool = undefined
    const drained = new AbortController()
    void Promise.allSettled(this.#open).then(() => drained.abort())
    const closed = pause(systemClock, this.#shared.defaults.drainMs, drained.signal).then(() => pool?.close())
    this.#retired = this.#retired.then(() => closed)
    return this.#retired
  }

  stop(): Promise<void> {
    this.#withdraw?.()
    return this.retire()
  }

  async #answer(call: IncomingCall): Promise<Result<JsonObject>> {
    const [target, observer, trouble] = [this.#entry.target(), this.#entry.observer(), this.#entry.trouble()]
    const { tool, teams } = call.request
    // The node has checked the record, but that may be older than what the owner says now.
    if (target.callable === undefined) return fail('forbidden', 'its owner has not made it callable')
    const denial = offerDenial(target.callable, tool, teams)
    if (denial !== undefined) return denial
    if (trouble !== undefined) return fail('agent_offline', trouble)
    if (this.#open.size >= OPEN_CALLS_MAX)
      return fail('rate_limited', `the instance has ${OPEN_CALLS_MAX} open calls; this one was not sent`)
    const path = this.#entry.path()
    if (this.#pool !== undefined && path !== this.#poolPath) void this.retire()
    this.#poolPath = path
    this.#pool ??= new SessionPool(withPath(target, path), this.#shared, observer.localServer)
    const running = this.#pool.call(call)
    this.#open.add(running)
    const result = await running.finally(() => this.#open.delete(running))
    if (!result.ok && result.code === 'tool_changed') observer.readSoon()
    return result
  }
}
