import type { Clock, Metrics } from '@rollcall/core'
import { rateLimited } from '@rollcall/http'
import { ok, type Result } from '@rollcall/protocol'
import { TokenBuckets } from '@rollcall/utils'
import type { CallsHost } from '../host.ts'

/** The part of a quota that one call holds. */
export interface Share {
  /** Pays for bytes. Returns 0, or the seconds to wait before trying again. */
  pay(bytes: number): number
  release(): void
}

/** Limits of each caller, or of each agent. */
export class Quota {
  readonly #kind: 'caller' | 'agent'
  readonly #openMax: number
  readonly #open = new Map<string, number>()
  readonly #calls: TokenBuckets
  readonly #bytes: TokenBuckets

  constructor(
    kind: 'caller' | 'agent',
    settings: CallsHost['config']['relay'],
    { clock, metrics }: { clock: Clock; metrics: Metrics },
  ) {
    const onEvicted = (): void => metrics.count('dropped_total', { queue: 'rate_limits', reason: 'table_full' })
    this.#kind = kind
    this.#openMax = settings[`${kind}OpenCalls`]
    this.#calls = new TokenBuckets(clock, settings[`${kind}CallsPerMinute`], onEvicted)
    this.#bytes = new TokenBuckets(clock, settings[`${kind}BytesPerMinute`], onEvicted)
  }

  enter(key: string): Result<Share> {
    const kind = this.#kind
    if ((this.#open.get(key) ?? 0) >= this.#openMax)
      return rateLimited(`this ${kind} has ${this.#openMax} open calls (relay.${kind}_open_calls)`, 1)
    const waitSeconds = this.#calls.take(key)
    if (waitSeconds > 0)
      return rateLimited(`too many calls of this ${kind} (relay.${kind}_calls_per_minute)`, waitSeconds)
    this.#count(key, 1)
    return ok({ pay: (bytes) => this.#bytes.take(key, bytes), release: () => this.#count(key, -1) })
  }

  #count(key: string, change: 1 | -1): void {
    const open = (this.#open.get(key) ?? 0) + change
    if (open === 0) this.#open.delete(key)
    else this.#open.set(key, open)
  }
}
