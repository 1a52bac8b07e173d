import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  decodeWith,
  encode,
  encodeOperation,
  entityIdOf,
  formatKey,
  formatSignedRequest,
  isSignedRequest,
  type JsonObject,
  LIMITS,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  operationChecks,
  operationContent,
  parseSignedRequest,
  proofCheck,
  readOperation,
  registrant,
  zyndRegistration,
} from '@rollcall/protocol'
import {
  allHold,
  codeOf,
  developer,
  entity,
  hex,
  holds,
  id,
  native,
  other,
  otherId,
  proof,
  registrationBody,
  timeMs,
  unwrap,
  zyndUpdate,
} from './kit.ts'

const about = { id, publicKey: entity.publicKey, proof }
const aboutNobody = { ...about, proof: undefined }
const zyndText = (fields: JsonObject = {}): string =>
  JSON.stringify({ ...registrationBody(), signature: formatKey(new Uint8Array(64)), ...fields })

describe('I3: native operations sign domain and payload', () => {
  for (const kind of ['register', 'update', 'deregister'] as const) {
    test(`${kind}: the signature of the entity is valid for nothing else`, () => {
      const operation = native(kind, { entity_id: id })
      assert.ok(allHold(operationChecks(operation, about)))
      for (const elsewhere of ['register', 'update', 'deregister'] as const) {
        assert.equal(allHold(operationChecks({ ...operation, kind: elsewhere }, about)), elsewhere === kind)
      }
      assert.equal(allHold(operationChecks({ ...operation, text: `${operation.text} ` }, about)), false)
      assert.equal(allHold(operationChecks(operation, { ...about, publicKey: other.publicKey })), false)
    })
  }

  test('operations signed by a developer need a developer proof', () => {
    const operation = native('update', { entity_id: id }, 'developer')
    assert.ok(allHold(operationChecks(operation, about)))
    assert.equal(codeOf(operationChecks(operation, aboutNobody)), 'forbidden')
    assert.equal(allHold(operationChecks({ ...operation, by: 'entity' }, about)), false)
  })

  test('a developer proof is valid only for its key and index', () => {
    assert.ok(holds(proofCheck(entity.publicKey, proof)))
    assert.ok(!holds(proofCheck(other.publicKey, proof)))
    assert.ok(!holds(proofCheck(entity.publicKey, { ...proof, entityIndex: 8 })))
    assert.ok(!holds(proofCheck(entity.publicKey, { ...proof, publicKey: other.publicKey })))
  })

  test('the payload has a canonical form', () => {
    const payload = nativePayload({ body: { name: 'a', category: 'b' }, issuedAtMs: timeMs, nonce: 'n' })
    assert.equal(payload, `{"body":{"category":"b","name":"a"},"issued_at":${timeMs},"nonce":"n"}`)
    assert.match(hex(nativeOperationBytes('update', payload)), /^00000011/)
  })

  const broken: Record<string, string> = {
    'invalid JSON': '{',
    'no body': '{"issued_at":1,"nonce":"n"}',
    'a body that is a list': '{"body":[],"issued_at":1,"nonce":"n"}',
    'no time': '{"body":{},"nonce":"n"}',
    'a time that is a string': '{"body":{},"issued_at":"1","nonce":"n"}',
    'a time below zero': '{"body":{},"issued_at":-1,"nonce":"n"}',
    'a fractional millisecond': '{"body":{},"issued_at":0.5,"nonce":"n"}',
    'a time beyond 2^53': '{"body":{},"issued_at":1e300,"nonce":"n"}',
    'no nonce': '{"body":{},"issued_at":1}',
    'an empty nonce': '{"body":{},"issued_at":1,"nonce":""}',
    'a long nonce': `{"body":{},"issued_at":1,"nonce":"${'n'.repeat(LIMITS.nonceCharsMax + 1)}"}`,
  }
  for (const [name, text] of Object.entries(broken)) {
    test(`a payload with ${name} is malformed`, () => {
      assert.equal(codeOf(operationContent({ ...native('update', {}), text })), 'malformed')
    })
  }

  test('a valid payload returns body and time', () => {
    assert.deepEqual(unwrap(operationContent(native('update', { a: 1 }))), { body: { a: 1 }, issuedAtMs: timeMs })
  })
})

describe("I3: operations in Zynd's form", () => {
  const sign = (canonical: string): Uint8Array => entity.sign(new TextEncoder().encode(canonical))
  const canonical = (tags: string, more = ''): string =>
    `{"category":""${more},"entity_url":"https://weather.example","name":"Weather","public_key":"${formatKey(entity.publicKey)}","summary":"","tags":${tags}}`
  const registered = (fields: JsonObject, covered: string): boolean =>
    allHold(operationChecks({ ...unwrap(zyndRegistration(zyndText(fields))), signature: sign(covered) }, about))

  test('zynd-S1: absent tags are signed as [] or null', () => {
    assert.ok(registered({}, canonical('[]')))
    assert.ok(registered({}, canonical('null')))
    assert.ok(!registered({}, canonical('["a"]')))
  })

  test('zynd-S1: tags that are null or [] are signed as given', () => {
    assert.ok(registered({ tags: null }, canonical('null')))
    assert.ok(!registered({ tags: null }, canonical('[]')))
    assert.ok(registered({ tags: [] }, canonical('[]')))
    assert.ok(!registered({ tags: [] }, canonical('null')))
    assert.ok(registered({ tags: ['b', 'a'] }, canonical('["b","a"]')))
    assert.ok(!registered({ tags: ['b', 'a'] }, canonical('["a","b"]')))
  })

  test('zynd-S1: entity_type is signed if it is not empty', () => {
    assert.ok(registered({ tags: [], entity_type: 'agent' }, canonical('[]', ',"entity_type":"agent"')))
    assert.ok(!registered({ tags: [], entity_type: 'agent' }, canonical('[]')))
    assert.ok(registered({ tags: [], entity_type: '' }, canonical('[]')))
  })

  test('zynd-S1: other fields are not signed', () => {
    assert.ok(registered({ tags: [], version: '2', developer_id: 'x', unknown: 1 }, canonical('[]')))
  })

  test('zynd-S1: the signature comes from the body, which is rejected without one', () => {
    const body = { ...registrationBody(), tags: [] }
    const operation = unwrap(zyndRegistration(JSON.stringify({ ...body, signature: formatKey(sign(canonical('[]'))) })))
    assert.deepEqual([operation.kind, operation.form, operation.by], ['register', 'zynd', 'entity'])
    assert.ok(allHold(operationChecks(operation, aboutNobody)))
    assert.equal(codeOf(zyndRegistration(JSON.stringify(body))), 'signature_invalid')
    assert.equal(codeOf(zyndRegistration(JSON.stringify({ ...body, signature: 'ed25519:AAAA' }))), 'signature_invalid')
    assert.equal(codeOf(zyndRegistration('[]')), 'malformed')
  })

  test('zynd-S2b: an update signs its raw bytes', () => {
    const operation = zyndUpdate({ summary: 'Größer', signature: 'x' })
    assert.ok(allHold(operationChecks(operation, aboutNobody)))
    assert.ok(!allHold(operationChecks({ ...operation, text: operation.text.replace(':', ': ') }, aboutNobody)))
    assert.ok(allHold(operationChecks(zyndUpdate({ summary: 'a' }, 1, 'developer'), about)))
    assert.equal(codeOf(operationContent({ ...operation, text: 'null' })), 'malformed')
  })

  test('zynd-S3: a deregistration signs the id', () => {
    const operation: Operation = {
      kind: 'deregister',
      form: 'zynd',
      by: 'entity',
      text: '',
      signature: entity.sign(new TextEncoder().encode(id)),
    }
    assert.ok(allHold(operationChecks(operation, about)))
    assert.ok(!allHold(operationChecks(operation, { ...about, id: otherId })))
    const byDeveloper: Operation = {
      ...operation,
      by: 'developer',
      signature: developer.sign(new TextEncoder().encode(id)),
    }
    assert.ok(allHold(operationChecks(byDeveloper, about)))
    assert.deepEqual(unwrap(operationContent(operation)), { body: {} })
  })
})

describe('I1: a registration identifies its entity', () => {
  test('by key and type', () => {
    assert.deepEqual(unwrap(registrant(registrationBody())), { id, type: 'agent', publicKey: entity.publicKey })
    const service = unwrap(registrant(registrationBody({ entity_type: 'service' })))
    assert.equal(service.id, entityIdOf('service', entity.publicKey))
  })

  test('by a key without prefix', () => {
    const bare = formatKey(entity.publicKey).slice('ed25519:'.length)
    assert.equal(unwrap(registrant(registrationBody({ public_key: bare }))).id, id)
  })

  test('and fails with id_mismatch if the id is not derived from the key', () => {
    assert.equal(unwrap(registrant(registrationBody({ entity_id: id }))).id, id)
    for (const wrong of [otherId, entityIdOf('service', entity.publicKey), 'x', 1, null]) {
      assert.equal(codeOf(registrant(registrationBody({ entity_id: wrong }))), 'id_mismatch')
    }
  })

  test('and is rejected with an invalid key', () => {
    for (const wrong of [undefined, null, 1, '', 'ed25519:', 'ed25519:AAAA']) {
      assert.equal(codeOf(registrant({ ...registrationBody(), public_key: wrong })), 'validation_failed')
    }
  })
})

test('operations round-trip', () => {
  for (const operation of [native('register', registrationBody()), zyndUpdate({ name: 'ü' }, 1, 'developer')]) {
    assert.deepEqual(
      unwrap(decodeWith('operation', encode(encodeOperation(operation)), 10_000, readOperation)),
      operation,
    )
  }
})

describe('a native operation over HTTP', () => {
  const operation = native('update', { entity_id: id })

  test('round-trips', () => {
    assert.deepEqual(unwrap(parseSignedRequest('update', formatSignedRequest(operation))), operation)
    const byDeveloper = native('deregister', { entity_id: id }, 'developer')
    assert.deepEqual(unwrap(parseSignedRequest('deregister', formatSignedRequest(byDeveloper))), byDeveloper)
  })

  test('is signed by the entity if `by` is absent', () => {
    const body = JSON.stringify({ payload: operation.text, signature: formatKey(operation.signature) })
    assert.deepEqual(unwrap(parseSignedRequest('update', body)), operation)
  })

  test("differs from Zynd's form by its payload", () => {
    assert.equal(isSignedRequest(formatSignedRequest(operation)), true)
    for (const body of [zyndText(), '{"payload":{}}', '[]', '']) assert.equal(isSignedRequest(body), false)
  })

  test('is rejected with a specific error', () => {
    const request = (fields: Record<string, unknown>): string =>
      JSON.stringify({ payload: operation.text, signature: formatKey(operation.signature), ...fields })
    const code = (body: string): string => codeOf(parseSignedRequest('update', body))
    assert.equal(code(''), 'malformed')
    assert.equal(code(request({ payload: {} })), 'malformed')
    assert.equal(code(request({ by: 'me' })), 'malformed')
    assert.equal(code(request({ signature: 'x' })), 'signature_invalid')
    assert.equal(code(request({ signature: undefined })), 'signature_invalid')
    assert.equal(code(request({ payload: 'x'.repeat(LIMITS.registrationBytesMax + 1) })), 'payload_too_large')
  })
})
