import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  decodeWith,
  type EntityRecord,
  encode,
  encodeRecordHead,
  entityIdOf,
  formatKey,
  type JsonObject,
  LIMITS,
  makeRecord,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  operationsOf,
  parseRecord,
  readRecordHead,
  recordChecks,
  recordWith,
  registrationSignature,
  restoreRecord,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import {
  allHold,
  codeOf,
  entity,
  hex,
  id,
  native,
  other,
  otherId,
  proof,
  proofBody,
  recordFields,
  recordOf,
  registration,
  registrationBody,
  timeMs,
  unwrap,
  update,
  zyndRegistered,
  zyndUpdate,
} from './kit.ts'

describe('a record', () => {
  test('round-trips with the times of its operations', () => {
    const operations = [registration({ tags: ['a'] }), update({ summary: 's' }, 5)]
    const made = recordOf(...operations)
    const parsed = unwrap(parseRecord(made.bytes))
    assert.deepEqual([parsed, parsed.bytes], [made, made.bytes])
    assert.deepEqual(operationsOf(made), operations)
    assert.deepEqual([made.registeredAtMs, made.updatedAtMs, made.nameClaimMs], [timeMs, timeMs + 5, timeMs])
  })

  test('returns the signature of its registration in both forms', () => {
    const updated = zyndUpdate({ category: 'b' }, 1)
    for (const made of [recordOf(registration(), update({ summary: 's' })), recordOf(zyndRegistered(), updated)]) {
      assert.deepEqual(registrationSignature(made), operationsOf(made)[0]?.signature)
    }
  })

  test('applies its operations in order', () => {
    const { profile, nameClaimMs } = recordOf(
      registration({ summary: 'first', version: '1', tags: ['a'] }),
      update({ summary: 'second', tags: ['b', 'c'] }, 1),
      update({ summary: 'third', version: null, name: 'Climate' }, 2),
    )
    assert.equal(profile.summary, 'third')
    assert.deepEqual(profile.tags, ['b', 'c'])
    assert.equal('version' in profile, false)
    assert.deepEqual([profile.name, nameClaimMs], ['Climate', timeMs + 2])
  })

  test('is restored from its head and its bytes', () => {
    const records = [
      recordOf(registration(), update({ name: 'Climate 🌦', category: 'b' }, 5)),
      recordOf(registration({ developer_proof: proofBody })),
      recordOf(zyndRegistered({ developer_proof: proofBody }), zyndUpdate({ category: 'b' }, 1, 'developer')),
    ]
    for (const record of records) {
      const head = unwrap(decodeWith('head', encode(encodeRecordHead(record) ?? null), 1_000, readRecordHead))
      const restored = restoreRecord(head, record.bytes)
      assert.deepEqual(restored, record)
      assert.deepEqual(restored.bytes, record.bytes)
      assert.deepEqual([restored.publicKey, restored.profile], [record.publicKey, record.profile])
    }
    const named = recordOf(registration({ developer_proof: proofBody, entity_name: 'weather' }))
    assert.equal(encodeRecordHead(named), undefined)
  })

  test('of a service has a service id', () => {
    const service = entityIdOf('service', entity.publicKey)
    const fields = { ...recordFields(registration({ entity_type: 'service' })), id: service }
    assert.equal(unwrap(makeRecord(fields)).profile.type, 'service')
    assert.equal(codeOf(makeRecord({ ...fields, id })), 'id_mismatch')
    assert.equal(codeOf(makeRecord({ ...recordFields(registration()), id: service })), 'id_mismatch')
  })
})

describe('I3: the signatures to verify for a record', () => {
  test('include its operations and the developer proof', () => {
    const record = recordOf(
      registration({ developer_proof: proofBody }),
      update({ summary: 'a' }, 1, 'developer'),
      update({ version: '2' }, 2),
    )
    const checks = unwrap(recordChecks(record))
    assert.equal(checks.length, 4)
    assert.ok(allHold(checks))
    assert.deepEqual(checks[0]?.publicKey, proof.publicKey)
    const zynd = recordOf(zyndRegistered({ developer_proof: proofBody }), zyndUpdate({ category: 'b' }, 1, 'developer'))
    assert.ok(allHold(recordChecks(zynd)))
  })

  test('are invalid after a change of an operation', () => {
    const good = registration()
    const altered: Operation = { ...good, text: good.text.replace('Weather', 'Whether') }
    assert.equal(allHold(recordChecks(recordOf(altered))), false)
    const forged: Operation = { ...update({ summary: 'a' }), signature: other.sign(new Uint8Array()) }
    assert.equal(allHold(recordChecks(recordOf(good, forged))), false)
  })

  test('require a developer proof for updates signed by a developer', () => {
    const record = recordOf(registration(), update({ summary: 'a' }, 1, 'developer'))
    assert.equal(codeOf(recordChecks(record)), 'forbidden')
  })
})

describe('I1: a record belongs to the key that signed its registration', () => {
  test('another key fails with id_mismatch, even if it signed the registration', () => {
    const text = nativePayload({ body: registrationBody(), issuedAtMs: timeMs, nonce: 'n' })
    const stolen: Operation = { ...registration(), text, signature: other.sign(nativeOperationBytes('register', text)) }
    assert.equal(codeOf(makeRecord({ ...recordFields(stolen), publicKey: other.publicKey })), 'id_mismatch')
  })

  test('another id fails with id_mismatch', () => {
    assert.equal(codeOf(makeRecord({ ...recordFields(registration()), id: otherId })), 'id_mismatch')
    assert.equal(codeOf(makeRecord(recordFields(registration({ entity_id: otherId })))), 'id_mismatch')
    const body = registrationBody({ public_key: formatKey(other.publicKey) })
    assert.equal(codeOf(makeRecord(recordFields(native('register', body)))), 'id_mismatch')
  })

  test('an update of another entity fails with id_mismatch; native updates must name the entity', () => {
    const code = (...operations: readonly Operation[]): string => codeOf(makeRecord(recordFields(...operations)))
    const later = (body: JsonObject): Operation => native('update', body, 'entity', timeMs + 1)
    assert.equal(code(registration(), later({ entity_id: otherId, name: 'a' })), 'id_mismatch')
    assert.equal(code(registration(), later({ name: 'a' })), 'id_mismatch')
    assert.equal(code(zyndRegistered(), zyndUpdate({ entity_id: otherId, name: 'a' })), 'id_mismatch')
    assert.equal(recordOf(zyndRegistered(), zyndUpdate({ entity_id: id, name: 'a' })).profile.name, 'a')
  })

  test('updates must not contain identity fields', () => {
    const said: JsonObject[] = [
      { public_key: formatKey(entity.publicKey) },
      { entity_type: 'agent' },
      { developer_id: 'x' },
      { developer_proof: proofBody },
    ]
    for (const body of said) {
      assert.equal(codeOf(makeRecord(recordFields(registration(), update(body)))), 'validation_failed')
      assert.equal(codeOf(makeRecord(recordFields(zyndRegistered(), zyndUpdate(body)))), 'validation_failed')
    }
  })
})

describe('a record is rejected', () => {
  const code = (...operations: readonly Operation[]): string => codeOf(makeRecord(recordFields(...operations)))

  test('if it does not start with a registration signed by the entity', () => {
    assert.equal(code(), 'malformed')
    assert.equal(code(update({ name: 'a' })), 'malformed')
    assert.equal(code(native('register', registrationBody(), 'developer')), 'malformed')
    assert.equal(code(registration(), registration()), 'malformed')
    assert.equal(code(registration(), native('deregister', { entity_id: id })), 'malformed')
  })

  test('M3: with an update that is not later than the registration or has another form', () => {
    assert.equal(code(registration(), update({ summary: 'a' }, 0 - 1)), 'malformed')
    assert.equal(code(registration(), zyndUpdate({ summary: 'a' })), 'malformed')
    assert.equal(code(zyndRegistered(), update({ summary: 'a' })), 'malformed')
    assert.equal(code(zyndRegistered(), zyndUpdate({ summary: 'a' }, -1)), 'malformed')
  })

  test('M2: with operations that are not in effect or out of order, so that each state has one encoding', () => {
    assert.equal(code(registration(), update({ summary: 'a' }, 1), update({ summary: 'b' }, 2)), 'malformed')
    assert.equal(code(registration(), update({ unknown: 'a' }, 1), update({ unknown: 'b' }, 2)), 'malformed')
    assert.equal(code(registration(), update({ summary: 'a' }, 2), update({ version: 'b' }, 1)), 'malformed')
  })

  test('M4: if an operation in Zynd’s form has no acceptance time', () => {
    const { acceptedAtMs: _, ...unaccepted } = zyndRegistered()
    assert.equal(code(unaccepted), 'malformed')
  })

  test('with a body that is not a well-formed JSON object', () => {
    assert.equal(code({ ...registration(), text: '{"body":' }), 'malformed')
    assert.equal(code(zyndRegistered(), { ...zyndUpdate({}), text: 'null' }), 'malformed')
    assert.equal(code(registration({ entity_pricing: ['\ud800'] })), 'malformed')
  })

  test('B1: with texts above their size limits in bytes', () => {
    assert.equal(code(registration({ unknown: 'x'.repeat(LIMITS.registrationBytesMax) })), 'malformed')
    assert.equal(code(registration({ unknown: '€'.repeat(LIMITS.registrationBytesMax / 3) })), 'payload_too_large')
    assert.equal(code(registration(), update({ summary: 's', x: 'x'.repeat(8_192) })), 'payload_too_large')
    assert.equal(code(registration(), update({ summary: 's', x: '€'.repeat(2_731) })), 'payload_too_large')
  })

  test('with a body nested too deeply', () => {
    const text = `{"name":"a","entity_pricing":${'['.repeat(4_000)}${']'.repeat(4_000)}}`
    assert.equal(code(zyndRegistered(), { ...zyndUpdate({}), text }), 'malformed')
  })

  test('without a throw for any other bytes', async () => {
    const { bytes } = recordOf(registration(), update({ summary: 's' }))
    await fc.assert(
      fc.property(fc.nat(), fc.nat(255), (at, byte) => {
        const altered = bytes.with(at % bytes.length, byte)
        const result = parseRecord(altered)
        if (!result.ok) return
        const { id, publicKey } = result.value
        const again = makeRecord({ id, publicKey, operations: operationsOf(result.value) })
        assert.equal(hex(unwrap(again).bytes), hex(altered))
      }),
      cases(200),
    )
    await fc.assert(
      fc.property(fc.uint8Array(), (random) => assert.equal(parseRecord(random).ok, false)),
      cases(100),
    )
    assert.equal(codeOf(parseRecord(encode('record'))), 'malformed')
  })
})

describe('M2: merged updates', () => {
  const first = registration({ summary: 'a', version: '1' })
  const withAll = (record: EntityRecord, ...operations: readonly Operation[]): readonly Operation[] =>
    operationsOf(unwrap(recordWith(record, operations)))

  test('are kept while one of their fields is in effect, independent of order', () => {
    const one = update({ summary: 'b', version: '2' }, 1)
    const two = update({ summary: 'c' }, 2)
    const three = update({ version: '3' }, 3)
    const record = recordOf(first)
    assert.deepEqual(withAll(record, one), [first, one])
    assert.deepEqual(withAll(record, two, one), [first, one, two])
    assert.deepEqual(withAll(record, two, three, one), [first, two, three])
    assert.deepEqual(withAll(record, one, one, first), [first, one])
    assert.deepEqual(withAll(record, update({})), [first])
  })

  test('result in the profile of all operations, and always fit into one record', async () => {
    const long = 'x'.repeat(7_000)
    const fields = ['name', 'category', 'summary', 'version', 'entity_name', 'entity_url', 'openapi_url'] as const
    const value = (field: string, i: number): JsonObject => ({
      [field]: field.endsWith('url') ? `https://a.example/${i}` : `a${i}`,
    })
    const changes = fc.array(fc.tuple(fc.uniqueArray(fc.constantFrom(...fields), { minLength: 1 }), fc.nat(30)), {
      maxLength: 20,
    })
    await fc.assert(
      fc.property(changes, (all) => {
        const updates = all.map(([set, at], i) =>
          update({ long, ...Object.assign({}, ...set.map((field) => value(field, i))) }, 1 + at),
        )
        const atOnce = unwrap(recordWith(recordOf(first), updates))
        const oneByOne = updates.reduceRight((record, one) => unwrap(recordWith(record, [one])), recordOf(first))
        assert.equal(hex(oneByOne.bytes), hex(atOnce.bytes))
        assert.ok(operationsOf(atOnce).length <= 1 + fields.length)
      }),
      cases(10),
    )
  })

  test('fit into one record with the largest operation for every field and version', () => {
    const pad = (kind: Operation['kind'], body: JsonObject, by: Operation['by'], afterMs: number): Operation => {
      const max = kind === 'register' ? LIMITS.registrationBytesMax : LIMITS.updateBytesMax
      const bare = native(kind, { ...body, signature: '' }, by, timeMs + afterMs).text.length
      return native(kind, { ...body, signature: 'x'.repeat(max - bare) }, by, timeMs + afterMs)
    }
    const fields: JsonObject[] = [
      { name: 'a' },
      { entity_url: 'https://a.example' },
      { category: 'a' },
      { tags: ['a'] },
      { summary: 'a' },
      { service_endpoint: 'https://a.example' },
      { openapi_url: 'https://a.example' },
      { entity_pricing: 1 },
      { capability_summary: 1 },
      { version: 'a' },
      { entity_name: 'abc' },
      ...Array.from({ length: LIMITS.unknownFieldsMax }, (_, i) => ({ [`later_${i}`]: 1 })),
    ]
    const names = Array.from({ length: LIMITS.namesMax - 1 }, (_, i) =>
      pad('bind_name', { entity_id: id, entity_name: `abc-${i}` }, 'developer', 1 + i),
    )
    const versions = Array.from({ length: LIMITS.nameVersionsMax }, (_, i) =>
      pad('bind_name', { entity_id: id, entity_name: 'abc', version: `${i}` }, 'developer', 20 + i),
    )
    const updates = fields.map((set, i) => pad('update', { entity_id: id, ...set }, 'entity', 100 + i))
    const all = [
      pad('register', registrationBody({ developer_proof: proofBody }), 'entity', 0),
      ...names,
      ...versions,
      ...updates,
    ]
    assert.equal(all.length, LIMITS.operationsMax)
    assert.equal(operationsOf(recordOf(...all)).length, LIMITS.operationsMax)
  })
})
