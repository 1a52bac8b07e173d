import type { Level } from 'level'

/** LevelDB with byte arrays as keys and values. */
export type ByteLevel = Level<Uint8Array, Uint8Array>

/** An operation of LevelDB. The key includes the table (keys.ts). */
export type LevelOp =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array }

/** A range of LevelDB. */
export interface LevelRange<Key = Uint8Array> {
  readonly gte: Key
  readonly lt: Key
  /** Set if the keys are strings. */
  readonly keyEncoding?: 'utf8'
  readonly reverse: boolean
  /** -1 for no limit. */
  readonly limit: number
}
