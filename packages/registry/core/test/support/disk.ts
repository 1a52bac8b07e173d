/** Store of a test node. Batches apply immediately, and a crash reverts those without a durability guarantee. */
import { type StoreOp, TABLES, type Table } from '@rollcall/core'

type Rows = Map<Table, Map<string, Uint8Array>>

const noRows = (): Rows => new Map((Object.keys(TABLES) as Table[]).map((table) => [table, new Map()]))

export class Disk {
  #synced: Rows = noRows()
  #rows: Rows = noRows()
  #loose: (readonly StoreOp[])[] = []

  /** A durable batch also makes all earlier ones durable. */
  write(batch: readonly StoreOp[], durable: boolean): void {
    apply(this.#rows, batch)
    this.#loose.push(batch)
    if (!durable) return
    for (const one of this.#loose) apply(this.#synced, one)
    this.#loose = []
  }

  /** Reverts the last `lost` batches, except for durable ones. */
  crash(lost: number): void {
    const kept = this.#loose.slice(0, Math.max(0, this.#loose.length - lost))
    this.#rows = copy(this.#synced)
    for (const batch of kept) apply(this.#rows, batch)
    this.#synced = copy(this.#rows)
    this.#loose = []
  }

  /** Returns a copy of the current content for a later restore. */
  copy(): Disk {
    const other = new Disk()
    other.#rows = copy(this.#rows)
    other.#synced = copy(this.#rows)
    return other
  }

  get(table: Table, key: string): Uint8Array | undefined {
    return this.#rows.get(table)?.get(key)
  }

  /** Returns the rows of a table in ascending order of keys. */
  scan(table: Table): [string, Uint8Array][] {
    return [...(this.#rows.get(table) ?? [])].sort(([a], [b]) => (a < b ? -1 : 1))
  }
}

/** Encodes each byte as one character, so that ids are readable and binary keys keep their order. */
const keyOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1')

const copy = (rows: Rows): Rows => new Map([...rows].map(([table, of]) => [table, new Map(of)]))

const apply = (rows: Rows, batch: readonly StoreOp[]): void => {
  for (const op of batch) {
    const key = keyOf(op.key)
    if (op.kind === 'put') rows.get(op.table)?.set(key, op.value)
    else rows.get(op.table)?.delete(key)
  }
}
