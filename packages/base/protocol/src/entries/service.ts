/**
 * Replicated record of a service: a name that a developer owns, and the keys that may create its instances (O1). It holds the
 * creation and the updates in effect, as the record of an entity does.
 */
import { isJsonObject, type Json, type JsonObject, textsIn } from '../encoding/canonical-json.ts'
import { decodeWith, encode, type Reader } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { type DeveloperId, developerIdOf, parseServiceId, type ServiceId } from '../signing/ids.ts'
import { formatKey, PUBLIC_KEY_BYTES, parseKey } from '../signing/keys.ts'
import { equalBytes, WALL_MS_MAX } from '../text/compare.ts'
import { areEffective, effectiveOperations, followRegistration, unknownFields } from './effective-operations.ts'
import type { EntryFormat } from './entry-format.ts'
import { isServerName } from './mcp-server.ts'
import {
  encodeOperation,
  nativeOperationBytes,
  type Operation,
  readOperation,
  type TimedOperation,
  timedOperations,
} from './operation.ts'
import { namesService, type ServiceIdentity } from './service-identity.ts'

/** A key that may create instances. */
export interface ServiceKey {
  readonly publicKey: Uint8Array
  /** End of the overlap after a rotation; undefined for the current key. */
  readonly untilMs: number | undefined
}

export interface ServiceRecord extends ServiceIdentity {
  readonly kind: 'service'
  readonly form: 'native'
  readonly developerId: DeveloperId
  readonly registeredAtMs: number
  readonly updatedAtMs: number
  readonly keys: readonly ServiceKey[]
  /** Keys that a rotation ended at once. They are not among `keys`, even if a concurrent rotation lists them (O10). */
  readonly revokedKeys: readonly string[]
  /** Time of a removal that the creation followed. A team's key outlasts a removal, and earlier instances must not (O10). */
  readonly removedAtMs?: number
  /** Time for which the owner lets an instance stay inactive; undefined for the default (O4). */
  readonly expireMs: number | undefined
  /** Name in the MCP registry that the owner has reserved, with the time of that claim (H8). */
  readonly mcpName?: { readonly name: string; readonly claimMs: number } | undefined
  /** Deterministic encoding of id, key and operations. */
  readonly bytes: Uint8Array
}

interface ServiceFields {
  readonly id: ServiceId
  readonly publicKey: Uint8Array
  readonly operations: readonly Operation[]
}

const FIELDS = ['keys', 'expire_seconds'] as const
const MEMBERS: ReadonlySet<string> = new Set([...FIELDS, 'name', 'developer_public_key'])

const invalidKeys = (what: string): Failure => fail('validation_failed', `keys ${what}`, { field: 'keys' })

/** Returns the reason for rejecting the keys that a client sets, or undefined. */
export const serviceKeysProblem = (keys: Json | undefined): Failure | undefined => {
  if (!Array.isArray(keys) || keys.length === 0) return invalidKeys('is not a list with at least one key')
  if (keys.length > LIMITS.serviceKeysMax)
    return invalidKeys(`has ${keys.length} entries, at most ${LIMITS.serviceKeysMax} are allowed`)
  return readServiceKeys(keys).length === keys.length
    ? undefined
    : invalidKeys('has an entry without a public_key, or whose until is not a time in milliseconds')
}

/** Formats a key for the member `keys`. */
export const serviceKeyJson = ({ publicKey, untilMs }: ServiceKey): JsonObject => ({
  public_key: formatKey(publicKey),
  ...(untilMs === undefined ? {} : { until: untilMs }),
})

/** Skips keys that this version cannot read (V2). */
export const readServiceKeys = (keys: Json | undefined): readonly ServiceKey[] =>
  (Array.isArray(keys) ? keys : []).flatMap((key: Json) => {
    if (!isJsonObject(key) || typeof key.public_key !== 'string') return []
    const publicKey = parseKey(key.public_key)
    const untilMs = key.until ?? undefined
    return publicKey !== undefined && (untilMs === undefined || isTime(untilMs)) ? [{ publicKey, untilMs }] : []
  })

const isTime = (value: Json): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= WALL_MS_MAX

/** Returns the time until which a key may have instances: infinite for the current one, and -1 for a foreign one. */
export const keyValidUntilMs = ({ keys }: Pick<ServiceRecord, 'keys'>, publicKey: Uint8Array): number =>
  keys.reduce(
    (ms, key) => (equalBytes(key.publicKey, publicKey) ? Math.max(ms, key.untilMs ?? Number.POSITIVE_INFINITY) : ms),
    -1,
  )

/** Encodes and validates a record. Fails like `parseServiceRecord`. */
export const makeServiceRecord = ({ id, publicKey, operations }: ServiceFields): Result<ServiceRecord> =>
  parseServiceRecord(encode([id, publicKey, operations.map(encodeOperation)]))

const readFields = (bytes: Uint8Array): Result<ServiceFields> =>
  decodeWith('service record', bytes, LIMITS.serviceBytesMax, (reader: Reader) => ({
    id: reader.parsed('service id', 64, parseServiceId),
    publicKey: reader.bytesExactly('public key', PUBLIC_KEY_BYTES),
    operations: reader.list('operations', LIMITS.serviceOperationsMax, (items) =>
      items.nested('operation', readOperation),
    ),
  }))

/** Decodes a record and validates its structure, id and operations. Signatures are checked separately. */
export const parseServiceRecord = (bytes: Uint8Array): Result<ServiceRecord> => {
  const fields = readFields(bytes)
  if (!fields.ok) return fields
  const { id, publicKey } = fields.value
  const operations = timedOperations(fields.value.operations)
  if (!operations.ok) return operations
  const [creation] = operations.value
  if (creation === undefined || !operations.value.every(isInPlace) || !followRegistration(operations.value))
    return fail(
      'malformed',
      'a service must start with its creation, followed by later updates, all signed by its owner',
    )
  if (!operations.value.every(({ body }) => namesService(body, fields.value)))
    return fail('id_mismatch', `an operation names another service than ${id}`)
  if (!areEffective(operations.value, fieldsOf()))
    return fail('malformed', 'a record must contain exactly the operations in effect, in order')
  const latest = (field: string): Json | undefined =>
    operations.value.findLast(({ body }) => body[field] !== undefined)?.body[field]
  const seconds = latest('expire_seconds')
  // These three are not among the fields, so that they merge as on nodes that do not know them (V1).
  const revokedKeys = textsIn(latest('revoked_keys'))
  const ends = readServiceKeys(latest('key_ends'))
  const reserved = operations.value.findLast(({ body }) => body.mcp_name !== undefined)
  const mcpName = reserved?.body.mcp_name
  return ok({
    kind: 'service',
    id,
    publicKey,
    name: String(creation.body.name),
    form: 'native',
    developerId: developerIdOf(publicKey),
    registeredAtMs: creation.timeMs,
    updatedAtMs: operations.value.at(-1)?.timeMs ?? creation.timeMs,
    keys: readServiceKeys(latest('keys'))
      .filter((key) => !revokedKeys.includes(formatKey(key.publicKey)))
      .map((key) => endedBy(ends, key)),
    revokedKeys,
    ...(typeof creation.body.removed_at === 'number' && { removedAtMs: creation.body.removed_at }),
    expireMs: typeof seconds === 'number' ? 1_000 * seconds : undefined,
    ...(reserved && isServerName(mcpName) && { mcpName: { name: mcpName, claimMs: reserved.timeMs } }),
    bytes: new Uint8Array(bytes),
  })
}

/** A concurrent rotation cannot lengthen a short overlap (O10). */
const endedBy = (ends: readonly ServiceKey[], key: ServiceKey): ServiceKey => {
  const untilMs = ends.find(({ publicKey }) => equalBytes(publicKey, key.publicKey))?.untilMs
  return untilMs === undefined ? key : { ...key, untilMs: Math.min(untilMs, key.untilMs ?? untilMs) }
}

const isInPlace = ({ operation: { kind, form, by } }: TimedOperation, at: number): boolean =>
  kind === (at === 0 ? 'create_service' : 'update_service') && form === 'native' && by === 'developer'

/** Returns a function that lists the fields set by an operation. Call it from the newest operation to the oldest. */
const fieldsOf = (): ((operation: TimedOperation) => readonly string[]) => {
  const unknown = unknownFields(MEMBERS)
  return ({ operation, body }) => [
    ...FIELDS.filter((field) => body[field] !== undefined),
    ...(operation.kind === 'create_service' ? ['creation'] : unknown(body)),
  ]
}

const operationsOf = ({ bytes }: ServiceRecord): readonly Operation[] => {
  const fields = readFields(bytes)
  if (!fields.ok) throw new Error(`validated record does not parse: ${fields.message}`)
  return fields.value.operations
}

/** Merges more operations of the same creation into `record` (M2). Fails like `parseServiceRecord`. */
export const serviceRecordWith = (record: ServiceRecord, operations: readonly Operation[]): Result<ServiceRecord> => {
  const all = timedOperations([...operationsOf(record), ...operations])
  if (!all.ok) return all
  const effective = effectiveOperations(all.value, fieldsOf()).map(({ operation }) => operation)
  return makeServiceRecord({ ...record, operations: effective })
}

/** Returns the signature to verify for an operation of the owner. */
export const serviceCheck = ({ kind, text, signature }: Operation, publicKey: Uint8Array): SignatureCheck => ({
  publicKey,
  messages: [nativeOperationBytes(kind, text)],
  signature,
})

export const serviceFormat: EntryFormat<ServiceRecord> = {
  hasBeats: false,
  bytesMax: LIMITS.serviceBytesMax,
  bytes: ({ bytes }) => bytes,
  parse: parseServiceRecord,
  operations: operationsOf,
  checks: (record) => ok(operationsOf(record).map((operation) => serviceCheck(operation, record.publicKey))),
  rebuild: (record, operations) => makeServiceRecord({ ...record, operations }),
  merge: serviceRecordWith,
}
