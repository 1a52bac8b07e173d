/** Keeps the ledger on disk. */
import type { Log } from '@rollcall/core'
import type { Rows } from '@rollcall/module'
import { fromUtf8, parseJsonObject, utf8 } from '@rollcall/protocol'
import type { Ledger } from './ledger.ts'
import { isRow, type Row } from './rows.ts'

export class LedgerStore {
  readonly #rows: Rows
  readonly #log: Log
  readonly #waiting = new Map<string, Row | undefined>()
  #writing: Promise<void> | undefined
  #isFailing = false

  constructor(init: { readonly rows: Rows; readonly log: Log }) {
    this.#rows = init.rows
    this.#log = init.log
  }

  /** Reads the stored rows into the ledger, and follows its changes from then on. */
  async load(ledger: Ledger): Promise<void> {
    for await (const value of this.#rows.values()) {
      const row = parseJsonObject(fromUtf8(value) ?? '')
      if (isRow(row)) ledger.merge(row)
    }
    ledger.subscribe((key, row) => this.#waiting.set(key, row))
  }

  /** Writes the changes. After a failure they wait for the next call, and alerts are still sent. */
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
        await this.#rows.write(rows.map(([key, row]) => [key, row && utf8(JSON.stringify(row))]))
        for (const [key, row] of rows) if (this.#waiting.get(key) === row) this.#waiting.delete(key)
      }
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing) this.#log.warn('cannot store alerts; retrying', { error })
      this.#isFailing = true
    }
  }
}
