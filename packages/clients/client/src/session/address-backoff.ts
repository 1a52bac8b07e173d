/**
 * Backoff for each address of the registry. An address that never answers, such as a name that only containers resolve,
 * does not delay the attempts at the others.
 */
import { backoffMs } from '../backoff.ts'
import type { Roster } from '../roster.ts'

interface Failures {
  readonly count: number
  readonly retryAtMs: number
}

/** Maximum delay of an attempt in a hurry. It spreads the clients of a lost node a little. */
const HURRY_MS = 200

export class AddressBackoff {
  readonly #failures = new Map<string, Failures>()
  #untried = new Set<string>()

  /** True until each address of the last `hurry` has been tried. */
  get isInHurry(): boolean {
    return this.#untried.size > 0
  }

  /** Gives each of these addresses one attempt without backoff: an entity that is not back in 2 s becomes suspect. */
  hurry(urls: readonly string[]): void {
    this.#untried = new Set(urls)
  }

  hasFailed(url: string): boolean {
    return this.#failures.has(url)
  }

  reset(url: string): void {
    this.#failures.delete(url)
  }

  /** `random` is a number in [0, 1). */
  failed(url: string, nowMs: number, random: number): void {
    const count = this.#failures.get(url)?.count ?? 0
    this.#failures.set(url, { count: count + 1, retryAtMs: nowMs + backoffMs(count, random) })
  }

  /** Selects the address that is due first, in the order of the list. */
  advance(roster: Roster, nowMs: number): void {
    if (!this.isInHurry) roster.advance((url) => this.#remainingMs(url, nowMs))
    else roster.advance((url) => (this.#untried.has(url) ? (this.#failures.get(url)?.count ?? 0) : Infinity))
  }

  /** Returns the delay of the next attempt. It spreads the clients of a lost node even if this address is due. */
  delayMs(url: string, nowMs: number, random: number): number {
    if (this.#untried.delete(url)) return random * HURRY_MS
    return Math.max(this.#remainingMs(url, nowMs), backoffMs(0, random))
  }

  #remainingMs(url: string, nowMs: number): number {
    return Math.max(0, (this.#failures.get(url)?.retryAtMs ?? 0) - nowMs)
  }
}
