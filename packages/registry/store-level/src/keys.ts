/**
 * Maps tables to one LevelDB. A stored key is one byte with the number of the table (`TABLES`), followed by the
 * caller's key. LevelDB orders keys by bytes, so each table is one contiguous range.
 *
 * Alternative considered: sublevels of abstract-level. They use names as prefixes, which makes keys longer and ranges
 * dependent on the names.
 */
import { type KeyRange, StoreError, type StoreOp, TABLES, type Table } from '@rollcall/core'
import type { LevelOp, LevelRange } from './level-types.ts'

/** LevelDB's binding reads limits as signed 32-bit integers, and larger ones would overflow. */
const LIMIT_MAX = 2 ** 31 - 1

/** Tables of all formats. Only format 1 has `presence`. */
export const ALL_TABLES = { ...TABLES, presence: 3 } as const
export type AnyTable = keyof typeof ALL_TABLES

export function storedKey(table: AnyTable, key: Uint8Array): Uint8Array {
  const stored = new Uint8Array(1 + key.length)
  stored[0] = ALL_TABLES[table]
  stored.set(key, 1)
  return stored
}

/** Returns the caller's part of a stored key, as a view of the same bytes. */
export function callerKey({ buffer, byteOffset, byteLength }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset + 1, byteLength - 1)
}

/** Converts the Buffers returned by LevelDB. Their `slice` shares memory, while that of a Uint8Array copies. */
export function plainBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** @throws RangeError if `limit` is not a non-negative integer. */
export function storedRange(table: Table, range: KeyRange): LevelRange {
  const { gte, lt, reverse = false, limit } = range
  if (limit !== undefined && (!Number.isInteger(limit) || limit < 0)) {
    throw new RangeError(`limit must be a non-negative integer, got ${limit}`)
  }
  return {
    gte: storedKey(table, gte ?? new Uint8Array()),
    lt: lt === undefined ? Uint8Array.of(TABLES[table] + 1) : storedKey(table, lt),
    reverse,
    limit: limit === undefined ? -1 : Math.min(limit, LIMIT_MAX),
  }
}

/** Returns the range of a table whose keys are read as strings. Their first character is the number of the table. */
export function textRange(table: Table): LevelRange<string> {
  const gte = String.fromCharCode(TABLES[table])
  const lt = String.fromCharCode(TABLES[table] + 1)
  return { gte, lt, keyEncoding: 'utf8', reverse: false, limit: -1 }
}

export function tableRange(table: AnyTable): Pick<LevelRange, 'gte' | 'lt'> {
  return { gte: Uint8Array.of(ALL_TABLES[table]), lt: Uint8Array.of(ALL_TABLES[table] + 1) }
}

/** Range of all tables. */
export const WHOLE_RANGE: LevelRange = { gte: new Uint8Array(), lt: Uint8Array.of(0xff), reverse: false, limit: -1 }

const NAMES: ReadonlyMap<number, Table> = new Map(
  Object.entries(TABLES).map(([name, number]) => [number, name as Table]),
)

/** @throws StoreError `corrupt` if the key belongs to no table. */
export function tableOf(stored: Uint8Array): Table {
  const name = NAMES.get(stored[0] ?? 0)
  if (name === undefined) throw new StoreError('corrupt', `the store contains a key of unknown table ${stored[0]}`)
  return name
}

/** Like `tableOf`, for a store of any format. */
export function anyTableOf(stored: Uint8Array): AnyTable {
  return stored[0] === ALL_TABLES.presence ? 'presence' : tableOf(stored)
}

export function toLevelOp(op: StoreOp): LevelOp {
  const key = storedKey(op.table, op.key)
  return op.kind === 'put' ? { type: 'put', key, value: op.value } : { type: 'del', key }
}
