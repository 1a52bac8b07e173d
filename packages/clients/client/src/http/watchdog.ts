import type { Clock } from '../clock.ts'
import { follow } from './follow.ts'

/** Aborts its signal if it is not restarted in time, or if the caller's signal aborts. */
export class Watchdog {
  readonly #clock: Clock
  readonly #controller = new AbortController()
  readonly #release: () => void
  #cancel: () => void = () => undefined

  constructor(clock: Clock, withinMs: number, signal: AbortSignal | undefined) {
    this.#clock = clock
    this.#release = follow(this.#controller, signal)
    this.restart(withinMs)
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  restart(withinMs: number): void {
    this.#cancel()
    this.#cancel = this.#clock.schedule(withinMs, () => this.#controller.abort())
  }

  stop(): void {
    this.#cancel()
    this.#release()
  }
}
