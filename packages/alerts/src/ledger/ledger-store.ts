/** Keeps the ledger on disk. Its rows are in the table `meta`, so that releases without alerts can open and copy the store. */
import type { Log, Store, StoreOp } from '@rollcall/core'
import { fromUtf8, parseJsonObject, utf8 } from '@rollcall/protocol'
import type { Ledger } from './ledger.ts'
import { isRow, type Row } from './rows.ts'

const PREFIX = 'alerts/'
/** The first key after all that start with the prefix. */
const END = 'alerts0'

export class LedgerStore {
  readonly #store: Store
  readonly #log: Log
  readonly #waiting = new Map<string, Row | undefined>()
  #writing: Promise<void> | undefined
  #isFailing = false

  constructor(init: { readonly store: Store; readonly log: Log }) {
    this.#store = init.store
    this.#log = init.log
  }

  /** Reads the stored rows into the ledger, and follows its changes from then on. */
  async load(ledger: Ledger): Promise<void> {
    for await (const [, value] of this.#store.scan('meta', { gte: utf8(PREFIX), lt: utf8(END) })) {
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
        await this.#store.write(rows.map(opOf), { durable: true })
        for (const [key, row] of rows) if (this.#waiting.get(key) === row) this.#waiting.delete(key)
      }
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing) this.#log.warn('cannot store alerts; retrying', { error })
      this.#isFailing = true
    }
  }
}

const opOf = ([key, row]: readonly [string, Row | undefined]): StoreOp => {
  const place = { table: 'meta', key: utf8(PREFIX + key) } as const
  return row === undefined ? { kind: 'del', ...place } : { kind: 'put', ...place, value: utf8(JSON.stringify(row)) }
}
