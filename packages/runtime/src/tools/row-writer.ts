/** Writes the rows of the table `tools` behind the steps of the engine. Only the latest value of a key waits. */
import type { Log, Store, StoreOp } from '@rollcall/core'
import { fromUtf8, utf8 } from '@rollcall/protocol'

export class RowWriter {
  readonly #store: Store
  readonly #log: Log
  readonly #waiting = new Map<string, Uint8Array | undefined>()
  #writing: Promise<void> | undefined
  #isFailing = false

  constructor(init: { readonly store: Store; readonly log: Log }) {
    this.#store = init.store
    this.#log = init.log
  }

  /** Undefined deletes the row. */
  set(key: string, value: Uint8Array | undefined): void {
    this.#waiting.set(key, value)
  }

  async read(key: string): Promise<string | undefined> {
    const value = this.#waiting.has(key) ? this.#waiting.get(key) : await this.#store.get('tools', utf8(key))
    return value && fromUtf8(value)
  }

  /** Writes the waiting rows. After a failure they wait for the next call. */
  flush(): Promise<void> | undefined {
    if (this.#waiting.size > 0)
      this.#writing ??= this.#write().finally(() => {
        this.#writing = undefined
      })
    return this.#writing
  }

  async #write(): Promise<void> {
    try {
      while (this.#waiting.size > 0) {
        const rows = [...this.#waiting]
        await this.#store.write(rows.map(opOf), { durable: false })
        for (const [key, value] of rows) if (this.#waiting.get(key) === value) this.#waiting.delete(key)
      }
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing) this.#log.warn('cannot store the history of tools; retrying', { error })
      this.#isFailing = true
    }
  }
}

const opOf = ([text, value]: readonly [string, Uint8Array | undefined]): StoreOp => {
  const row = { table: 'tools', key: utf8(text) } as const
  return value === undefined ? { kind: 'del', ...row } : { kind: 'put', ...row, value }
}
