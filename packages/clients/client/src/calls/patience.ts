/** Waits between the tries of a request that is safe to repeat, while nodes or watchers restart. */
import { backoffMs } from '../backoff.ts'
import { type Clock, pause, type Random } from '../clock.ts'
import { RollcallError } from '../errors.ts'

const PASSING: ReadonlySet<string> = new Set([
  ...['unreachable', 'timeout', 'node_not_ready', 'overloaded', 'storage_unavailable', 'internal_error'],
  ...['call_interrupted', 'agent_offline', 'session_ended', 'rate_limited'],
])
const PAUSE_MS_MAX = 2_000
/** A request that has lasted longer has reached its task. A node waits for a watcher at most 10 s. */
const WORKED_MS = 40_000

export class Patience {
  readonly #clock: Clock
  readonly #random: Random
  readonly #limitMs: number
  #failures = 0
  #sinceMs = 0
  #triedMs: number

  /** @param limitMs for how long one try after the other may fail. */
  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }, limitMs: number) {
    this.#clock = clock
    this.#random = random
    this.#limitMs = limitMs
    this.#triedMs = clock.monotonicMs()
  }

  onSuccess(): void {
    this.#failures = 0
  }

  /** Returns when the next try is due. @throws the error, if it will not pass or has lasted too long. */
  async outlast(error: unknown, signal: AbortSignal | undefined): Promise<void> {
    const nowMs = this.#clock.monotonicMs()
    if (this.#failures === 0 || nowMs - this.#triedMs > WORKED_MS) [this.#failures, this.#sinceMs] = [0, nowMs]
    if (!(error instanceof RollcallError) || !PASSING.has(error.code) || nowMs - this.#sinceMs >= this.#limitMs)
      throw error
    const ownMs = Math.min(PAUSE_MS_MAX, backoffMs(this.#failures++, this.#random.next()))
    await pause(this.#clock, Math.max(ownMs, error.retryAfterMs ?? 0), signal)
    signal?.throwIfAborted()
    this.#triedMs = this.#clock.monotonicMs()
  }
}
