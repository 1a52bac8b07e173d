/**
 * The streams that tell a caller of changes in what it can call. That depends on records, rules and tunnels, so each stream compares
 * what it has told with a cached answer once a second, which also joins the changes of a restart into one.
 */
import { once } from 'node:events'
import type { Principal } from '@rollcall/core'
import { rateLimited } from '@rollcall/http'
import { type Failure, fail } from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'

const LOOK_MS = 1_000
const LIMITS = { all: 10_000, ofCaller: 2_000 }

export class Watches {
  readonly #host: CallsHost
  readonly #open = new Map<AbortController, () => void>()
  readonly #counts = new Map<string, number>()
  #stopTimer: (() => void) | undefined
  #isStopping = false

  constructor(host: CallsHost) {
    this.#host = host
  }

  /** Returns why the caller cannot open another stream. */
  refusalOf({ subject }: Principal): Failure | undefined {
    if (this.#isStopping) return fail('node_not_ready', 'the node is stopping')
    if ((this.#counts.get(subject) ?? 0) >= LIMITS.ofCaller)
      return rateLimited(`this caller has ${LIMITS.ofCaller} open streams at this node`, 10)
    return this.#open.size >= LIMITS.all ? rateLimited(`this node has ${LIMITS.all} open streams`, 10) : undefined
  }

  /** Calls `look` at once and then each second. Resolves when the caller has left, its token has ended, or the node stops. */
  async watch(caller: Principal, left: AbortSignal, look: () => void): Promise<void> {
    const ending = new AbortController()
    const signal = AbortSignal.any([left, ending.signal])
    look()
    const stopWatching = this.#host.authenticator.watch(caller, () => ending.abort())
    this.#open.set(ending, look)
    this.#count(caller.subject, 1)
    this.#stopTimer ??= this.#host.clock.schedule(LOOK_MS, this.#lookAtAll)
    if (!signal.aborted) await once(signal, 'abort')
    stopWatching()
    this.#count(caller.subject, -1)
    this.#open.delete(ending)
    if (this.#open.size > 0) return
    this.#stopTimer?.()
    this.#stopTimer = undefined
  }

  /** Their clients open them again, at another node. */
  stop(): void {
    this.#isStopping = true
    for (const ending of this.#open.keys()) ending.abort()
  }

  readonly #lookAtAll = (): void => {
    this.#stopTimer = this.#host.clock.schedule(LOOK_MS, this.#lookAtAll)
    for (const look of this.#open.values()) look()
  }

  #count(subject: string, change: 1 | -1): void {
    const count = (this.#counts.get(subject) ?? 0) + change
    if (count === 0) this.#counts.delete(subject)
    else this.#counts.set(subject, count)
  }
}
