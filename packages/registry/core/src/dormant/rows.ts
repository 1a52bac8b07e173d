/** Rows of the dormant tombstones: by id, by time, and their total. */
import {
  decodeWith,
  type EntityId,
  encode,
  fail,
  fromBase16,
  fromUtf8,
  ok,
  parseEntryId,
  parseTombstone,
  type Result,
  type Tombstone,
  utf8,
} from '@rollcall/protocol'
import { itemHash } from '../merge/item.ts'
import type { StoreOp } from '../ports/store.ts'
import type { ItemKey, OrderedItem } from '../sync/item-key.ts'
import { HASH_BYTES } from '../sync/sum.ts'
import { type DormantTotal, hashValue } from './dormant.ts'

const TIME_BYTES = 8

/** Returns a key of the table `dormantOrder`. */
export const orderKey = ({ timeMs, id }: ItemKey): Uint8Array => {
  const key = new Uint8Array(TIME_BYTES + id.length)
  new DataView(key.buffer).setBigUint64(0, BigInt(timeMs))
  key.set(utf8(id), TIME_BYTES)
  return key
}

const orderKeyOf = ({ id, deregisteredAtMs }: Tombstone): Uint8Array => orderKey({ timeMs: deregisteredAtMs, id })

export const putDormant = (tombstone: Tombstone): StoreOp[] => [
  { kind: 'put', table: 'dormant', key: utf8(tombstone.id), value: tombstone.bytes },
  { kind: 'put', table: 'dormantOrder', key: orderKeyOf(tombstone), value: itemHash(tombstone) },
]

export const delDormant = (tombstone: Tombstone): StoreOp[] => [
  { kind: 'del', table: 'dormant', key: utf8(tombstone.id) },
  { kind: 'del', table: 'dormantOrder', key: orderKeyOf(tombstone) },
]

export const readDormantRow = (id: EntityId, value: Uint8Array): Result<Tombstone> => {
  const tombstone = parseTombstone(value)
  return !tombstone.ok || tombstone.value.id === id ? tombstone : fail('malformed', 'the tombstone has another id')
}

export const readOrderRow = (key: Uint8Array, hash: Uint8Array): Result<OrderedItem> => {
  const id = parseEntryId(fromUtf8(key.subarray(TIME_BYTES)) ?? '')
  if (id === undefined || hash.length !== HASH_BYTES) return fail('malformed', 'invalid row of a purged tombstone')
  return ok({ id, timeMs: Number(new DataView(key.buffer, key.byteOffset).getBigUint64(0)), hash })
}

/** Key of the total in the table `meta`. */
export const DORMANT_TOTAL_KEY: Uint8Array = utf8('dormant')

export const sumBytes = (sum: bigint): Uint8Array => fromBase16(sum.toString(16).padStart(2 * HASH_BYTES, '0'))

export const putDormantTotal = ({ count, sum }: DormantTotal): StoreOp => ({
  kind: 'put',
  table: 'meta',
  key: DORMANT_TOTAL_KEY,
  value: encode([count, sumBytes(sum)]),
})

export const readDormantTotal = (value: Uint8Array): Result<DormantTotal> =>
  decodeWith('total of the purged tombstones', value, 64, (reader) => ({
    count: reader.uint('count'),
    sum: hashValue(reader.viewExactly('sum', HASH_BYTES)),
  }))
