import type { Log } from '@rollcall/core'

/** Closes resources one by one, in reverse order of opening. Logs a failed close and continues. */
export class ClosingStack {
  readonly #log: Log
  readonly #open = new AsyncDisposableStack()
  #isClean = true

  constructor(log: Log) {
    this.#log = log
  }

  push(name: string, close: () => void | Promise<void>): void {
    this.#open.defer(async () => {
      try {
        await close()
        this.#log.debug(`${name} closed`)
      } catch (error) {
        this.#isClean = false
        this.#log.error(`failed to close ${name}`, { error })
      }
    })
  }

  /** Closes everything, once. Returns false if any close failed. */
  async closeAll(): Promise<boolean> {
    await this.#open.disposeAsync()
    return this.#isClean
  }
}
