import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  beatCheck,
  decodeDelta,
  decodeStatus,
  decodeTransitions,
  developerChecks,
  developerIdOf,
  developerOperationsOf,
  encodeDelta,
  encodeStatus,
  encodeTransitions,
  envelopeCheck,
  formatOf,
  makeDeveloperRecord,
  makeRecord,
  makeTombstone,
  nativeBeatBytes,
  nativeOperationBytes,
  OPERATION_KINDS,
  type OperationKind,
  openEnvelope,
  operationChecks,
  operationsOf,
  parseDeveloperRecord,
  parseDocumentedFrame,
  parseRecord,
  parseTombstone,
  parseZyndFrame,
  proofCheck,
  type Result,
  recordChecks,
  type SignatureCheck,
  STATUSES,
  sealEnvelope,
  tombstoneChecks,
  tombstoneFields,
  zyndRegistration,
} from '@rollcall/protocol'
import {
  allHold,
  codeOf,
  developer,
  entity,
  fromHex,
  hex,
  holds,
  id,
  node,
  nodeSigner,
  proof,
  readVectors,
  timeMs,
  unwrap,
} from './kit.ts'

interface SignatureVector {
  readonly name: string
  readonly input: string
  readonly by: 'entity' | 'developer'
  readonly public_key: string
  readonly message: string
  readonly signature: string
}
interface WireVector {
  readonly name: string
  readonly bytes: string
  readonly code?: string
}
type Groups<T> = Readonly<Record<string, readonly T[]>>

const signatures = readVectors<{ zynd: Groups<SignatureVector>; native: Groups<SignatureVector> }>('signatures.json')
const wire = readVectors<Groups<WireVector>>('wire.json')

/** Asserts that a check contains exactly the bytes and the signature of the vector. */
const agrees = (check: SignatureCheck | undefined, vector: SignatureVector): void => {
  assert.ok(check !== undefined)
  assert.equal(hex(check.publicKey), vector.public_key)
  assert.ok(check.messages.map(hex).includes(vector.message))
  assert.equal(hex(check.signature), vector.signature)
  assert.ok(holds(check))
}

const each = <T extends { name: string }>(groups: Groups<T>, group: string, check: (vector: T) => void): void => {
  const vectors = groups[group] ?? []
  assert.ok(vectors.length > 0, `there are no vectors ${group}`)
  for (const vector of vectors) test(`${group}: ${vector.name}`, () => check(vector))
}

const about = { id, publicKey: entity.publicKey, proof }
const aboutDeveloper = {
  id: developerIdOf(developer.publicKey),
  publicKey: developer.publicKey,
  proof: undefined,
}

describe('I3: known signatures are verified over known bytes', () => {
  each(signatures.zynd, 'register_S1', (vector) => {
    agrees(unwrap(operationChecks(unwrap(zyndRegistration(vector.input)), about))[0], vector)
  })
  for (const [group, kind] of [
    ['update_S2b', 'update'],
    ['deregister_S3', 'deregister'],
  ] as const) {
    each(signatures.zynd, group, (vector) => {
      const text = kind === 'update' ? vector.input : ''
      const operation = { kind, form: 'zynd', by: vector.by, text, signature: fromHex(vector.signature) } as const
      agrees(unwrap(operationChecks(operation, about))[0], vector)
    })
  }
  each(signatures.zynd, 'proof_S12', (vector) => agrees(proofCheck(entity.publicKey, proof), vector))
  each(signatures.zynd, 'beat_S5', (vector) => {
    agrees(beatCheck(unwrap(parseZyndFrame(vector.input)), id, entity.publicKey), vector)
  })
  each(signatures.zynd, "beat_S5'", (vector) => {
    const { entityId, beat } = unwrap(parseDocumentedFrame(vector.input))
    agrees(beatCheck(beat, entityId, entity.publicKey), vector)
  })
  each(signatures.native, 'operation', (vector) => {
    const kind = vector.name.split(' ')[0] as OperationKind
    assert.equal(hex(nativeOperationBytes(kind, vector.input)), vector.message)
    const operation = {
      kind,
      form: 'native',
      by: vector.by,
      text: vector.input,
      signature: fromHex(vector.signature),
    } as const
    agrees(unwrap(operationChecks(operation, about))[0], vector)
  })
  for (const group of Object.keys(signatures.zynd).filter((name) => /_(handle|developer|name)_S/.test(name))) {
    each(signatures.zynd, group, (vector) => {
      const kind = OPERATION_KINDS.find((one) => group.startsWith(`${one}_S`))
      assert.ok(kind !== undefined)
      const [text, signature] = [kind === 'deregister_developer' ? '' : vector.input, fromHex(vector.signature)]
      const operation = { kind, form: 'zynd', by: 'developer', text, signature } as const
      const of = kind.endsWith('_name') ? about : aboutDeveloper
      agrees(unwrap(operationChecks(operation, of))[0], vector)
    })
  }
  each(signatures.native, 'developer_act', (vector) => {
    const kind = OPERATION_KINDS.find((one) => one === vector.name)
    assert.ok(kind !== undefined)
    assert.equal(hex(nativeOperationBytes(kind, vector.input)), vector.message)
    const signature = fromHex(vector.signature)
    const operation = { kind, form: 'native', by: 'developer', text: vector.input, signature } as const
    agrees(unwrap(operationChecks(operation, kind.endsWith('_name') ? about : aboutDeveloper))[0], vector)
  })
  each(signatures.native, 'beat', (vector) => {
    const status = STATUSES.find((one) => one === vector.name)
    assert.ok(status !== undefined)
    const nonce = vector.input
    assert.equal(hex(nativeBeatBytes({ entityId: id, node, nonce, timeMs, status })), vector.message)
    const beat = { form: 'native', timeMs, text: nonce, status, node, signature: fromHex(vector.signature) } as const
    agrees(beatCheck(beat, id, entity.publicKey), vector)
  })
})

/**
 * Valid vectors must parse, encode to the same bytes and have valid signatures. Broken ones must fail with their code.
 */
const compare = <T>(
  group: string,
  parse: (bytes: Uint8Array) => Result<T>,
  write: (value: T) => Uint8Array,
  checks?: (value: T) => Result<readonly SignatureCheck[]> | readonly SignatureCheck[],
): void => {
  describe(`G2: known bytes: ${group}`, () => {
    each(wire, group, ({ bytes, code }) => {
      const result = parse(fromHex(bytes))
      if (code !== undefined) return assert.equal(codeOf(result), code)
      const value = unwrap(result)
      assert.equal(hex(write(value)), bytes)
      if (checks !== undefined) assert.ok(allHold(checks(value)))
    })
  })
}

compare(
  'records',
  parseRecord,
  (record) =>
    unwrap(makeRecord({ id: record.id, publicKey: record.publicKey, operations: operationsOf(record) })).bytes,
  recordChecks,
)
compare(
  'developers',
  parseDeveloperRecord,
  (record) => unwrap(makeDeveloperRecord({ ...record, operations: developerOperationsOf(record) })).bytes,
  developerChecks,
)
compare(
  'tombstones',
  parseTombstone,
  (tombstone) => unwrap(makeTombstone(tombstoneFields(tombstone))).bytes,
  tombstoneChecks,
)
compare('entries', decodeDelta, encodeDelta, (delta) => {
  if (delta.kind === 'entry') return formatOf(delta.entry).checks(delta.entry)
  return [delta.kind === 'beat' ? beatCheck(delta.beat, id, entity.publicKey) : proofCheck(entity.publicKey, proof)]
})
compare(
  'transitions',
  (bytes) => decodeTransitions(bytes, node),
  (message) => encodeTransitions(message, node),
)
compare('status', decodeStatus, encodeStatus)
compare(
  'envelopes',
  openEnvelope,
  ({ type, payload }) => sealEnvelope(type, payload, nodeSigner),
  (envelope) => [envelopeCheck(envelope)],
)

test('the vectors use the keys of the tests', () => {
  const keys = new Set(Object.values(signatures.zynd).flatMap((vectors) => vectors.map((vector) => vector.public_key)))
  assert.deepEqual([...keys].sort(), [hex(entity.publicKey), hex(developer.publicKey)].sort())
})
