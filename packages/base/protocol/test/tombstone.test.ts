import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  encode,
  type JsonObject,
  makeRecord,
  makeTombstone,
  type Operation,
  parseTombstone,
  type Tombstone,
  type TombstoneFields,
  tombstoneChecks,
  tombstoneFields,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import {
  allHold,
  codeOf,
  developer,
  entity,
  hex,
  id,
  memoryPerByte,
  native,
  other,
  otherId,
  proofBody,
  registration,
  timeMs,
  unwrap,
  update,
  zyndRegistered,
} from './kit.ts'

const deregistration = (body: JsonObject = {}, by: Operation['by'] = 'entity', afterMs = 9): Operation =>
  native('deregister', { entity_id: id, ...body }, by, timeMs + afterMs)
const zynd: Operation = {
  kind: 'deregister',
  form: 'zynd',
  by: 'entity',
  text: '',
  signature: entity.sign(new TextEncoder().encode(id)),
  acceptedAtMs: timeMs + 9,
}
const owned = registration({ developer_proof: proofBody })
const fields: TombstoneFields = {
  id,
  publicKey: entity.publicKey,
  operation: deregistration(),
  registration: undefined,
}
const tombstone = (change: Partial<TombstoneFields> = {}): Tombstone => unwrap(makeTombstone({ ...fields, ...change }))

test('T2: a tombstone, which is kept forever, keeps no other memory alive', () => {
  assert.ok(memoryPerByte(() => tombstone().bytes) < 2)
})

test('T2: a tombstone keeps no record alive', () => {
  const pairs = Array.from({ length: 50 }, () => [makeRecord({ ...fields, operations: [owned] }), tombstone()] as const)
  const records = new Set(pairs.map(([record]) => unwrap(record).bytes.buffer))
  assert.ok(pairs.every(([, { bytes }]) => !records.has(bytes.buffer)))
})

describe('T1: a tombstone contains the signed deregistration', () => {
  test('and round-trips', () => {
    const byDeveloper = { operation: deregistration({}, 'developer'), registration: owned }
    for (const change of [{}, { operation: zynd }, byDeveloper]) {
      const made = tombstone(change)
      const parsed = unwrap(parseTombstone(made.bytes))
      assert.deepEqual(parsed, made)
      assert.deepEqual(parsed.bytes, made.bytes)
      assert.deepEqual(tombstoneFields(made), { ...fields, ...change })
    }
  })

  test('I3: signed by the entity, in either form', () => {
    assert.ok(allHold(tombstoneChecks(tombstone())))
    assert.ok(allHold(tombstoneChecks(tombstone({ operation: zynd }))))
    const forged = { ...zynd, signature: other.sign(new Uint8Array()) }
    assert.equal(allHold(tombstoneChecks(tombstone({ operation: forged }))), false)
  })

  test('I3: or signed by a developer, with the registration that names this developer', () => {
    const operation = deregistration({}, 'developer')
    const checks = unwrap(tombstoneChecks(tombstone({ operation, registration: owned })))
    assert.equal(checks.length, 3)
    assert.ok(allHold(checks))
    assert.equal(codeOf(makeTombstone({ ...fields, operation })), 'malformed')
    assert.equal(codeOf(makeTombstone({ ...fields, registration: owned })), 'malformed')
    assert.equal(codeOf(tombstoneChecks(tombstone({ operation, registration: registration() }))), 'forbidden')
    const invented = { ...owned, signature: developer.sign(new Uint8Array()) }
    assert.equal(allHold(tombstoneChecks(tombstone({ operation, registration: invented }))), false)
  })

  test('M1: which is ordered like the registration that it ends, and must be later', () => {
    const operation = deregistration({}, 'developer')
    const ended = tombstone({ operation, registration: owned })
    assert.deepEqual([ended.form, ended.endsAtMs, ended.deregisteredAtMs], ['native', timeMs, timeMs + 9])
    const early = deregistration({}, 'developer', -1)
    assert.equal(codeOf(makeTombstone({ ...fields, operation: early, registration: owned })), 'malformed')
    const captured: Operation = { ...zynd, by: 'developer' }
    assert.equal(codeOf(makeTombstone({ ...fields, operation: captured, registration: owned })), 'malformed')
    const inZyndsForm = zyndRegistered({ developer_proof: proofBody })
    assert.equal(tombstone({ operation: captured, registration: inZyndsForm }).form, 'zynd')
  })
})

describe('a tombstone is rejected', () => {
  const code = (change: Partial<TombstoneFields>): string => codeOf(makeTombstone({ ...fields, ...change }))

  test('I1: if the id is not derived from the key', () => {
    assert.equal(code({ publicKey: other.publicKey }), 'id_mismatch')
    assert.equal(code({ id: otherId }), 'id_mismatch')
  })

  test('if the operation names another entity, or none', () => {
    assert.equal(code({ operation: deregistration({ entity_id: otherId }) }), 'id_mismatch')
    assert.equal(code({ operation: native('deregister', {}) }), 'id_mismatch')
  })

  test('if the operation is not a valid deregistration', () => {
    assert.equal(code({ operation: update({}) }), 'malformed')
    assert.equal(code({ operation: { ...deregistration(), text: '' } }), 'malformed')
    assert.equal(code({ operation: { ...zynd, text: 'x' } }), 'malformed')
  })

  test('T2: if its text has more than 512 bytes', () => {
    const bare = deregistration({ pad: '' }).text.length
    tombstone({ operation: deregistration({ pad: 'x'.repeat(512 - bare) }) })
    assert.equal(code({ operation: deregistration({ pad: 'x'.repeat(513 - bare) }) }), 'payload_too_large')
  })

  test('without a throw for any other bytes', async () => {
    const { bytes } = tombstone({ operation: deregistration({}, 'developer'), registration: owned })
    await fc.assert(
      fc.property(fc.nat(), fc.nat(255), (at, byte) => {
        const altered = bytes.with(at % bytes.length, byte)
        const result = parseTombstone(altered)
        if (!result.ok) return
        const again = makeTombstone(tombstoneFields(result.value))
        assert.equal(hex(unwrap(again).bytes), hex(altered))
      }),
      cases(200),
    )
    assert.equal(codeOf(parseTombstone(encode([]))), 'malformed')
  })
})
