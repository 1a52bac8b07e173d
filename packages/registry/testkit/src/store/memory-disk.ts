import { type KeyRange, type StoreOp, TABLES, type Table } from '@rollcall/core'
import { ByteMap } from './byte-map.ts'

/**
 * Tables that survive the end of a process, and the writes that a machine crash would lose. At most one open store can
 * use it at a time.
 *
 * Keeps the inverse of each unsynced batch. Losing the newest batches means applying their inverses.
 */
export class MemoryDisk {
  /** While true, writes fail with `unavailable`. Reads continue. */
  failsWrites = false
  /** Store that currently uses this disk. */
  holder: object | undefined
  readonly #tables = new Map<Table, ByteMap>()
  /** Inverses of the batches since the last durable one, oldest first. */
  #unsynced: (readonly StoreOp[])[] = []

  constructor() {
    for (const table of Object.keys(TABLES)) if (isTable(table)) this.#tables.set(table, new ByteMap())
  }

  /** Number of batches that a crash may lose. */
  get unsyncedBatches(): number {
    return this.#unsynced.length
  }

  /** Returns a copy of the value; undefined if the key is absent. */
  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    return this.#table(table).get(key)?.slice()
  }

  /** Returns the current pairs of a range. */
  scan(table: Table, { gte, lt, reverse, limit }: KeyRange): readonly (readonly [Uint8Array, Uint8Array])[] {
    const pairs = this.#table(table).between(gte, lt)
    return (reverse ? pairs.reverse() : pairs).slice(0, limit)
  }

  apply(batch: readonly StoreOp[]): void {
    this.#unsynced.push(batch.map((op) => this.#applyOne(op)).reverse())
  }

  /** Makes all applied batches durable. */
  sync(): void {
    this.#unsynced = []
  }

  /** Reverts the newest `count` unsynced batches. */
  lose(count: number): void {
    for (const inverse of this.#unsynced.splice(this.#unsynced.length - count).reverse()) {
      for (const op of inverse) this.#applyOne(op)
    }
  }

  /** Applies one operation and returns its inverse. */
  #applyOne(op: StoreOp): StoreOp {
    const { table, key } = op
    const rows = this.#table(table)
    const before = rows.get(key)
    if (op.kind === 'put') rows.set(key, op.value.slice())
    else rows.delete(key)
    return before === undefined
      ? { kind: 'del', table, key: key.slice() }
      : { kind: 'put', table, key: key.slice(), value: before }
  }

  #table(table: Table): ByteMap {
    const rows = this.#tables.get(table)
    if (rows === undefined) throw new TypeError(`unknown table ${table}`)
    return rows
  }
}

function isTable(name: string): name is Table {
  return Object.hasOwn(TABLES, name)
}
