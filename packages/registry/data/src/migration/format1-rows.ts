/** Decodes the rows of store format 1. Its layouts are fixed, so this file uses no limit of the current release. */
import {
  BEAT_FORMS,
  type Beat,
  decodeWith,
  type EntityId,
  type NodeId,
  OPERATION_FORMS,
  OPERATION_KINDS,
  OPERATION_SIGNERS,
  type Operation,
  parseEntryId,
  type Reader,
  type Result,
  reject,
  STATUSES,
} from '@rollcall/protocol'

/** Reading of a hybrid logical clock, by which format 1 ordered all writes. */
export interface Stamp {
  readonly wallMs: number
  readonly counter: number
  readonly node: NodeId
}

interface Signed {
  readonly id: EntityId
  readonly publicKey: Uint8Array
  /** Stamp of the latest write. */
  readonly stamp: Stamp
  /** Latest signed time in any registration of this id; 0 if all operations had Zynd's form. */
  readonly issuedAtMs: number
}

export interface OldRecord extends Signed {
  readonly kind: 'record' | 'developer'
  readonly birth: Stamp
  /** Stamp of the claim on the display name of an entity, or on the handle of a developer. */
  readonly claim: Stamp | undefined
  readonly bindingClaim: Stamp | undefined
  /** Oldest first. Those in Zynd's form have no time. */
  readonly operations: readonly Operation[]
}

export interface OldTombstone extends Signed {
  readonly kind: 'tombstone'
  readonly operation: Operation
}

export type OldEntry =
  OldRecord | OldTombstone | { readonly kind: 'grave'; readonly id: EntityId; readonly stamp: Stamp }

export interface OldPresence {
  readonly birth: Stamp
  readonly isActive: boolean
  readonly beat: Beat
  readonly attendant: NodeId
}

const BYTES_MAX = 256 * 1024
const KINDS = { record: 1, tombstone: 2, grave: 3, developer: 5 } as const

const decode = <T>(what: string, bytes: Uint8Array, read: (reader: Reader) => T): Result<T> =>
  decodeWith(what, bytes, BYTES_MAX, read)

/** Decodes a field that contains an encoded array. */
const embedded = <T>(reader: Reader, what: string, read: (reader: Reader) => T): T => {
  const decoded = decode(what, reader.view(what, BYTES_MAX), read)
  return decoded.ok ? decoded.value : reject(decoded.message)
}

const readStamp = (reader: Reader): Stamp =>
  reader.nested('stamp', (stamp) => ({
    wallMs: stamp.uint('time'),
    counter: stamp.uint('counter'),
    node: stamp.nodeId('node'),
  }))

const readOperation = (reader: Reader): Operation =>
  reader.nested('operation', (fields) => ({
    kind: fields.oneOf('kind', OPERATION_KINDS),
    form: fields.oneOf('form', OPERATION_FORMS),
    by: fields.oneOf('signer', OPERATION_SIGNERS),
    text: fields.text('text', BYTES_MAX),
    signature: fields.bytesExactly('signature', 64),
  }))

const readId = (reader: Reader): EntityId => reader.parsed('id', 64, parseEntryId)

const readRecord = (reader: Reader, kind: OldRecord['kind']): OldRecord => ({
  kind,
  id: readId(reader),
  publicKey: reader.bytesExactly('public key', 32),
  birth: readStamp(reader),
  stamp: readStamp(reader),
  issuedAtMs: reader.uint('issued at'),
  claim: reader.optional(() => readStamp(reader)),
  bindingClaim: reader.isLast() ? undefined : readStamp(reader),
  operations: reader.list('operations', 24, readOperation),
})

const readTombstone = (reader: Reader): OldTombstone => {
  const tombstone: OldTombstone = {
    kind: 'tombstone',
    id: readId(reader),
    publicKey: reader.bytesExactly('public key', 32),
    stamp: readStamp(reader),
    issuedAtMs: reader.uint('issued at'),
    operation: readOperation(reader),
  }
  reader.optional(() =>
    reader.nested('proof', (proof) => [proof.skip('key'), proof.uint('index'), proof.skip('signature')]),
  )
  return tombstone
}

const readEntry = (reader: Reader): OldEntry => {
  const kind = reader.uint('kind')
  const id = readId(reader)
  if (kind === KINDS.grave) return { kind: 'grave', id, stamp: readStamp(reader) }
  if (kind === KINDS.tombstone) return embedded(reader, 'tombstone', readTombstone)
  if (kind === KINDS.developer) return embedded(reader, 'developer', (fields) => readRecord(fields, 'developer'))
  if (kind !== KINDS.record) reject(`unknown kind ${kind}`)
  const record = embedded(reader, 'record', (fields) => readRecord(fields, 'record'))
  reader.optional(() => reject('the record has a presence'))
  return record
}

/** Returns true if the row is an array that begins with a byte string. Entries of later formats never are. */
export const isOldEntry = (row: Uint8Array): boolean => row[0] === 0x82 && (row[1] ?? 0) >> 5 === 2

export const readOldEntry = (row: Uint8Array): Result<OldEntry> =>
  decode('entry row', row, (reader) => {
    const entry = embedded(reader, 'entry', readEntry)
    reader.uint('held since')
    return entry
  })

const readBeat = (reader: Reader): Beat =>
  reader.nested('beat', (beat) => ({
    form: beat.oneOf('form', BEAT_FORMS),
    timeMs: beat.uint('time'),
    text: beat.text('text', 64),
    status: beat.oneOf('status', STATUSES),
    node: beat.optional(() => beat.nodeId('node')),
    signature: beat.bytesExactly('signature', 64),
  }))

export const readOldBeat = (row: Uint8Array): Result<Beat> =>
  decode('beat row', row, (reader) => {
    const beat = readBeat(reader)
    reader.uint('accepted at')
    return beat
  })

const readPresence = (reader: Reader): OldPresence => {
  const presence = {
    birth: readStamp(reader),
    isActive: reader.oneOf('status', STATUSES) === 'active',
    beat: readBeat(reader),
    attendant: reader.nodeId('attendant'),
  }
  reader.skip('cause')
  readStamp(reader)
  return presence
}

export const readOldPresence = (row: Uint8Array): Result<OldPresence> =>
  decode('presence row', row, (reader) => {
    reader.uint('kind')
    readId(reader)
    return reader.nested('signed presence', (signed) => {
      const presence = embedded(signed, 'presence', readPresence)
      signed.nested('word', (word) => [
        word.skip('signature'),
        word.uint('sides'),
        word.list('path', 16, (path) => path.skip('hash')),
      ])
      return presence
    })
  })

/** Returns for how long the member had been silent. */
export const readOldMember = (row: Uint8Array): Result<number> =>
  decode('member row', row, (reader) => {
    reader.optional(() => readStamp(reader))
    reader.optional(() => readStamp(reader))
    const silentMs = reader.uint('silence')
    reader.uint('synced at')
    reader.optional(() => reader.nested('audit head', (head) => [head.uint('number'), head.skip('hash')]))
    return silentMs
  })
