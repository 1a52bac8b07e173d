/**
 * Replicated record of a developer: its registration and the updates in effect, as in the record of an entity. A
 * developer sends no heartbeats. Profile and handle are computed from the operations.
 */
import { isWellFormedJson, type JsonObject } from '../encoding/canonical-json.ts'
import { decodeWith, encode, type Reader } from '../encoding/codec.ts'
import { copyToSlab } from '../encoding/slab.ts'
import { LIMITS } from '../errors/limits.ts'
import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import { type FieldType, httpUrl, limitedText, removable } from '../fields/field-types.ts'
import { checkedName } from '../fields/names.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { type DeveloperId, developerIdOf, parseDeveloperId } from '../signing/ids.ts'
import { PUBLIC_KEY_BYTES, parseKey } from '../signing/keys.ts'
import { equalBytes } from '../text/compare.ts'
import { areEffective, effectiveOperations, followRegistration, unknownFields } from './effective-operations.ts'
import type { EntryFormat } from './entry-format.ts'
import {
  encodeOperation,
  type Operation,
  type OperationForm,
  operationChecks,
  readOperation,
  type TimedOperation,
  timedOperations,
} from './operation.ts'

export interface DeveloperProfile {
  readonly name: string
  readonly profileUrl: string
  readonly github: string
}

export const NO_PROFILE: DeveloperProfile = { name: '', profileUrl: '', github: '' }

/** A developer that is registered. */
export interface DeveloperRecord {
  readonly kind: 'developer'
  readonly id: DeveloperId
  readonly publicKey: Uint8Array
  /** Form of the registration and of all updates (M3). */
  readonly form: OperationForm
  readonly registeredAtMs: number
  /** Time of the latest operation. */
  readonly updatedAtMs: number
  readonly profile: DeveloperProfile
  /** Claimed handle and the time of the claim. The earliest claim among all live records holds the handle (N1). */
  readonly handle: { readonly text: string; readonly claimMs: number } | undefined
  /** Deterministic encoding of id, key and operations. */
  readonly bytes: Uint8Array
}

export interface DeveloperFields {
  readonly id: DeveloperId
  readonly publicKey: Uint8Array
  /** The registration, then the updates in effect, ordered as in M4. */
  readonly operations: readonly Operation[]
}

/** Encodes and validates a record. Fails like `parseDeveloperRecord`. */
export const makeDeveloperRecord = ({ id, publicKey, operations }: DeveloperFields): Result<DeveloperRecord> =>
  parseDeveloperRecord(encode([id, publicKey, operations.map(encodeOperation)]))

const readFields = (reader: Reader): DeveloperFields => ({
  id: reader.parsed('developer id', 64, parseDeveloperId),
  publicKey: reader.bytesExactly('public key', PUBLIC_KEY_BYTES),
  operations: reader.list('operations', LIMITS.developerOperationsMax, (items) =>
    items.nested('operation', readOperation),
  ),
})

/**
 * Decodes a record and validates its structure, limits, id (I1) and operations. Signatures are checked separately, see
 * `developerChecks`.
 */
export const parseDeveloperRecord = (bytes: Uint8Array): Result<DeveloperRecord> => {
  const fields = decodeWith('developer record', bytes, LIMITS.developerBytesMax, readFields)
  if (!fields.ok) return fields
  const { id, publicKey } = fields.value
  if (developerIdOf(publicKey) !== id) return fail('id_mismatch', `the id ${id} is not derived from the key`)
  const operations = timedOperations(fields.value.operations)
  if (!operations.ok) return operations
  const [registration] = operations.value
  if (registration?.operation.kind !== 'register_developer' || !followRegistration(operations.value)) {
    return fail('malformed', 'a record must start with a registration, followed by later updates in the same form')
  }
  const current = applyOperations(operations.value, { id, publicKey })
  if (!current.ok) return current
  if (!areEffective(operations.value, fieldsOf())) {
    return fail('malformed', 'a record must contain exactly the operations in effect, in order')
  }
  const { handle, ...profile } = current.value
  return ok({
    kind: 'developer',
    id,
    publicKey,
    form: registration.operation.form,
    registeredAtMs: registration.timeMs,
    updatedAtMs: operations.value.at(-1)?.timeMs ?? registration.timeMs,
    profile,
    handle,
    bytes: copyToSlab(bytes),
  })
}

/** Returns the signed operations from which the record was built. */
export const developerOperationsOf = (record: DeveloperRecord): readonly Operation[] => {
  const fields = decodeWith('developer record', record.bytes, LIMITS.developerBytesMax, readFields)
  if (!fields.ok) throw new Error(`validated record does not parse: ${fields.message}`)
  return fields.value.operations
}

/** Returns all signatures to verify before accepting a record (I3). */
export const developerChecks = (record: DeveloperRecord): Result<readonly SignatureCheck[]> => {
  const checks: SignatureCheck[] = []
  for (const operation of developerOperationsOf(record)) {
    const found = operationChecks(operation, { id: record.id, publicKey: record.publicKey, proof: undefined })
    if (!found.ok) return found
    checks.push(...found.value)
  }
  return ok(checks)
}

/** Merges more operations of the same registration into `record` (M2). Fails like `parseDeveloperRecord`. */
export const developerRecordWith = (
  record: DeveloperRecord,
  operations: readonly Operation[],
): Result<DeveloperRecord> => {
  const all = timedOperations([...developerOperationsOf(record), ...operations])
  if (!all.ok) return all
  const effective = effectiveOperations(all.value, fieldsOf()).map(({ operation }) => operation)
  return makeDeveloperRecord({ id: record.id, publicKey: record.publicKey, operations: effective })
}

type ClaimedProfile = DeveloperProfile & { readonly handle: DeveloperRecord['handle'] }

/** Applies `operations`, oldest first. */
const applyOperations = (operations: readonly TimedOperation[], developer: DeveloperKey): Result<ClaimedProfile> => {
  let current: ClaimedProfile = { ...NO_PROFILE, handle: undefined }
  for (const operation of operations) {
    const next = applyOperation(current, operation, developer)
    if (!next.ok) return next
    current = next.value
  }
  return ok(current)
}

interface DeveloperKey {
  readonly id: DeveloperId
  readonly publicKey: Uint8Array
}

const applyOperation = (
  current: ClaimedProfile,
  { operation, body, timeMs }: TimedOperation,
  developer: DeveloperKey,
): Result<ClaimedProfile> => {
  if (operation.by !== 'developer')
    return fail('malformed', 'operations on a developer must be signed by the developer')
  const about = checkIdentity(operation, body, developer)
  if (!about.ok) return about
  const withHandle = (before: ClaimedProfile): Result<ClaimedProfile> => {
    const handle = checkedName('handle', body.handle)
    // A handle that is invalid for this version is not shown (V2).
    return ok({ ...before, handle: handle.ok ? { text: handle.value, claimMs: timeMs } : undefined })
  }
  switch (operation.kind) {
    case 'register_developer':
    case 'update_developer': {
      const profile = overlayFields(current, body)
      return profile.ok && claimsHandle(operation, body) ? withHandle(profile.value) : profile
    }
    case 'claim_handle':
      return withHandle(current)
    case 'release_handle':
      return ok({ ...current, handle: undefined })
    default:
      return fail('malformed', `operation ${operation.kind} is not allowed in a developer record`)
  }
}

/**
 * Returns true if a registration claims a handle. In Zynd's form the signature does not cover the handle, so it is
 * ignored.
 */
const claimsHandle = (operation: Operation, body: JsonObject): boolean =>
  operation.kind === 'register_developer' &&
  operation.form === 'native' &&
  body.handle !== undefined &&
  body.handle !== ''

/** Verifies that the operation names this developer (I1). Native operations must contain the key or the id. */
const checkIdentity = (operation: Operation, body: JsonObject, { id, publicKey }: DeveloperKey): Result<undefined> => {
  const { developer_id, public_key } = body
  if (developer_id !== undefined && developer_id !== '' && developer_id !== id) {
    return fail('id_mismatch', `the operation names another developer, expected ${id}`)
  }
  if (public_key !== undefined) {
    const key = typeof public_key === 'string' ? keyOf(public_key) : undefined
    if (key === undefined || !equalBytes(key, publicKey))
      return fail('id_mismatch', `the operation contains another key than that of ${id}`)
  } else if (operation.kind === 'register_developer') {
    return fail('validation_failed', 'public_key is not "ed25519:" followed by 32 bytes in base64', {
      field: 'public_key',
    })
  } else if (operation.form === 'native' && developer_id !== id) {
    return fail('id_mismatch', 'a native operation on a developer must contain its developer_id')
  }
  return ok(undefined)
}

/** Parses a public key. AgentDNS also accepts keys without the prefix. */
const keyOf = (text: string): Uint8Array | undefined => parseKey(text) ?? parseKey(`ed25519:${text}`)

/** Reads key and id of the developer from the body of its registration. */
export const developerOf = (body: JsonObject): Result<DeveloperKey> => {
  const publicKey = typeof body.public_key === 'string' ? keyOf(body.public_key) : undefined
  if (publicKey === undefined) {
    return fail('validation_failed', 'public_key is not "ed25519:" followed by 32 bytes in base64', {
      field: 'public_key',
    })
  }
  const id = developerIdOf(publicKey)
  if (body.developer_id !== undefined && body.developer_id !== '' && body.developer_id !== id) {
    return fail('id_mismatch', `developer_id is not derived from public_key, expected ${id}`)
  }
  return ok({ id, publicKey })
}

/** Maps wire fields to members of `DeveloperProfile`. */
const FIELDS = {
  name: { key: 'name', ...removable(limitedText(LIMITS.nameCharsMax)) },
  profile_url: { key: 'profileUrl', ...removable(httpUrl) },
  github: { key: 'github', ...removable(limitedText(LIMITS.githubCharsMax)) },
} satisfies Record<string, FieldType & { readonly key: keyof DeveloperProfile }>
const FIELD_NAMES = Object.keys(FIELDS) as (keyof typeof FIELDS)[]

/** Members of an update of a developer that this version knows. */
export const DEVELOPER_UPDATE_MEMBERS: ReadonlySet<string> = new Set([
  ...FIELD_NAMES,
  'developer_id',
  'public_key',
  'signature',
])

const overlayFields = (current: ClaimedProfile, body: JsonObject): Result<ClaimedProfile> => {
  if (!isWellFormedJson(body)) return fail('malformed', 'a string contains a lone surrogate')
  const changed: Record<string, string> = {}
  for (const field of FIELD_NAMES) {
    const value = body[field]
    if (value !== undefined) changed[FIELDS[field].key] = FIELDS[field].read(value) ?? ''
  }
  return ok({ ...current, ...changed })
}

/** Returns the reason for rejecting the fields that a client sets in an operation of a developer, or undefined. */
export const developerProblem = (operation: Operation, body: JsonObject): Failure | undefined => {
  const setsProfile = operation.kind === 'register_developer' || operation.kind === 'update_developer'
  for (const field of setsProfile ? FIELD_NAMES : []) {
    const problem = FIELDS[field].problem(body[field] ?? null, field)
    if (problem !== undefined) return problem
  }
  if (operation.kind !== 'claim_handle' && !claimsHandle(operation, body)) return undefined
  const handle = checkedName('handle', body.handle)
  return handle.ok ? undefined : handle
}

/** Returns warnings about the fields of a registration or an update that was accepted. */
export const developerWarnings = (body: JsonObject): string[] =>
  FIELD_NAMES.flatMap((field) => (body[field] ? (FIELDS[field].warning?.(body[field], field) ?? []) : []))

/**
 * Returns the fields set by an operation; a claim or release of a handle sets `handle`. The result is empty if an
 * update sets none.
 */
export const developerFieldsSet = (operation: Operation, body: JsonObject): readonly string[] => {
  if (operation.kind === 'claim_handle' || operation.kind === 'release_handle') return ['handle']
  // A registration sets all fields: those that it does not contain become empty.
  const isWhole = operation.kind === 'register_developer'
  const fields: string[] = FIELD_NAMES.filter((field) => isWhole || body[field] !== undefined)
  return claimsHandle(operation, body) ? [...fields, 'handle'] : fields
}

/** Returns a function that lists the fields set by an operation. Call it from the newest operation to the oldest. */
const fieldsOf = (): ((operation: TimedOperation) => readonly string[]) => {
  const unknown = unknownFields(DEVELOPER_UPDATE_MEMBERS)
  return ({ operation, body }) => {
    const fields = developerFieldsSet(operation, body)
    if (operation.kind === 'register_developer') return ['registration', ...fields]
    return operation.kind === 'update_developer' ? [...fields, ...unknown(body)] : fields
  }
}

export const developerFormat: EntryFormat<DeveloperRecord> = {
  hasBeats: false,
  bytesMax: LIMITS.developerBytesMax,
  bytes: ({ bytes }) => bytes,
  parse: parseDeveloperRecord,
  operations: developerOperationsOf,
  checks: developerChecks,
  rebuild: ({ id, publicKey }, operations) => makeDeveloperRecord({ id, publicKey, operations }),
  merge: developerRecordWith,
}
