/** The sessions of the callers of one instance. Over stdio, each is a process. */
import { reasonOf } from '@rollcall/client'
import { type Failure, fail, type JsonObject, type Result, type Tool } from '@rollcall/protocol'
import { withoutAddress } from '../loop/advice.ts'
import type { Shared } from '../loop/shared.ts'
import { publishable } from '../probes/requests.ts'
import { namedSecrets, withoutSecrets } from '../probes/secrets.ts'
import type { StdioServer } from '../probes/stdio.ts'
import type { Target } from '../target.ts'
import type { Session } from './session.ts'
import type { IncomingCall } from './tunnels.ts'

const IDLE_MS = 600_000
const SESSIONS_MAX = 1_000
const PROCESSES_MAX = 32

interface Seat {
  readonly session: Promise<Session>
  readonly ending: AbortController
  calls: number
  cancelIdle?: () => void
}

export class SessionPool {
  readonly #target: Target
  readonly #shared: Pick<Shared, 'clock' | 'defaults'>
  readonly #checked: StdioServer | undefined
  /** By caller. */
  readonly #seats = new Map<string, Seat>()
  /** Also those that take no more calls, until they have ended. */
  readonly #all = new Set<Seat>()
  #isClosed = false

  /** @param checked the process that the watcher checks, if the server runs over stdio. */
  constructor(target: Target, shared: Pick<Shared, 'clock' | 'defaults'>, checked: StdioServer | undefined) {
    this.#target = { ...target, timeoutMs: target.timeoutMs ?? shared.defaults.timeoutMs }
    this.#shared = shared
    this.#checked = checked
  }

  async call(call: IncomingCall): Promise<Result<JsonObject>> {
    const caller = this.#target.isShared === true ? '' : call.request.caller
    const hadSession = this.#seats.has(caller)
    let result = await this.#callAs(caller, call)
    // A server that has restarted has forgotten its sessions.
    if (hadSession && !result.ok && result.code === 'agent_offline' && !call.signal.aborted)
      result = await this.#callAs(caller, call)
    if (result.ok) return result
    const { secrets = [], command, env } = this.#target
    const message = withoutAddress(
      withoutSecrets(result.message, [...secrets, ...namedSecrets(command, env)]),
      this.#target,
    )
    return { ...result, message: publishable(message, this.#target) }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#all].map((seat) => this.#end(seat)))
  }

  async #callAs(caller: string, call: IncomingCall): Promise<Result<JsonObject>> {
    const seat = this.#seats.get(caller) ?? this.#open(caller)
    if ('code' in seat) return seat
    seat.cancelIdle?.()
    seat.calls++
    try {
      let session: Session
      let live: Tool | undefined
      try {
        session = await seat.session
        live = await session.definitionOf(call)
      } catch (error) {
        if (!call.signal.aborted && this.#seats.get(caller) === seat) this.#seats.delete(caller)
        return fail('agent_offline', `its server cannot be used: ${reasonOf(error)}`)
      }
      return await session.call(call, live)
    } finally {
      if (--seat.calls === 0) this.#onIdle(caller, seat)
    }
  }

  #open(caller: string): Seat | Failure {
    if (this.#isClosed) return fail('agent_offline', 'the instance is stopping')
    const [max, what] = this.#checked === undefined ? [SESSIONS_MAX, 'sessions'] : [PROCESSES_MAX, 'processes']
    if (this.#seats.size >= max)
      return fail(
        'rate_limited',
        `the instance has ${max} ${what} of other callers, and takes no new one until one is idle for ${IDLE_MS / 60_000} minutes`,
      )
    const ending = new AbortController()
    // Loading the official client is slow.
    const session = import('./open-session.ts').then(({ openSession }) =>
      openSession(this.#target, this.#checked, ending.signal),
    )
    const seat = { session, ending, calls: 0 }
    this.#seats.set(caller, seat)
    this.#all.add(seat)
    return seat
  }

  #onIdle(caller: string, seat: Seat): void {
    if (this.#seats.get(caller) !== seat || this.#isClosed) return void this.#end(seat)
    seat.cancelIdle = this.#shared.clock.schedule(IDLE_MS, () => {
      this.#seats.delete(caller)
      void this.#end(seat)
    })
  }

  async #end(seat: Seat): Promise<void> {
    seat.cancelIdle?.()
    seat.ending.abort()
    await Promise.allSettled([seat.session.then((session) => session.close())])
    this.#all.delete(seat)
  }
}
