/** Keys, times and sample data for tests. Signatures are created and verified only with node:crypto. */
import assert from 'node:assert/strict'
import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import { readFileSync } from 'node:fs'
import {
  type Beat,
  type DeveloperProof,
  developerProofBytes,
  type Encodable,
  type EntityId,
  type EntityRecord,
  entityIdOf,
  type Failure,
  formatKey,
  issueCertificate,
  type JsonObject,
  type MemberSigner,
  makeRecord,
  type NodeId,
  nativeBeatBytes,
  nativeOperationBytes,
  nativePayload,
  nodeIdOf,
  type Operation,
  type OperationKind,
  type OperationSigner,
  type Reader,
  type RecordFields,
  type Result,
  type SignatureCheck,
  type Signer,
  type Status,
  utf8,
  zyndRegistrationMessages,
} from '@rollcall/protocol'

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
export const fromHex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'))

/** Reads the next field of any type, by trying each type. */
export const readAny = (reader: Reader, depth = 0): Encodable => {
  const name = `field ${depth}`
  const attempts: readonly (() => Encodable)[] = [
    () => reader.uint(name),
    () => reader.text(name, 1_000_000),
    () => reader.bytes(name, 1_000_000),
    () => reader.optional(() => reader.list(name, 1_000_000, (items) => readAny(items, depth + 1))) ?? null,
  ]
  for (const attempt of attempts) {
    try {
      return attempt()
    } catch (error) {
      // The field has another type if nothing was read. Otherwise it has this type and an invalid value.
      if (!(error instanceof Error && error.message.startsWith(`${name} is not a`))) throw error
    }
  }
  throw new Error('unknown field type')
}

export const readVectors = <T>(name: string): T =>
  JSON.parse(readFileSync(new URL(`../vectors/${name}`, import.meta.url), 'utf8'))

/** Returns a signer whose seed repeats one byte 32 times, as in the vectors. */
export const signerOf = (byte: number): Signer => {
  const der = Buffer.concat([fromHex('302e020100300506032b657004220420'), Buffer.alloc(32, byte)])
  const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
  const { x } = createPublicKey(key).export({ format: 'jwk' })
  return {
    publicKey: Uint8Array.from(Buffer.from(x ?? '', 'base64url')),
    sign: (message) => Uint8Array.from(sign(null, message, key)),
  }
}

export const entity = signerOf(1)
export const other = signerOf(2)
export const developer = signerOf(3)
/** Cluster key. */
export const cluster = signerOf(5)
const nodeKey = signerOf(4)
export const node: NodeId = nodeIdOf(nodeKey.publicKey)
export const nodeSigner: MemberSigner = { ...nodeKey, certificate: issueCertificate(cluster, node, 1_795_478_400_000) }

export const id: EntityId = entityIdOf('agent', entity.publicKey)
export const otherId: EntityId = entityIdOf('agent', other.publicKey)
export const otherNode: NodeId = nodeIdOf(signerOf(5).publicKey)

export const timeMs = 1_795_305_600_000

/** Verifies a signature check: one of its messages must be signed. */
export const holds = (check: SignatureCheck): boolean => {
  const key = createPublicKey({
    key: { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(check.publicKey).toString('base64url') },
    format: 'jwk',
  })
  return check.messages.some((message) => verify(null, message, key, check.signature))
}

export const allHold = (checks: Result<readonly SignatureCheck[]> | readonly SignatureCheck[]): boolean => {
  const list = 'ok' in checks ? unwrap(checks) : checks
  return list.length > 0 && list.every(holds)
}

export const unwrap = <T>(result: Result<T>): T => {
  assert.ok(result.ok, result.ok ? '' : `${result.code}: ${result.message}`)
  return result.value
}

export const failureOf = (result: Result<unknown>): Failure => {
  assert.ok(!result.ok, 'expected a failure')
  return result
}

export const codeOf = (result: Result<unknown>): string => failureOf(result).code

export const proof: DeveloperProof = {
  publicKey: developer.publicKey,
  entityIndex: 7,
  signature: developer.sign(developerProofBytes(entity.publicKey, 7)),
}

export const proofBody = {
  developer_public_key: formatKey(proof.publicKey),
  entity_index: proof.entityIndex,
  developer_signature: formatKey(proof.signature),
}

export const registrationBody = (fields: JsonObject = {}): JsonObject => ({
  name: 'Weather',
  entity_url: 'https://weather.example',
  public_key: formatKey(entity.publicKey),
  ...fields,
})

/** Creates a native operation signed by the entity or its developer. */
export const native = (
  kind: OperationKind,
  body: JsonObject,
  by: OperationSigner = 'entity',
  issuedAtMs = timeMs,
): Operation => {
  const text = nativePayload({ body, issuedAtMs, nonce: 'n' })
  const signer = by === 'entity' ? entity : developer
  return { kind, form: 'native', by, text, signature: signer.sign(nativeOperationBytes(kind, text)) }
}

export const registration = (fields: JsonObject = {}): Operation => native('register', registrationBody(fields))
export const update = (fields: JsonObject, afterMs = 1, by: OperationSigner = 'entity'): Operation =>
  native('update', { entity_id: id, ...fields }, by, timeMs + afterMs)

/** Creates operations in Zynd's form, accepted by a node `afterMs` later. */
export const zyndRegistered = (fields: JsonObject = {}, afterMs = 0): Operation => {
  const body = registrationBody(fields)
  const [message = new Uint8Array()] = zyndRegistrationMessages(body)
  const text = JSON.stringify(body)
  const acceptedAtMs = timeMs + afterMs
  return { kind: 'register', form: 'zynd', by: 'entity', text, signature: entity.sign(message), acceptedAtMs }
}
export const zyndUpdate = (body: JsonObject, afterMs = 1, by: OperationSigner = 'entity'): Operation => {
  const text = JSON.stringify(body)
  const signature = (by === 'entity' ? entity : developer).sign(utf8(text))
  return { kind: 'update', form: 'zynd', by, text, signature, acceptedAtMs: timeMs + afterMs }
}

export const recordFields = (...operations: readonly Operation[]): RecordFields => ({
  id,
  publicKey: entity.publicKey,
  operations,
})

export const recordOf = (...operations: readonly Operation[]): EntityRecord =>
  unwrap(makeRecord(recordFields(...operations)))

export const nativeBeat = (status: Status = 'active', nonce = 'nonce-1', at = timeMs): Beat => ({
  form: 'native',
  timeMs: at,
  text: nonce,
  status,
  node,
  signature: entity.sign(nativeBeatBytes({ entityId: id, node, nonce, timeMs: at, status })),
})

/**
 * Returns the memory that arrays keep alive, relative to their size. They are made while other small buffers are in use, as on a
 * node that handles requests. These buffers share memory with the results of `encode`.
 */
export const memoryPerByte = (make: () => Uint8Array): number => {
  const arrays = Array.from({ length: 200 }, () => {
    Buffer.allocUnsafe(3_000)
    return make()
  })
  const buffers = [...new Set(arrays.map(({ buffer }) => buffer))]
  const sum = (sizes: readonly { readonly byteLength: number }[]): number =>
    sizes.reduce((total, { byteLength }) => total + byteLength, 0)
  return sum(buffers) / sum(arrays)
}
