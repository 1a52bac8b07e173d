/** Tombstone of a deregistered entity or developer: the signed deregistration (T1, T2). */
import { decodeWith, encode } from '../encoding/codec.ts'
import { copyToSlab, StoredBytes } from '../encoding/slab.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { type EntityId, followsFromKey, isDeveloperId, isEntityId, isServiceId, parseEntryId } from '../signing/ids.ts'
import { PUBLIC_KEY_BYTES } from '../signing/keys.ts'
import type { EntryFormat } from './entry-format.ts'
import {
  compareOperations,
  encodeOperation,
  type Operation,
  type OperationForm,
  operationChecks,
  readOperation,
  type TimedOperation,
  timedOperation,
} from './operation.ts'
import { ownerOf } from './profile.ts'
import { makeRecord, recordChecks } from './record.ts'
import { namesService } from './service-identity.ts'

/** An entity or developer that was deregistered. */
export interface Tombstone {
  readonly kind: 'tombstone'
  readonly id: EntityId
  readonly deregisteredAtMs: number
  /**
   * Form and time used for comparison with registrations (M1). They are taken from the deregistration or, if a
   * developer signed it, from the registration that names this developer. A former developer can therefore not end a
   * later registration.
   */
  readonly form: OperationForm
  readonly endsAtMs: number
  /** Deterministic encoding of id, key, deregistration and registration. */
  readonly bytes: Uint8Array
}

export interface TombstoneFields {
  readonly id: EntityId
  readonly publicKey: Uint8Array
  readonly operation: Operation
  /** The registration that names the developer, if a developer signed the deregistration of an entity. */
  readonly registration: Operation | undefined
}

/** Encodes and validates a tombstone. Fails like `parseTombstone`. */
export const makeTombstone = ({ id, publicKey, operation, registration }: TombstoneFields): Result<Tombstone> =>
  parseTombstone(
    encode([
      id,
      publicKey,
      encodeOperation(operation),
      registration === undefined ? null : encodeOperation(registration),
    ]),
  )

const readFields = (bytes: Uint8Array): Result<TombstoneFields> =>
  decodeWith('tombstone', bytes, LIMITS.tombstoneBytesMax, (reader) => ({
    id: reader.parsed('entity id', 64, parseEntryId),
    publicKey: reader.bytesExactly('public key', PUBLIC_KEY_BYTES),
    operation: reader.nested('deregistration', readOperation),
    registration: reader.optional(() => reader.nested('registration', readOperation)),
  }))

/**
 * Decodes a tombstone and validates its structure, limits, id (I1) and operations (T1). Signatures are checked
 * separately, see `tombstoneChecks`.
 */
export const parseTombstone = (bytes: Uint8Array): Result<Tombstone> => {
  const fields = readFields(bytes)
  if (!fields.ok) return fields
  const { id, publicKey, operation, registration } = fields.value
  if (!isServiceId(id) && !followsFromKey(id, publicKey))
    return fail('id_mismatch', `the id ${id} is not derived from the key`)
  const deregistration = isServiceId(id) ? removalOf(fields.value) : deregistrationOf(operation, id)
  if (!deregistration.ok) return deregistration
  if ((registration !== undefined) !== (operation.by === 'developer' && isEntityId(id))) {
    return fail(
      'malformed',
      'a tombstone must contain a registration if a developer deregistered an entity, and only then',
    )
  }
  const ended = registration === undefined ? deregistration : endedRegistration(fields.value, registration)
  if (!ended.ok) return ended
  if (registration !== undefined && compareOperations(deregistration.value, ended.value) <= 0) {
    return fail('malformed', 'the deregistration must be later than the registration that it ends')
  }
  const { timeMs: deregisteredAtMs } = deregistration.value
  const head = { id, deregisteredAtMs, form: ended.value.operation.form, endsAtMs: ended.value.timeMs }
  return ok(new StoredTombstone(head, copyToSlab(bytes)))
}

class StoredTombstone extends StoredBytes implements Tombstone {
  readonly kind = 'tombstone'
  readonly id: EntityId
  readonly deregisteredAtMs: number
  readonly form: OperationForm
  readonly endsAtMs: number

  constructor(head: Omit<Tombstone, 'kind' | 'bytes'>, bytes: Uint8Array) {
    super(bytes)
    this.id = head.id
    this.deregisteredAtMs = head.deregisteredAtMs
    this.form = head.form
    this.endsAtMs = head.endsAtMs
  }
}

const removalOf = ({ id, publicKey, operation }: TombstoneFields): Result<TimedOperation> => {
  if (operation.kind !== 'remove_service' || operation.form !== 'native' || operation.by !== 'developer')
    return fail('malformed', 'the tombstone of a service must contain its removal, signed by its owner')
  const timed = timedOperation(operation)
  return !timed.ok || namesService(timed.value.body, { id, publicKey })
    ? timed
    : fail('id_mismatch', 'the removal names another service')
}

const deregistrationOf = (operation: Operation, id: EntityId): Result<TimedOperation> => {
  const isDeveloper = isDeveloperId(id)
  if (operation.kind !== (isDeveloper ? 'deregister_developer' : 'deregister')) {
    return fail('malformed', 'the operation of a tombstone must be a deregistration')
  }
  if (isDeveloper && operation.by !== 'developer')
    return fail('malformed', 'the deregistration of a developer must be signed by the developer')
  if (operation.form === 'zynd' && operation.text !== '') {
    return fail('malformed', "a deregistration in Zynd's form must have an empty text")
  }
  const timed = timedOperation(operation)
  if (!timed.ok || operation.form === 'zynd') return timed
  return timed.value.body[isDeveloper ? 'developer_id' : 'entity_id'] === id
    ? timed
    : fail('id_mismatch', 'the deregistration names another id')
}

/** Validates the registration and checks that it belongs to this entity (T1). */
const endedRegistration = ({ id, publicKey }: TombstoneFields, registration: Operation): Result<TimedOperation> => {
  const record = makeRecord({ id, publicKey, operations: [registration] })
  return record.ok ? timedOperation(registration) : record
}

/** Returns the key and the signed operations from which the tombstone was built. */
export const tombstoneFields = (tombstone: Tombstone): TombstoneFields => {
  const fields = readFields(tombstone.bytes)
  if (!fields.ok) throw new Error(`validated tombstone does not parse: ${fields.message}`)
  return fields.value
}

/** Returns all signatures to verify before accepting a tombstone (I3). */
export const tombstoneChecks = (tombstone: Tombstone): Result<readonly SignatureCheck[]> => {
  const { id, publicKey, operation, registration } = tombstoneFields(tombstone)
  if (registration === undefined) return operationChecks(operation, { id, publicKey, proof: undefined })
  const record = makeRecord({ id, publicKey, operations: [registration] })
  if (!record.ok) return record
  const signed = operationChecks(operation, { id, publicKey, proof: ownerOf(record.value.profile) })
  const evidence = recordChecks(record.value)
  return signed.ok && evidence.ok ? ok([...signed.value, ...evidence.value]) : signed.ok ? evidence : signed
}

export const tombstoneFormat: EntryFormat<Tombstone> = {
  hasBeats: false,
  bytesMax: LIMITS.tombstoneBytesMax,
  bytes: ({ bytes }) => bytes,
  parse: parseTombstone,
  operations: (tombstone) => {
    const { operation, registration } = tombstoneFields(tombstone)
    return registration === undefined ? [operation] : [registration, operation]
  },
  checks: tombstoneChecks,
  rebuild: (tombstone, operations) => {
    const operation = operations.at(-1)
    return operation === undefined
      ? fail('malformed', 'a tombstone must contain a deregistration')
      : makeTombstone({ ...tombstoneFields(tombstone), operation, registration: operations.at(-2) })
  },
  // Tombstones have no updates: those that rank equally are equal.
  merge: ok,
}
