/** Encodes and decodes the rows of the store, one codec per table (see TABLES). */
import {
  type Beat,
  crc32,
  decodeDelta,
  decodeWith,
  type Encodable,
  type EntityId,
  type EntryDelta,
  encode,
  encodeAuditHead,
  encodeBeat,
  encodeDelta,
  encodeRecordHead,
  entryBytes,
  entryDelta,
  fail,
  LIMITS,
  type NodeId,
  ok,
  type Reader,
  type Result,
  readAuditHead,
  readBeat,
  readFeatures,
  readRecordHead,
  restoreRecord,
  type SignedAuditHead,
  type SignedDecision,
  type SignedRule,
  Slabs,
  uint32At,
  utf8,
} from '@rollcall/protocol'
import { Item, itemHash, itemOf } from '../merge/item.ts'
import type { StoreOp, Table } from '../ports/store.ts'
import { HASH_BYTES } from '../sync/sum.ts'

const ROW_BYTES_MAX: number = LIMITS.recordBytesMax + 2048
/** Major type of arrays (RFC 8949 §3.1). */
const CBOR_ARRAY = 4

const put = (table: Table, key: string, value: Uint8Array): StoreOp => ({ kind: 'put', table, key: utf8(key), value })
const del = (table: Table, key: string): StoreOp => ({ kind: 'del', table, key: utf8(key) })

/** An entry, with the newest heartbeat received with it, and its representation in anti-entropy. */
export interface StoredEntry {
  readonly delta: EntryDelta
  readonly item: Item
}

/**
 * Table `entry`. The row of a record contains what the node keeps of it in memory, because parsing a million records takes most of
 * a minute. Records with names bound by their developer, and all other entries, are encoded as in messages.
 *
 * A version that computes the head or the hash of a record in another way must convert the rows of earlier versions. Otherwise
 * its nodes would differ from each other after a restart.
 */
export const putEntry = (delta: EntryDelta, item?: Item): StoreOp => {
  const { id, entry } = delta
  const head = entry.kind === 'record' ? encodeRecordHead(entry) : undefined
  return put(
    'entry',
    id,
    head === undefined ? encodeDelta(delta) : encodeParsed(delta, head, item?.hash ?? itemHash(entry)),
  )
}

export const readEntryRow = (value: Uint8Array): Result<StoredEntry> => {
  if (isParsed(value)) return readParsed(value)
  const delta = decodeDelta(value)
  if (!delta.ok) return delta
  if (delta.value.kind !== 'entry') return fail('malformed', 'the row contains no entry')
  return ok({ delta: delta.value, item: itemOf(delta.value.entry) })
}

const CHECKSUM_BYTES = 4

/**
 * Records that are restored at a start share large slabs, because a million small buffers take seconds to create. All other records
 * have their own buffer: they come and go at different times, and a slab stays in memory until its last record is gone.
 *
 * The memory is shared, though no other thread uses it: V8 collects garbage whenever ordinary buffers have grown by some 64 MB.
 */
const records = new Slabs(2 ** 20, SharedArrayBuffer)

/** Encodes an entry with its head. The checksum behind it replaces the validation of the entry. */
const encodeParsed = ({ entry, beat }: EntryDelta, head: Encodable, hash: Uint8Array): Uint8Array => {
  const fields = encode([head, hash, entryBytes(entry), beat === undefined ? null : encodeBeat(beat)])
  const row = new Uint8Array(fields.length + CHECKSUM_BYTES)
  row.set(fields)
  new DataView(row.buffer).setUint32(fields.length, crc32(fields))
  return row
}

/** Returns true if the first field is the head of a record. Messages begin with a number. */
const isParsed = (row: Uint8Array): boolean => (row[1] ?? 0) >> 5 === CBOR_ARRAY

const readParsed = (row: Uint8Array): Result<StoredEntry> => {
  const fields = withoutCrc32(row)
  if (fields === undefined) return fail('malformed', 'the row has a wrong checksum')
  return decodeWith('entry row', fields, ROW_BYTES_MAX, (reader) => {
    const head = reader.nested('head', readRecordHead)
    const hash = reader.view('hash', HASH_BYTES)
    const record = restoreRecord(head, records.copy(reader.view('record', LIMITS.recordBytesMax)))
    const beat = reader.optional(() => reader.nested('beat', readBeat))
    return { delta: entryDelta(record, beat), item: new Item(head.id, head.updatedAtMs, hash) }
  })
}

const withoutCrc32 = (row: Uint8Array): Uint8Array | undefined => {
  const end = row.length - CHECKSUM_BYTES
  const fields = row.subarray(0, end)
  return end >= 0 && crc32(fields) === uint32At(row, end) ? fields : undefined
}

/** Beat state stored per entity, used to restore its lease (L4). */
export interface BeatRow {
  readonly gossiped: Beat
  readonly home: NodeId | undefined
  readonly silenceMs: number
}

/** Table `beat`: the latest gossiped beat, written once per renewal period. */
export const putBeat = (id: EntityId, { gossiped, home, silenceMs }: BeatRow): StoreOp =>
  // The codec has no negative numbers, so -1 ("never") is stored as 0.
  put('beat', id, encode([encodeBeat(gossiped), home ?? null, silenceMs + 1]))

/** Deletes all rows of an entity. */
export const delEntity = (id: EntityId): StoreOp[] => [del('entry', id), del('beat', id)]

export const delBeat = (id: EntityId): StoreOp => del('beat', id)

export const readBeatRow = (value: Uint8Array): Result<BeatRow> =>
  decodeWith('beat row', value, ROW_BYTES_MAX, (reader) => ({
    gossiped: reader.nested('beat', readBeat),
    home: reader.optional(() => reader.nodeId('home node')),
    silenceMs: reader.uint('silence') - 1,
  }))

export interface MemberRow {
  /**
   * Time since the last status when the row was written. Downtime of this node does not count as silence of the member.
   */
  readonly silentMs: number
  readonly auditHead: SignedAuditHead | undefined
  /** Features of the member; absent if they are unknown. */
  readonly supported?: readonly string[] | undefined
  readonly name?: string | undefined
  readonly hasOldKey?: boolean | undefined
  readonly isEdge?: boolean | undefined
}

/** Table `member`. */
export const putMember = (id: NodeId, row: MemberRow): StoreOp =>
  put(
    'member',
    id,
    encode([
      Math.round(Math.min(row.silentMs, Number.MAX_SAFE_INTEGER)),
      row.auditHead === undefined ? null : encodeAuditHead(row.auditHead),
      [row.supported ?? null, row.name ?? null, ...flagsOf(row)],
    ]),
  )

const flagsOf = ({ hasOldKey, isEdge }: MemberRow): number[] => (isEdge ? [hasOldKey ? 1 : 0, 1] : hasOldKey ? [1] : [])

export const delMember = (id: NodeId): StoreOp => del('member', id)

export const readMemberRow = (value: Uint8Array): Result<MemberRow> =>
  decodeWith('member row', value, ROW_BYTES_MAX, (reader) => ({
    silentMs: reader.uint('silence'),
    auditHead: reader.optional(() => reader.nested('audit head', readAuditHead)),
    // Rows of store format 2 end here.
    ...(reader.isLast() ? reader.nested('details', readMemberDetails) : {}),
  }))

const readMemberDetails = (reader: Reader): Pick<MemberRow, 'supported' | 'name' | 'hasOldKey' | 'isEdge'> => ({
  supported: reader.optional(() => readFeatures(reader, 'features')),
  name: reader.optional(() => reader.text('name', LIMITS.nodeNameCharsMax)),
  ...(reader.hasMore() && { hasOldKey: reader.uint('has the old key', 1) === 1 }),
  ...(reader.hasMore() && { isEdge: reader.uint('is an edge node', 1) === 1 }),
})

/** Table `decision`: the signed bytes. */
export const putDecision = ({ id, bytes }: SignedDecision): StoreOp => put('decision', id, bytes)

/** Table `rule`: the signed bytes. */
export const putRule = ({ id, bytes }: SignedRule): StoreOp => put('rule', id, bytes)

export const delRule = ({ id }: SignedRule): StoreOp => del('rule', id)

/** Table `meta`, key `clock`: an upper limit for the run numbers used by this node so far. */
export const putClock = (wallMs: number): StoreOp => put('meta', 'clock', encode([Math.ceil(wallMs)]))

export const readClockRow = (value: Uint8Array): Result<number> =>
  decodeWith('clock row', value, 64, (reader) => reader.uint('wall ms'))

/** Table `meta`, key `features`: the features that data of the cluster depends on (V6). */
export const putFeatures = (names: readonly string[]): StoreOp => put('meta', 'features', encode([names]))

export const readFeaturesRow = (value: Uint8Array): Result<readonly string[]> =>
  decodeWith('features row', value, ROW_BYTES_MAX, (reader) => readFeatures(reader, 'features'))

/** Table `meta`, key `synced`: false from the first start of a node that joins others until it has all entries (S4). */
export const putSynced = (isSynced: boolean): StoreOp => put('meta', 'synced', encode([Number(isSynced)]))

/** Table `meta`: present while a node with old data waits for another one (S4e). The row `clock` moves on meanwhile. */
export const OLD_DATA_KEY = 'old_data'

export const putOldData = (isOld: boolean): StoreOp =>
  isOld ? put('meta', OLD_DATA_KEY, encode([])) : del('meta', OLD_DATA_KEY)

export const readSyncedRow = (value: Uint8Array): Result<boolean> =>
  decodeWith('synced row', value, 64, (reader) => reader.uint('synced', 1) === 1)
