/**
 * Replicated state of one entity or developer: a record or a tombstone. Gossip, sync and the store use the same
 * encoding. Heartbeats and silences are sent alongside entries but are not part of them.
 */

import {
  decodeWith,
  type Encodable,
  encode,
  isUnknownKind,
  type Reader,
  reject,
  rejectUnknown,
} from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import type { Result } from '../errors/result.ts'
import { type EntityId, isEntityId, type NodeId, packEntryId, parseEntryId, unpackEntryId } from '../signing/ids.ts'
import { type Beat, encodeBeat, readBeat } from './beat.ts'
import { type DeveloperRecord, developerFormat } from './developer.ts'
import type { EntryFormat } from './entry-format.ts'
import { type EntityRecord, recordFormat } from './record.ts'
import { type ServiceRecord, serviceFormat } from './service.ts'
import { type Tombstone, tombstoneFormat } from './tombstone.ts'

export type Entry = EntityRecord | DeveloperRecord | ServiceRecord | Tombstone
export type EntryKind = Entry['kind']
export type EntryOf<K extends EntryKind> = Extract<Entry, { readonly kind: K }>

/** All kinds of entries. The compiler reports a missing one. */
const FORMATS: { readonly [K in EntryKind]: EntryFormat<EntryOf<K>> } = {
  record: recordFormat,
  developer: developerFormat,
  service: serviceFormat,
  tombstone: tombstoneFormat,
}
const ENTRY_KINDS = Object.keys(FORMATS) as EntryKind[]

export const formatOf = <K extends EntryKind>({ kind }: { readonly kind: K }): EntryFormat<EntryOf<K>> => FORMATS[kind]

/** Returns the deterministic encoding of an entry. Equal entries have equal bytes. */
export const entryBytes = (entry: Entry): Uint8Array => formatOf(entry).bytes(entry)

/** Returns the record of a registered agent or service; undefined for all other entries. */
export const recordIn = (entry: Entry | undefined): EntityRecord | undefined =>
  entry?.kind === 'record' ? entry : undefined

/** Returns the record of a registered developer; undefined for all other entries. */
export const developerIn = (entry: Entry | undefined): DeveloperRecord | undefined =>
  entry?.kind === 'developer' ? entry : undefined

export const serviceIn = (entry: Entry | undefined): ServiceRecord | undefined =>
  entry?.kind === 'service' ? entry : undefined

/** Returns the tombstone of a deregistered entity or developer; undefined for all other entries. */
export const tombstoneIn = (entry: Entry | undefined): Tombstone | undefined =>
  entry?.kind === 'tombstone' ? entry : undefined

/** An entry in a message, with the newest heartbeat known to the sender as proof that a record is in use (B2). */
export interface EntryDelta {
  readonly kind: 'entry'
  readonly id: EntityId
  readonly entry: Entry
  readonly beat: Beat | undefined
}

export const entryDelta = (entry: Entry, beat?: Beat): EntryDelta => ({ kind: 'entry', id: entry.id, entry, beat })

/** One element of a message between nodes. */
export type Delta = EntryDelta | BeatDelta | SilenceDelta | SuspicionDelta

/** A heartbeat of an entity. The receiver needs the record to verify it. */
export interface BeatDelta {
  readonly kind: 'beat'
  readonly id: EntityId
  readonly beat: Beat
}

/**
 * Reports that the sending node received no beat later than `timeMs` (L5). The signature of the message covers it.
 */
export interface SilenceDelta {
  readonly kind: 'silence'
  readonly id: EntityId
  readonly timeMs: number
}

/**
 * Reports that an entity lost its connection after the beat of `timeMs`, or refutes such a report (U2, U3). `count` orders
 * the statements about one beat. The signature of the message covers it.
 */
export interface SuspicionDelta {
  readonly kind: 'suspicion'
  readonly id: EntityId
  readonly timeMs: number
  readonly count: number
  readonly isRefuted: boolean
}

export const SUSPICION_COUNT_MAX = 0xffff

/** Numbers in messages and in the store. Append only. */
const CODES: { readonly [K in EntryKind | 'beat' | 'silence' | 'suspicion']: number } = {
  record: 1,
  tombstone: 2,
  beat: 4,
  developer: 5,
  silence: 6,
  service: 7,
  suspicion: 8,
}

/** Returns the fields of a delta for encoding. In a message of `sender`, beats bound to that node omit its key. */
export const deltaLayout = (delta: Delta, sender?: NodeId): Encodable => {
  if (delta.kind === 'beat') return [CODES.beat, packEntryId(delta.id), encodeBeat(delta.beat, sender)]
  if (delta.kind === 'silence') return [CODES.silence, packEntryId(delta.id), delta.timeMs]
  if (delta.kind === 'suspicion')
    return [CODES.suspicion, packEntryId(delta.id), delta.timeMs, delta.count, Number(delta.isRefuted)]
  const { id, entry, beat } = delta
  return [CODES[entry.kind], id, entryBytes(entry), ...(beat === undefined ? [] : [encodeBeat(beat, sender)])]
}

export const encodeDelta = (delta: Delta): Uint8Array => encode(deltaLayout(delta))

export const decodeDelta = (bytes: Uint8Array): Result<Delta> =>
  decodeWith('entry', bytes, LIMITS.recordBytesMax + 1024, (reader) => readDeltaFields(reader))

/** Deltas of a message. */
export interface Deltas {
  readonly deltas: readonly Delta[]
  /** Number of further ones, whose kind this version does not know (V3). */
  readonly skipped: number
}

/** Reads a list of at most `max` deltas, in a message of `sender` if given. */
export const readDeltas = (reader: Reader, max: number, sender?: NodeId): Deltas => {
  const all = reader.list('entries', max, (items) =>
    items.nestedIfKnown('entry', (fields) => readDeltaFields(fields, sender)),
  )
  const deltas = all.filter((delta) => delta !== undefined)
  return { deltas, skipped: all.length - deltas.length }
}

const readDeltaFields = (reader: Reader, sender?: NodeId): Delta => {
  const code = reader.uint('entry kind')
  if (code === CODES.beat)
    return { kind: 'beat', id: readPackedId(reader), beat: reader.nested('beat', (fields) => readBeat(fields, sender)) }
  if (code === CODES.silence) return { kind: 'silence', id: readPackedId(reader), timeMs: reader.uint('silence time') }
  if (code === CODES.suspicion) return readSuspicion(reader)
  const kind = ENTRY_KINDS.find((one) => CODES[one] === code) ?? rejectUnknown(`unknown entry kind ${code}`)
  const id = reader.parsed('entity id', 64, parseEntryId)
  const { parse, bytesMax, hasBeats } = FORMATS[kind]
  const entry = parse(reader.bytes(kind, bytesMax))
  if (!entry.ok) return isUnknownKind(entry) ? rejectUnknown(entry.message) : reject(entry.message)
  if (entry.value.id !== id) reject(`the ${kind} has another id`)
  const hasBeat = hasBeats && reader.isLast()
  return entryDelta(
    entry.value,
    hasBeat ? reader.nestedIfKnown('beat', (fields) => readBeat(fields, sender)) : undefined,
  )
}

const readSuspicion = (reader: Reader): SuspicionDelta => ({
  kind: 'suspicion',
  id: readPackedId(reader),
  timeMs: reader.uint('suspicion time'),
  count: reader.uint('suspicion count', SUSPICION_COUNT_MAX),
  isRefuted: reader.uint('refuted', 1) === 1,
})

const readPackedId = (reader: Reader): EntityId => {
  const id = unpackEntryId(reader.bytes('entity id', 17))
  return id === undefined || !isEntityId(id) ? reject('invalid entity id') : id
}
