/**
 * Replicated record of a live entity: its registration and the updates in effect (M1, M2). Profile and name are
 * computed from these operations and never stored separately.
 */

import type { JsonObject } from '../encoding/canonical-json.ts'
import { decodeWith, type Encodable, encode, type Reader } from '../encoding/codec.ts'
import { StoredBytes } from '../encoding/slab.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { type DeveloperId, developerIdOf, type EntityId, entityTypeOf, parseEntityId } from '../signing/ids.ts'
import { PUBLIC_KEY_BYTES } from '../signing/keys.ts'
import { equalBytes } from '../text/compare.ts'
import { type Binding, bindingsOf, nameFields } from './binding.ts'
import { type Content, type ContentRef, type ContentSlot, contentRefIn } from './content.ts'
import { areEffective, effectiveOperations, followRegistration, unknownFields } from './effective-operations.ts'
import type { EntryFormat } from './entry-format.ts'
import {
  encodeOperation,
  OPERATION_FORMS,
  type Operation,
  type OperationForm,
  operationChecks,
  proofCheck,
  readOperation,
  readOperationSignature,
  registrant,
  type TimedOperation,
  timedOperations,
} from './operation.ts'
import {
  fieldsSet,
  identityFieldIn,
  ownerOf,
  type Profile,
  readProfile,
  readUpdate,
  UPDATE_MEMBERS,
  withContents,
} from './profile.ts'
import { LONG_FIELDS, PROFILE_FIELDS, type ProfileField } from './profile-fields.ts'
import { type ServiceProof, serviceProofCheck } from './service-proof.ts'

/** An agent or service that is registered. */
export interface EntityRecord {
  readonly kind: 'record'
  readonly id: EntityId
  readonly publicKey: Uint8Array
  /** Form of the registration and of all updates (M3). */
  readonly form: OperationForm
  readonly registeredAtMs: number
  /** Time of the latest operation. */
  readonly updatedAtMs: number
  /** Time of the earliest operation in the record that set the current display name. */
  readonly nameClaimMs: number
  readonly profile: Profile
  /** Copies of members of the profile, which is not always in memory. */
  readonly name: string
  readonly category: string
  /** Developer whose proof is in the profile, or who owns the service. */
  readonly developerId: DeveloperId | undefined
  /** Service of which the entity is an instance. */
  readonly service?: ServiceProof | undefined
  /** Values of the profile that the operations name by their hashes (K2). Absent if there are none. */
  readonly contents?: readonly ContentSlot[] | undefined
  /** Names of the entity under its developer, the latest last. Among all live records, the earliest claim holds a name (N3). */
  readonly bindings: readonly Binding[]
  /** Deterministic encoding of id, key and operations. */
  readonly bytes: Uint8Array
}

export interface RecordFields {
  readonly id: EntityId
  readonly publicKey: Uint8Array
  /** The registration, then the updates in effect, ordered as in M4. */
  readonly operations: readonly Operation[]
}

/** Encodes and validates a record. Fails like `parseRecord`. */
export const makeRecord = (fields: RecordFields): Result<EntityRecord> => parseRecord(encode(layout(fields)))

const layout = ({ id, publicKey, operations }: RecordFields): Encodable => [
  id,
  publicKey,
  operations.map(encodeOperation),
]

const readFields = (reader: Reader): RecordFields => ({
  id: reader.parsed('entity id', 64, parseEntityId),
  publicKey: reader.bytesExactly('public key', PUBLIC_KEY_BYTES),
  operations: reader.list('operations', LIMITS.operationsMax, (items) => items.nested('operation', readOperation)),
})

/**
 * Decodes and validates a record: structure, size and id (I1). It must contain only operations in effect, in order (M2,
 * M3, M4). Fields were validated where they were admitted (V2). Signatures are checked separately, see `recordChecks`.
 */
export const parseRecord = (bytes: Uint8Array): Result<EntityRecord> => {
  const fields = decodeWith('record', bytes, LIMITS.recordBytesMax, readFields)
  if (!fields.ok) return fields
  const { id } = fields.value
  const operations = timedOperations(fields.value.operations)
  if (!operations.ok) return operations
  const profile = profileOf(fields.value, operations.value)
  if (!profile.ok) return profile
  const [registration] = operations.value
  if (registration === undefined || !followRegistration(operations.value)) {
    return fail('malformed', 'every update must be later than the registration and have the same form')
  }
  if (!areEffective(operations.value, fieldsOf())) {
    return fail('malformed', 'a record must contain exactly the operations in effect, in order')
  }
  const bindings = bindingsOf(operations.value, id)
  if (!bindings.ok) return bindings
  const { name, category, serviceProof: service } = profile.value
  const owner = ownerOf(profile.value)
  const head: RecordHead = {
    id,
    form: registration.operation.form,
    registeredAtMs: registration.timeMs,
    updatedAtMs: operations.value.at(-1)?.timeMs ?? registration.timeMs,
    nameClaimMs: nameClaimOf(operations.value),
    name,
    category,
    developerId: owner && developerIdOf(owner.publicKey),
    service,
    contents: slotsOf(operations.value),
    bindings: bindings.value.length === 0 || service !== undefined ? NO_BINDINGS : bindings.value,
  }
  return ok(new StoredRecord(head, new Uint8Array(bytes), profile.value))
}

const slotsOf = (operations: readonly TimedOperation[]): readonly ContentSlot[] | undefined => {
  let slots: ContentSlot[] | undefined
  for (const field of LONG_FIELDS) {
    const latest = operations.findLast(
      ({ operation: { kind }, body }) => (kind === 'register' || kind === 'update') && body[field] !== undefined,
    )
    const ref = latest?.operation.form === 'native' ? contentRefIn(latest.body[field]) : undefined
    if (ref !== undefined) slots = [...(slots ?? []), { field, ...ref, content: undefined }]
  }
  return slots
}

/**
 * Gives a record the contents that `find` knows, and returns those that it still lacks. The hash determines a content, so the
 * record stays the same value.
 */
export const fillContents = (
  record: EntityRecord,
  find: (hash: string) => Content | undefined,
): readonly ContentRef[] => {
  if (record.contents === undefined) return []
  if (record instanceof StoredRecord) record.fill(find)
  return record.contents.filter(({ content }) => content === undefined)
}

/** Profiles that are kept beside the records, about 150 MB. The others are parsed when they are needed. */
const PROFILES_MAX = 131_072
const NO_BINDINGS: readonly Binding[] = []

/** The members that decisions need. */
export type RecordHead = Omit<EntityRecord, 'kind' | 'publicKey' | 'profile' | 'bytes'>

/** Encodes the head of a record, so that a node can restore the record without parsing. Returns undefined if it has bindings, a service or contents. */
export const encodeRecordHead = (record: EntityRecord): Encodable | undefined => {
  if (record.bindings.length > 0 || record.service !== undefined || record.contents !== undefined) return undefined
  const { id, form, registeredAtMs, updatedAtMs, nameClaimMs, name, category, developerId } = record
  // Only its key is read again. The other fields keep the format of stored rows.
  const proof = developerId && record.profile.developerProof
  const owner = proof === undefined ? null : [proof.publicKey, proof.entityIndex, proof.signature]
  return [id, form, registeredAtMs, updatedAtMs, nameClaimMs, name, category, owner]
}

export const readRecordHead = (reader: Reader): RecordHead => ({
  id: reader.parsed('entity id', 64, parseEntityId),
  form: reader.oneOf('operation form', OPERATION_FORMS),
  registeredAtMs: reader.uint('time of the registration'),
  updatedAtMs: reader.uint('time of the latest operation'),
  nameClaimMs: reader.uint('time of the name'),
  name: reader.text('name', LIMITS.registrationBytesMax),
  category: reader.text('category', LIMITS.registrationBytesMax),
  developerId: reader.optional(() =>
    reader.nested('developer proof', (fields) => {
      const id = developerIdOf(fields.viewExactly('public key', PUBLIC_KEY_BYTES))
      fields.uint('entity index')
      fields.skip('signature')
      return id
    }),
  ),
  bindings: NO_BINDINGS,
})

/** Restores a record from what `parseRecord` made of `bytes`, which it keeps. */
export const restoreRecord = (head: RecordHead, bytes: Uint8Array): EntityRecord => new StoredRecord(head, bytes)

/**
 * Keeps only the members that decisions need, because a node can hold a million records. Texts take most of the memory of a
 * profile and are in `bytes` anyway.
 */
class StoredRecord extends StoredBytes implements EntityRecord {
  /** Records with a profile, in a ring. Weak, because it must not keep removed records in memory. */
  static readonly #recent: WeakRef<StoredRecord>[] = []
  static #next = 0

  readonly kind = 'record'
  readonly id: EntityId
  readonly form: OperationForm
  readonly registeredAtMs: number
  readonly updatedAtMs: number
  readonly nameClaimMs: number
  readonly name: string
  readonly category: string
  readonly developerId: DeveloperId | undefined
  readonly service: ServiceProof | undefined
  readonly bindings: readonly Binding[]
  contents: readonly ContentSlot[] | undefined
  #profile: Profile | undefined

  constructor(head: RecordHead, bytes: Uint8Array, profile?: Profile) {
    super(bytes)
    this.id = head.id
    this.form = head.form
    this.registeredAtMs = head.registeredAtMs
    this.updatedAtMs = head.updatedAtMs
    this.nameClaimMs = head.nameClaimMs
    this.name = head.name
    this.category = head.category
    this.developerId = head.developerId
    this.service = head.service
    this.bindings = head.bindings
    this.contents = head.contents
    if (profile !== undefined) this.#keep(profile)
  }

  fill(find: (hash: string) => Content | undefined): void {
    const before = this.contents ?? []
    const after = before.map((slot) => {
      const content = find(slot.hash)
      return content?.size === slot.size && content !== slot.content ? { ...slot, content } : slot
    })
    if (after.every((slot, at) => slot === before[at])) return
    this.contents = after
    if (this.#profile !== undefined) this.#profile = withContents(this.#profile, after)
  }

  get publicKey(): Uint8Array {
    const start = PUBLIC_KEY_START + this.id.length
    return this.bytes.subarray(start, start + PUBLIC_KEY_BYTES)
  }

  get profile(): Profile {
    return this.#profile ?? this.#keep(profileIn(this.bytes))
  }

  #keep(signed: Profile): Profile {
    const profile = this.contents === undefined ? signed : withContents(signed, this.contents)
    const recent = StoredRecord.#recent
    const oldest = recent[StoredRecord.#next]?.deref()
    if (oldest !== undefined) oldest.#profile = undefined
    recent[StoredRecord.#next] = new WeakRef(this)
    StoredRecord.#next = (StoredRecord.#next + 1) % PROFILES_MAX
    this.#profile = profile
    return profile
  }
}

/** Bytes before the public key except for the id: the heads of the array, of the id and of the key (see `layout`). */
const PUBLIC_KEY_START = 5

const profileIn = (bytes: Uint8Array): Profile => {
  const fields = validated(decodeWith('record', bytes, LIMITS.recordBytesMax, readFields))
  return validated(profileOf(fields, validated(timedOperations(fields.operations))))
}

/** Returns the value of a step that succeeded when the record was made. */
const validated = <T>(result: Result<T>): T => {
  if (!result.ok) throw new Error(`validated record does not parse: ${result.message}`)
  return result.value
}

const nameClaimOf = (operations: readonly TimedOperation[]): number => {
  let claim = { name: undefined as JsonObject['name'], timeMs: 0 }
  for (const { operation, body, timeMs } of operations) {
    const isNamed = operation.kind === 'register' || operation.kind === 'update'
    if (isNamed && body.name !== undefined && body.name !== claim.name) claim = { name: body.name, timeMs }
  }
  return claim.timeMs
}

/** Returns the signed operations from which the record was built. */
export const operationsOf = ({ bytes }: EntityRecord): readonly Operation[] =>
  validated(decodeWith('record', bytes, LIMITS.recordBytesMax, readFields)).operations

/** Returns the current fields of a record as they were signed, which can differ from what its profile shows (V2). */
export const signedFields = (record: EntityRecord): JsonObject =>
  Object.fromEntries(
    validated(timedOperations(operationsOf(record)))
      .filter(({ operation: { kind } }) => kind === 'register' || kind === 'update')
      .flatMap(({ body }) => Object.entries(body)),
  )

/** Returns the time of the latest update of each field that an update has set (M9). */
export const fieldUpdateTimes = (record: EntityRecord): ReadonlyMap<ProfileField, number> =>
  new Map(
    validated(timedOperations(operationsOf(record)))
      .filter(({ operation }) => operation.kind === 'update')
      .flatMap(({ body, timeMs }) =>
        PROFILE_FIELDS.filter((field) => body[field] !== undefined).map((field) => [field, timeMs] as const),
      ),
  )

/** Returns the signature of the registration without decoding the operations, which can have 200 kB. */
export const registrationSignature = ({ id, bytes }: EntityRecord): Uint8Array => {
  const signatures = decodeWith('record', bytes, LIMITS.recordBytesMax, (reader) => {
    reader.skip('entity id')
    reader.skip('public key')
    return reader.list('operations', LIMITS.operationsMax, (items) => items.nested('operation', readOperationSignature))
  })
  const [signature] = validated(signatures)
  if (signature === undefined) throw new Error(`record of ${id} has no registration`)
  return signature
}

const profileOf = (fields: RecordFields, [registration, ...updates]: readonly TimedOperation[]): Result<Profile> => {
  if (registration?.operation.kind !== 'register' || registration.operation.by !== 'entity') {
    return fail('malformed', 'a record must start with a registration signed by the entity')
  }
  const identity = registrant(registration.body)
  if (!identity.ok) return identity
  if (identity.value.id !== fields.id || identity.value.type !== entityTypeOf(fields.id)) {
    return fail('id_mismatch', `the record has the id ${fields.id}, but its registration the id ${identity.value.id}`)
  }
  if (!equalBytes(identity.value.publicKey, fields.publicKey)) {
    return fail('id_mismatch', 'the record and its registration have different keys')
  }
  // Zynd's signature does not cover the proof of a service.
  const { operation, body: signed } = registration
  let profile = readProfile(
    operation.form === 'native' || signed.service_proof === undefined ? signed : { ...signed, service_proof: null },
  )
  for (const { operation: update, body } of updates) {
    if (!profile.ok) return profile
    if (update.kind === 'bind_name' || update.kind === 'release_name') {
      if (update.by !== 'developer') return fail('malformed', `${update.kind} must be signed by the developer`)
      continue
    }
    if (update.kind !== 'update')
      return fail('malformed', `operation ${update.kind} is not allowed after the registration`)
    profile = applyUpdate(profile.value, update, body, fields.id)
  }
  return profile
}

const applyUpdate = (profile: Profile, update: Operation, body: JsonObject, id: EntityId): Result<Profile> => {
  // Native updates must name the entity. Otherwise an update signed by a developer would be valid for all of its
  // entities.
  if (body.entity_id !== id && (update.form === 'native' || body.entity_id !== undefined)) {
    return fail('id_mismatch', 'the update names another entity')
  }
  const field = identityFieldIn(body)
  return field === undefined
    ? readUpdate(profile, body)
    : fail('validation_failed', `updates must not contain ${field}`)
}

/** Returns the signature by which a developer or a service owns the entity with this key, if there is one. */
export const proofChecks = (publicKey: Uint8Array, { developerProof, serviceProof }: Profile): SignatureCheck[] => {
  if (serviceProof !== undefined) return [serviceProofCheck(publicKey, serviceProof)]
  return developerProof === undefined ? [] : [proofCheck(publicKey, developerProof)]
}

/** Returns all signatures to verify before accepting a record (I3). */
export const recordChecks = (record: EntityRecord): Result<readonly SignatureCheck[]> => {
  const about = { id: record.id, publicKey: record.publicKey, proof: ownerOf(record.profile) }
  const checks = proofChecks(record.publicKey, record.profile)
  for (const operation of operationsOf(record)) {
    const found = operationChecks(operation, about)
    if (!found.ok) return found
    checks.push(...found.value)
  }
  return ok(checks)
}

/** Merges more operations of the same registration into `record` (M2). Fails like `parseRecord`. */
export const recordWith = (record: EntityRecord, operations: readonly Operation[]): Result<EntityRecord> => {
  const all = timedOperations([...operationsOf(record), ...operations])
  if (!all.ok) return all
  const effective = effectiveOperations(all.value, fieldsOf()).map(({ operation }) => operation)
  return makeRecord({ id: record.id, publicKey: record.publicKey, operations: effective })
}

/** Returns a function that lists the fields set by an operation. Call it from the newest operation to the oldest. */
const fieldsOf = (): ((operation: TimedOperation) => readonly string[]) => {
  const ofNames = nameFields()
  const unknown = unknownFields(UPDATE_MEMBERS)
  return (one) => {
    const { operation, body } = one
    if (operation.kind === 'bind_name' || operation.kind === 'release_name') return ofNames(one)
    return [...fieldsSet(body), ...(operation.kind === 'register' ? ['registration'] : unknown(body))]
  }
}

export const recordFormat: EntryFormat<EntityRecord> = {
  hasBeats: true,
  bytesMax: LIMITS.recordBytesMax,
  bytes: ({ bytes }) => bytes,
  parse: parseRecord,
  operations: operationsOf,
  checks: recordChecks,
  rebuild: ({ id, publicKey }, operations) => makeRecord({ id, publicKey, operations }),
  merge: recordWith,
}
