/** Sync messages: CBOR arrays whose first element is the type. Each request has one answer. */
import {
  compareKeys,
  HASH_PREFIX_BYTES,
  type ItemKey,
  type ListedItem,
  type Range,
  type RangeClaim,
} from '@rollcall/core'
import {
  type Delta,
  DIGEST_BYTES,
  decodeWith,
  deltaLayout,
  type Encodable,
  type EntityId,
  encode,
  LIMITS,
  packEntryId,
  parseEntryId,
  type Reader,
  type Result,
  readDeltas,
  reject,
  unpackEntryId,
  WALL_MS_MAX,
} from '@rollcall/protocol'
import type { BeatCursor, DoubtPage } from './beat-catch-up.ts'

export type SyncMessage =
  /** Compares ranges without a repair; also the answer. Starts a sync with the digest of the whole set, and ends it. */
  | { readonly type: 'hello'; readonly ranges: readonly Range[] }
  | { readonly type: 'ranges'; readonly ranges: readonly Range[] }
  | { readonly type: 'get'; readonly wanted: readonly EntityId[] }
  /** Requests the dormant tombstones of these entities (T5). */
  | { readonly type: 'dormant'; readonly wanted: readonly EntityId[] }
  /** Requests those of the listed entries that the peer holds in another version, and the heartbeats that make them active. */
  | { readonly type: 'refresh'; readonly items: readonly ListedItem[] }
  /**
   * Requests the heartbeats of unexpired leases from a cursor on (L7). Answered with `page`; an empty page is the last.
   */
  | ({ readonly type: 'beats' } & BeatCursor)
  | { readonly type: 'page'; readonly deltas: readonly Delta[] }
  /** Requests goodbyes and suspicions from a cursor on (U6). Answered with `doubted`, whose `next` continues the list. */
  | ({ readonly type: 'doubts' } & BeatCursor)
  | ({ readonly type: 'doubted' } & DoubtPage)
  /** Answers `get`, `dormant` and `refresh` with as many entries as fit, in order. As a request, it pushes entries. */
  | { readonly type: 'deltas'; readonly deltas: readonly Delta[] }
  /** Answers a node while another repair holds the lock. */
  | { readonly type: 'busy' }

const TYPES = [
  'hello',
  'ranges',
  'get',
  'deltas',
  'busy',
  'beats',
  'page',
  'refresh',
  'dormant',
  'doubts',
  'doubted',
] as const
const CLAIMS = { skip: 0, fingerprint: 1, list: 2 } as const

export const encodeSync = (message: SyncMessage): Uint8Array => {
  switch (message.type) {
    case 'hello':
    case 'ranges':
      return encode([message.type, message.ranges.map(rangeLayout)])
    case 'get':
    case 'dormant':
      return encode([message.type, message.wanted.map(packEntryId)])
    case 'refresh':
      return encode(['refresh', itemsLayout(message.items)])
    case 'beats':
    case 'doubts':
      return encode([message.type, ...cursorLayout(message)])
    case 'doubted':
      return encode([
        'doubted',
        message.deltas.map((delta) => deltaLayout(delta)),
        message.next === undefined ? null : cursorLayout(message.next),
      ])
    case 'deltas':
    case 'page':
      return encode([message.type, message.deltas.map((delta) => deltaLayout(delta))])
    case 'busy':
      return encode(['busy'])
  }
}

export const decodeSync = (bytes: Uint8Array): Result<SyncMessage> =>
  decodeWith('sync message', bytes, LIMITS.requestBytesMax, (reader): SyncMessage => {
    const type = reader.oneOf('type', TYPES)
    switch (type) {
      case 'hello':
      case 'ranges':
        return { type, ranges: readRanges(reader) }
      case 'get':
      case 'dormant':
        return { type, wanted: reader.list('wanted', LIMITS.syncEntriesMax, readPackedId) }
      case 'refresh':
        return { type, items: readItems(reader) }
      case 'deltas':
        return { type, deltas: readDeltas(reader, LIMITS.syncEntriesMax).deltas }
      case 'page':
        return { type, deltas: readDeltas(reader, LIMITS.syncBeatsMax).deltas }
      case 'busy':
        return { type }
      case 'beats':
      case 'doubts':
        return { type, ...readCursor(reader) }
      case 'doubted':
        return {
          type,
          deltas: readDeltas(reader, LIMITS.syncBeatsMax).deltas,
          next: reader.optional(() => reader.nested('next', readCursor)),
        }
    }
  })

const cursorLayout = ({ sinceMs, after }: BeatCursor): readonly Encodable[] => [
  sinceMs,
  after === undefined ? null : packEntryId(after),
]

const readCursor = (reader: Reader): BeatCursor => ({
  sinceMs: reader.uint('since'),
  after: reader.optional(() => readPackedId(reader)),
})

/** Reads ranges from newest to oldest. Overlapping ranges would each cost a comparison of their whole content (S1). */
const readRanges = (reader: Reader): Range[] => {
  const ranges = reader.list('ranges', LIMITS.syncRangesMax, readRange)
  for (const [i, { lower }] of ranges.entries()) {
    const upper = ranges[i - 1]?.lower
    if (i > 0 && (upper === undefined || (lower !== undefined && compareKeys(lower, upper) >= 0)))
      reject('ranges are not in descending order')
  }
  return ranges
}

const rangeLayout = ({ lower, claim }: Range): Encodable => [
  lower === undefined ? null : keyLayout(lower),
  ...claimLayout(claim),
]

const keyLayout = ({ timeMs, id }: ItemKey): Encodable => [timeMs, id]

const claimLayout = (claim: RangeClaim): readonly Encodable[] => {
  switch (claim.kind) {
    case 'skip':
      return [CLAIMS.skip]
    case 'fingerprint':
      return [CLAIMS.fingerprint, claim.fingerprint]
    case 'list':
      return [CLAIMS.list, itemsLayout(claim.items)]
  }
}

/** Items are ordered by time, so each encodes the difference to the previous one. */
const itemsLayout = (items: readonly ListedItem[]): Encodable =>
  items.map((item, i) => itemLayout(item, items[i - 1]?.timeMs ?? 0))

const itemLayout = ({ timeMs, id, hash }: ListedItem, beforeMs: number): Encodable => [
  timeMs - beforeMs,
  packEntryId(id),
  hash,
]

const readRange = (items: Reader): Range =>
  items.nested('range', (reader) => ({
    lower: reader.optional(() => reader.nested('lower bound', readKey)),
    claim: readClaim(reader),
  }))

const readKey = (reader: Reader): ItemKey => ({
  timeMs: reader.uint('time', WALL_MS_MAX),
  id: reader.parsed('id', 64, parseKeyId),
})

const parseKeyId = (text: string): ItemKey['id'] | undefined => (text === '' ? '' : parseEntryId(text))

const readClaim = (reader: Reader): RangeClaim => {
  switch (reader.uint('claim', CLAIMS.list)) {
    case CLAIMS.skip:
      return { kind: 'skip' }
    case CLAIMS.fingerprint:
      return { kind: 'fingerprint', fingerprint: reader.bytesExactly('fingerprint', DIGEST_BYTES) }
    default:
      return { kind: 'list', items: readItems(reader) }
  }
}

const readItems = (reader: Reader): ListedItem[] => {
  let beforeMs = 0
  return reader.list('items', LIMITS.syncItemsMax, (list) => {
    const item = readItem(list, beforeMs)
    beforeMs = item.timeMs
    return item
  })
}

const readItem = (list: Reader, beforeMs: number): ListedItem =>
  list.nested('item', (reader) => ({
    timeMs: beforeMs + reader.uint('time', WALL_MS_MAX - beforeMs),
    id: readPackedId(reader),
    hash: reader.bytesExactly('hash', HASH_PREFIX_BYTES),
  }))

export const readPackedId = (reader: Reader): EntityId =>
  unpackEntryId(reader.bytes('id', 17)) ?? reject('id is not an entity or developer id')
