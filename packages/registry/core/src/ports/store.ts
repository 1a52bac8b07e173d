/**
 * Persistent storage of a node: an ordered map from bytes to bytes per table, written in atomic batches. The codecs of
 * the tables are in rows.ts, which keeps adapters small.
 *
 * Alternative considered: a store with methods for records and beats. Each adapter would have to repeat codecs and
 * migrations.
 */
export interface Store {
  /**
   * Opens the store. Creates it if absent and migrates older versions.
   * @throws StoreError `locked` if another process uses it, `corrupt` if it cannot be read, `too_new` if a newer version
   * of the software wrote it.
   */
  open(): Promise<void>
  /** Returns the value of a key, or undefined. */
  get(table: Table, key: Uint8Array): Promise<Uint8Array | undefined>
  /** Yields the pairs with keys in [gte, lt) in ascending byte order, at most `limit`. */
  scan(table: Table, range?: KeyRange): AsyncIterable<readonly [key: Uint8Array, value: Uint8Array]>
  /**
   * Like `scan`, for a whole table with ASCII keys, but yields pages of at least one row. A start reads millions of rows,
   * and a promise and a buffer for each key would take longer than decoding them.
   */
  pages(table: Table): AsyncIterable<readonly TextKeyRow[]>
  /**
   * Yields every pair of every table as of one moment, ordered by table number and key, without later writes. The pairs
   * include the schema version, so that a copy is migrated when it is opened.
   */
  snapshot(): AsyncIterable<readonly [table: Table, key: Uint8Array, value: Uint8Array]>
  /**
   * Applies all operations or none. Batches take effect in the order of the calls.
   *
   * With `durable`, the promise resolves when this batch and all earlier ones survive a power failure. Concurrent
   * durable batches may share one sync (group commit). Without it, a crash of the machine can lose the batch, but never
   * apply it partially or out of order.
   *
   * @throws StoreError `unavailable` if the write fails. Nothing of the batch was applied.
   */
  write(batch: readonly StoreOp[], options: { readonly durable: boolean }): Promise<void>
  /** Flushes all writes and closes the store. Later calls fail with `closed`. Can be called repeatedly. */
  close(): Promise<void>
}

/** Row of a table with ASCII keys. */
export type TextKeyRow = readonly [key: string, value: Uint8Array]

export type StoreOp =
  | { readonly kind: 'put'; readonly table: Table; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'del'; readonly table: Table; readonly key: Uint8Array }

export interface KeyRange {
  readonly gte?: Uint8Array
  readonly lt?: Uint8Array
  readonly reverse?: boolean
  readonly limit?: number
}

/** Tables of the store. Append only: numbers are never reused. */
export const TABLES = {
  /** Metadata of store and node: schema version, clock, certificate, pruned part of the audit chain. Key: ASCII name. */
  meta: 1,
  /** Record or tombstone of each entity or developer. Key: entity id, ASCII. */
  entry: 2,
  /** Latest gossiped beat of each entity, stored separately because it changes more often. Key: entity id, ASCII. */
  beat: 4,
  /** Known nodes: time since their last status, latest audit head. Key: node id, ASCII. */
  member: 5,
  /** Links of the audit chain (A1). Key: big-endian u64 number. */
  audit: 6,
  /** Decisions of the operator, signed with the cluster key (C3). Key: id in hexadecimal, ASCII. */
  decision: 7,
  /** Purged tombstones (T4). Key: entity id, ASCII. */
  dormant: 8,
  /** Order of the purged tombstones. Key: time of the deregistration as big-endian u64, then the entity id. */
  dormantOrder: 9,
  /** Data of store format 1 that cannot become an entry and stays on this node. Key: entity id, ASCII. */
  inherited: 10,
  /** When entities and services were up, as this node saw it. Key: id, a slash and the number of the write, ASCII. */
  uptime: 11,
  /** Long values that records name by their hashes (K2). Key: SHA-256 in hexadecimal, ASCII. Value: JSON in UTF-8. */
  content: 12,
  /**
   * Local history of tools. Key, ASCII: `s/` and an id for its versions, `l/` and a hash for a list, `r/` and a number for a
   * removed MCP server. Value: JSON in UTF-8.
   */
  tools: 13,
  /** Changes of rules that no later one has replaced, as they were signed (Q1). Key: id, ASCII. */
  rule: 14,
  /** Old heads of the audit chains of peers (A1b). Key: node id, a slash and the time in 16 digits, ASCII. */
  head: 15,
} as const

export type Table = keyof typeof TABLES

export class StoreError extends Error {
  readonly code: 'locked' | 'corrupt' | 'too_new' | 'unavailable' | 'closed'
  constructor(code: StoreError['code'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'StoreError'
    this.code = code
  }
}
