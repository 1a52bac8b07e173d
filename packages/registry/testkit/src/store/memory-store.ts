import {
  type KeyRange,
  type Store,
  StoreError,
  type StoreOp,
  TABLES,
  type Table,
  type TextKeyRow,
} from '@rollcall/core'
import { MemoryDisk } from './memory-disk.ts'

export interface MemoryStoreInit {
  /** Disk of an earlier store. Default: an empty disk. */
  readonly disk?: MemoryDisk
}

/**
 * In-memory implementation of the store port for tests and the simulator. It uses neither time nor randomness, so equal
 * calls give equal states.
 *
 * Like a process, an instance is opened once and ends with `close` or `crash`. Its data stays on `disk` and can be used
 * by a new instance. `write` applies a batch synchronously.
 */
export class MemoryStore implements Store {
  readonly disk: MemoryDisk
  #state: 'new' | 'open' | 'closed' = 'new'

  constructor(init: MemoryStoreInit = {}) {
    this.disk = init.disk ?? new MemoryDisk()
  }

  /** @throws StoreError `locked` if another store has the disk open, `closed` after `close` or `crash`. */
  async open(): Promise<void> {
    if (this.#state === 'closed') throw notOpen()
    if (this.disk.holder !== undefined && this.disk.holder !== this) {
      throw new StoreError('locked', 'another store has this disk open')
    }
    this.disk.holder = this
    this.#state = 'open'
  }

  async get(table: Table, key: Uint8Array): Promise<Uint8Array | undefined> {
    this.#requireOpen()
    return this.disk.get(table, key)
  }

  /**
   * Yields the pairs that exist when the scan starts.
   * @throws RangeError if `limit` is not a non-negative integer.
   */
  async *scan(table: Table, range: KeyRange = {}): AsyncGenerator<readonly [key: Uint8Array, value: Uint8Array]> {
    this.#requireOpen()
    const { limit } = range
    if (limit !== undefined && (!Number.isInteger(limit) || limit < 0)) {
      throw new RangeError(`limit must be a non-negative integer, got ${limit}`)
    }
    for (const [key, value] of this.disk.scan(table, range)) {
      this.#requireOpen()
      yield [key, value.slice()]
    }
  }

  /** Pages are short, so that tests with a few entities read several. */
  async *pages(table: Table): AsyncGenerator<readonly TextKeyRow[]> {
    let page: TextKeyRow[] = []
    for await (const [key, value] of this.scan(table)) {
      page.push([String.fromCharCode(...key), value])
      if (page.length < 3) continue
      yield page
      page = []
    }
    if (page.length > 0) yield page
  }

  async *snapshot(): AsyncGenerator<readonly [table: Table, key: Uint8Array, value: Uint8Array]> {
    this.#requireOpen()
    const tables = Object.keys(TABLES) as Table[]
    const pairs = tables.flatMap((table) =>
      [...this.disk.scan(table, {})].map(([key, value]) => [table, key, value] as const),
    )
    for (const [table, key, value] of pairs) {
      this.#requireOpen()
      yield [table, key, value.slice()]
    }
  }

  /** @throws StoreError `unavailable` while writes to the disk fail, `closed` if the store is not open. */
  async write(batch: readonly StoreOp[], options: { readonly durable: boolean }): Promise<void> {
    this.#requireOpen()
    if (this.disk.failsWrites) throw new StoreError('unavailable', 'writes to this disk fail')
    this.disk.apply(batch)
    if (options.durable) this.disk.sync()
  }

  async close(): Promise<void> {
    if (this.#state === 'open') this.disk.sync()
    this.#end()
  }

  /**
   * Simulates a power failure. Further calls fail with `closed`. The newest `lost` batches since the last durable one
   * are lost: always whole batches, and none before a later one.
   *
   * @param lost - From 0 to `disk.unsyncedBatches`, which is the default.
   * @throws RangeError if `lost` is outside this range.
   */
  crash({ lost = this.disk.unsyncedBatches }: { readonly lost?: number } = {}): void {
    this.#requireOpen()
    if (!Number.isInteger(lost) || lost < 0 || lost > this.disk.unsyncedBatches) {
      throw new RangeError(`invalid number of lost batches: expected 0 to ${this.disk.unsyncedBatches}, got ${lost}`)
    }
    this.disk.lose(lost)
    // The remaining batches are on disk, so a later crash cannot lose them.
    this.disk.sync()
    this.#end()
  }

  #end(): void {
    if (this.disk.holder === this) this.disk.holder = undefined
    this.#state = 'closed'
  }

  #requireOpen(): void {
    if (this.#state !== 'open') throw notOpen()
  }
}

function notOpen(): StoreError {
  return new StoreError('closed', 'the store is not open')
}
