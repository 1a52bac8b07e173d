/** Keeps the ledger on disk. Alerts are still sent while that fails. */

import type { Log } from '@rollcall/core'
import type { Rows } from '@rollcall/module'
import { fromUtf8, parseJsonObject, utf8 } from '@rollcall/protocol'
import { WriteBehind } from '@rollcall/utils'
import type { Ledger } from './ledger.ts'
import { isRow, type Row } from './rows.ts'

export class LedgerStore extends WriteBehind<Row> {
  readonly #rows: Rows

  constructor({ rows, log }: { readonly rows: Rows; readonly log: Log }) {
    super({
      write: (changes) => rows.write(changes.map(([key, row]) => [key, row && utf8(JSON.stringify(row))])),
      onFailure: (error) => log.warn('cannot store alerts; retrying', { error }),
    })
    this.#rows = rows
  }

  /** Reads the stored rows into the ledger, and follows its changes from then on. */
  async load(ledger: Ledger): Promise<void> {
    for await (const value of this.#rows.values()) {
      const row = parseJsonObject(fromUtf8(value) ?? '')
      if (isRow(row)) ledger.merge(row)
    }
    ledger.subscribe((key, row) => this.set(key, row))
  }
}
