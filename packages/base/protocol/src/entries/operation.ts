/**
 * A request signed by its owner (I3). Entities have registrations, updates and deregistrations; their developer also
 * binds and releases names. Developers have the same three, and claims and releases of handles.
 *
 * An operation keeps the signed text unchanged, so every node can verify it, and only verified bytes are decoded (G2).
 * The `native` form signs a domain and the payload. The `zynd` form comes from existing Zynd clients (zynd-wire.md S1,
 * S2b, S3; for developers S4 and S6 to S11, see zynd-operation.ts).
 */
import { canonicalJson, isJsonObject, type JsonObject } from '../encoding/canonical-json.ts'
import { type Encodable, encode, type Reader } from '../encoding/codec.ts'
import { oncePerObject, parseSignedJson } from '../encoding/recent-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { type EntityId, type EntityType, entityIdOf, isEntityId } from '../signing/ids.ts'
import { parseKey, parseSignature, SIGNATURE_BYTES } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { compareBytes, WALL_MS_MAX } from '../text/compare.ts'
import { utf8 } from '../text/text.ts'
import { OPERATION_KINDS, type OperationKind, operationRules } from './operation-kinds.ts'
import { type DeveloperProof, developerProofBytes, type Owner } from './profile.ts'

export const OPERATION_FORMS = ['native', 'zynd'] as const
export type OperationForm = (typeof OPERATION_FORMS)[number]
export const OPERATION_SIGNERS = ['entity', 'developer'] as const
export type OperationSigner = (typeof OPERATION_SIGNERS)[number]

export interface Operation {
  readonly kind: OperationKind
  readonly form: OperationForm
  /** Owner of the signing key: the entity, or the developer whose proof is in the record. */
  readonly by: OperationSigner
  /**
   * The payload in the native form. In Zynd's form the request body as received, empty for a deregistration, or the
   * signed text of a release.
   */
  readonly text: string
  readonly signature: Uint8Array
  /**
   * Clock of the node that accepted the operation. Zynd's forms contain no signed time and use this one instead (M4).
   */
  readonly acceptedAtMs?: number
  /** JSON texts that a request carried beside the operation, which names them by their hashes. Records do not contain them. */
  readonly contents?: readonly string[]
}

export interface OperationContent {
  /** Fields set by the operation. */
  readonly body: JsonObject
  /** Time of the owner's clock in milliseconds since the Unix epoch. Absent in Zynd's forms. */
  readonly issuedAtMs?: number
}

/** Builds the payload of a native operation. The nonce distinguishes otherwise equal operations. */
export const nativePayload = (content: {
  readonly body: JsonObject
  readonly issuedAtMs: number
  readonly nonce: string
}): string => canonicalJson({ body: content.body, issued_at: content.issuedAtMs, nonce: content.nonce })

/** Returns the bytes to sign for a native operation: the domain of its kind, then the payload. */
export const nativeOperationBytes = (kind: OperationKind, payload: string): Uint8Array =>
  signedBytes(DOMAINS[kind], payload)

/** Parses the text of an operation. Fails with `malformed` or `payload_too_large`. Does not verify the signature. */
export const operationContent = (operation: Operation): Result<OperationContent> => {
  const { kind, form, text } = operation
  const { bytesMax, body } = operationRules(kind)
  // Avoids encoding the text if it fits in any case: a UTF-16 unit has at most three bytes in UTF-8.
  if (3 * text.length > bytesMax && utf8(text).length > bytesMax) {
    return fail('payload_too_large', `the signed text of ${kind} has more than ${bytesMax} bytes`)
  }
  if (form === 'native') return nativeContent(text)
  const fields = body(text)
  return fields.ok ? ok({ body: fields.value }) : fields
}

const nativeContent = (text: string): Result<OperationContent> => {
  const payload = parseSignedJson(text)
  if (payload === undefined) return fail('malformed', 'the payload is not a JSON object')
  const { body, issued_at: issuedAtMs, nonce } = payload
  if (!isJsonObject(body)) return fail('malformed', 'payload.body is not an object')
  if (typeof issuedAtMs !== 'number' || !Number.isInteger(issuedAtMs) || issuedAtMs < 0 || issuedAtMs > WALL_MS_MAX) {
    return fail('malformed', 'payload.issued_at is not a time in milliseconds')
  }
  if (typeof nonce !== 'string' || nonce.length === 0 || nonce.length > LIMITS.nonceCharsMax) {
    return fail('malformed', `payload.nonce is not a string of 1 to ${LIMITS.nonceCharsMax} characters`)
  }
  return ok({ body, issuedAtMs })
}

/** An operation with its parsed fields and its time. */
export interface TimedOperation {
  readonly operation: Operation
  readonly body: JsonObject
  /** The signed time. In Zynd's forms the clock of the node that accepted the operation. */
  readonly timeMs: number
}

/**
 * Parses an operation. Fails like `operationContent`, and for operations in Zynd's form that no node has accepted yet.
 */
export const timedOperation = (operation: Operation): Result<TimedOperation> => {
  const content = operationContent(operation)
  if (!content.ok) return content
  const { body, issuedAtMs: timeMs = operation.acceptedAtMs } = content.value
  return timeMs === undefined
    ? fail('malformed', "operation in Zynd's form without an acceptance time")
    : ok({ operation, body, timeMs })
}

/** Parses operations in the given order. Returns the first failure. */
export const timedOperations = (operations: readonly Operation[]): Result<readonly TimedOperation[]> => {
  const timed: TimedOperation[] = []
  for (const operation of operations) {
    const one = timedOperation(operation)
    if (!one.ok) return one
    timed.push(one.value)
  }
  return ok(timed)
}

/**
 * Orders operations by form (Zynd's first), time and signature bytes (M4). Returns zero only for equal operations.
 */
export const compareOperations = (a: TimedOperation, b: TimedOperation): number =>
  compareForms(a.operation.form, b.operation.form) ||
  a.timeMs - b.timeMs ||
  compareBytes(a.operation.signature, b.operation.signature) ||
  // Zynd's signatures do not cover all fields, so different operations can have the same signature.
  compareBytes(encode(encodeOperation(a.operation)), encode(encodeOperation(b.operation)))

export const compareForms = (a: OperationForm, b: OperationForm): number =>
  Number(a === 'native') - Number(b === 'native')

/** Reads type, key and id of an entity from the body of its registration (I1). */
export const registrant: (
  body: JsonObject,
) => Result<{ readonly id: EntityId; readonly type: EntityType; readonly publicKey: Uint8Array }> = oncePerObject(
  (body) => {
    // AgentDNS also accepts keys without the prefix.
    const text = typeof body.public_key === 'string' ? body.public_key : ''
    const publicKey = parseKey(text) ?? parseKey(`ed25519:${text}`)
    if (publicKey === undefined)
      return fail('validation_failed', 'public_key is not "ed25519:" followed by 32 bytes in base64')
    const type: EntityType = body.entity_type === 'service' ? 'service' : 'agent'
    const id = entityIdOf(type, publicKey)
    if (body.entity_id !== undefined && body.entity_id !== id) {
      return fail('id_mismatch', `entity_id is not derived from public_key, expected ${id}`)
    }
    return ok({ id, type, publicKey })
  },
)

/**
 * Returns the signatures to verify for `operation` on the given entity or developer. `proof` is the developer proof in
 * the record. It is required if a developer signed an operation on an entity.
 */
export const operationChecks = (
  operation: Operation,
  about: { readonly id: EntityId; readonly publicKey: Uint8Array; readonly proof: Owner | undefined },
): Result<readonly SignatureCheck[]> => {
  // Entries of developers and services contain the key of the developer. The record of an entity has it in its proof.
  const signer = operation.by === 'developer' && isEntityId(about.id) ? about.proof?.publicKey : about.publicKey
  if (signer === undefined) return fail('forbidden', 'the record has no developer proof, so only the entity can sign')
  return ok([{ publicKey: signer, messages: messagesOf(operation, about.id), signature: operation.signature }])
}

/** Returns the signature to verify for a developer proof. */
export const proofCheck = (entityPublicKey: Uint8Array, proof: DeveloperProof): SignatureCheck => ({
  publicKey: proof.publicKey,
  messages: [developerProofBytes(entityPublicKey, proof.entityIndex)],
  signature: proof.signature,
})

const messagesOf = ({ form, kind, text }: Operation, id: EntityId): readonly Uint8Array[] =>
  form === 'native' ? [nativeOperationBytes(kind, text)] : operationRules(kind).messages(text, id)

/** Parses a Zynd registration, whose signature is part of the body. */
export const zyndRegistration = (text: string): Result<Operation> => {
  const body = parseSignedJson(text)
  if (body === undefined) return fail('malformed', 'the body is not a JSON object')
  const signature = typeof body.signature === 'string' ? parseSignature(body.signature) : undefined
  if (signature === undefined)
    return fail('signature_invalid', 'signature is not "ed25519:" followed by 64 bytes in base64')
  return ok({ kind: 'register', form: 'zynd', by: 'entity', text, signature })
}

export const encodeOperation = (operation: Operation): Encodable => {
  const { kind, form, by, text, signature, acceptedAtMs } = operation
  return [kind, form, by, text, signature, ...(acceptedAtMs === undefined ? [] : [acceptedAtMs])]
}

/** Reads only the signature. The text can have 16 kB, and responses with many entities show only the signature. */
export const readOperationSignature = (reader: Reader): Uint8Array => {
  for (const field of ['operation kind', 'operation form', 'operation signer', 'operation text']) reader.skip(field)
  const signature = reader.bytesExactly('operation signature', SIGNATURE_BYTES)
  if (reader.isLast()) reader.uint('accepted at', WALL_MS_MAX)
  return signature
}

export const readOperation = (reader: Reader): Operation => {
  const operation = {
    kind: reader.kind('operation kind', OPERATION_KINDS),
    form: reader.kind('operation form', OPERATION_FORMS),
    by: reader.kind('operation signer', OPERATION_SIGNERS),
    text: reader.text('operation text', LIMITS.registrationBytesMax),
    signature: reader.bytesExactly('operation signature', SIGNATURE_BYTES),
  }
  return operation.form === 'native'
    ? operation
    : { acceptedAtMs: reader.uint('accepted at', WALL_MS_MAX), ...operation }
}
