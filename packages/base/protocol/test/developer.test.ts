import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  canonicalJson,
  decodeDelta,
  developerChecks,
  developerIdOf,
  developerOperationsOf,
  developerProblem,
  developerRecordWith,
  type EntityRecord,
  encodeDelta,
  entryBytes,
  entryDelta,
  formatKey,
  formatSignature,
  goEscaped,
  handleProblem,
  type JsonObject,
  LIMITS,
  makeDeveloperRecord,
  makeRecord,
  makeTombstone,
  nameProblem,
  nativeOperationBytes,
  type Operation,
  operationChecks,
  operationsOf,
  parseDeveloperRecord,
  parseFqan,
  recordChecks,
  recordWith,
  releaseText,
  slugOf,
  tombstoneChecks,
  utf8,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import {
  allHold,
  codeOf,
  developer,
  entity,
  hex,
  holds,
  id,
  memoryPerByte,
  native,
  other,
  otherId,
  proof,
  proofBody,
  recordFields,
  registration,
  timeMs,
  unwrap,
  update,
} from './kit.ts'

const developerId = developerIdOf(developer.publicKey)
const publicKey = formatKey(developer.publicKey)

const signed = (body: JsonObject, signable: string): string =>
  JSON.stringify({ ...body, signature: formatSignature(developer.sign(utf8(signable))) })
const zynd = (kind: Operation['kind'], text: string, signable: string): Operation => ({
  kind,
  form: 'zynd',
  by: 'developer',
  text,
  signature: developer.sign(utf8(signable)),
  acceptedAtMs: timeMs,
})
const own = (kind: Operation['kind'], fields: JsonObject = {}, afterMs = 1): Operation =>
  native(kind, { developer_id: developerId, ...fields }, 'developer', timeMs + afterMs)
const register = (fields: JsonObject = {}): Operation =>
  native('register_developer', { public_key: publicKey, ...fields }, 'developer')

const recordOf = (...operations: readonly Operation[]) =>
  makeDeveloperRecord({ id: developerId, publicKey: developer.publicKey, operations })

test('the record of a developer keeps no other memory alive', () => {
  assert.ok(memoryPerByte(() => unwrap(recordOf(register())).bytes) < 2)
})

test('a display name becomes a DNS label', () => {
  assert.equal(slugOf('Flight Search'), 'flight-search')
  assert.equal(slugOf(' (v2) Invoices & more! '), 'v2-invoices-more')
  assert.equal(slugOf(`${'a'.repeat(62)} b`), 'a'.repeat(62))
  assert.equal(slugOf('天气'), '')
})

describe('names and full names', () => {
  test('N1, N3: a handle and a name have 3 to 40 characters of a-z, 0-9 and single hyphens', () => {
    for (const good of ['abc', 'a-b', 'stocks2', `a${'b'.repeat(39)}`]) assert.equal(nameProblem(good), undefined, good)
    for (const bad of ['', 'ab', 'Abc', '3bc', 'abc-', 'a--b', 'a_b', 'a b', `a${'b'.repeat(40)}`, 'abc\n', 'åbc']) {
      assert.notEqual(nameProblem(bad), undefined, bad)
      assert.notEqual(handleProblem(bad), undefined, bad)
    }
    for (const reserved of ['zynd', 'system', 'admin', 'test', 'root', 'registry', 'anonymous', 'unknown']) {
      assert.equal(handleProblem(reserved), 'it is reserved')
      assert.equal(nameProblem(reserved), undefined)
    }
  })

  test('parseFqan accepts all spellings of a full name and never throws', async () => {
    const named = { handle: 'alice', name: 'stocks' }
    assert.deepEqual(parseFqan('zns01.zynd.ai/alice/stocks'), { host: 'zns01.zynd.ai', ...named, version: '' })
    assert.deepEqual(parseFqan('zns://host/alice/stocks@1.2.0#quotes'), { host: 'host', ...named, version: '1.2.0' })
    for (const text of ['alice/stocks', '@alice/stocks', 'stocks.alice.zynd', 'agdns://alice/stocks']) {
      assert.deepEqual(parseFqan(text), { host: '', ...named, version: '' }, text)
    }
    await fc.assert(
      fc.property(fc.string(), (text) => {
        const fqan = parseFqan(text)
        assert.ok(fqan === undefined || nameProblem(fqan.name) === undefined)
      }),
      cases(100),
    )
  })
})

describe('I3: operations on developers, handles and names in Zynd’s form', () => {
  const about: Parameters<typeof operationChecks>[1] = {
    id: developerId,
    publicKey: developer.publicKey,
    proof: undefined,
  }
  const check = (operation: Operation, of = about) => {
    const [one] = unwrap(operationChecks(operation, of))
    assert.ok(one)
    return one
  }

  test('a registration signs four keys, empty if unset, escaped like JavaScript or Go; it does not sign the handle', () => {
    const name = 'R&D <tools>\u2028'
    const signable = canonicalJson({ github: '', name, profile_url: '', public_key: publicKey })
    for (const form of [signable, goEscaped(signable)]) {
      const text = signed({ name, public_key: publicKey, handle: 'alice' }, form)
      assert.ok(holds(check(zynd('register_developer', text, form))))
    }
    assert.match(goEscaped(signable), /R\\u0026D \\u003ctools\\u003e\\u2028/)
    const operation = zynd(
      'register_developer',
      signed({ name, public_key: publicKey, handle: 'alice' }, signable),
      signable,
    )
    assert.equal(unwrap(recordOf(operation)).handle, undefined)
    const forged = signed({ name: 'Mallory', public_key: publicKey }, signable)
    assert.ok(!holds(check(zynd('register_developer', forged, signable))))
  })

  test('an update signs the raw body, a deregistration the id, a claim three fields, a release its text', () => {
    const body = '{ "name":"A" }'
    assert.ok(holds(check(zynd('update_developer', body, body))))
    assert.ok(holds(check(zynd('deregister_developer', '', developerId))))
    const claim = { developer_id: developerId, handle: 'alice', public_key: publicKey }
    assert.ok(holds(check(zynd('claim_handle', signed(claim, canonicalJson(claim)), canonicalJson(claim)))))
    const release = zynd('release_handle', releaseText('alice'), 'release:alice')
    assert.ok(holds(check(release)))
    assert.ok(!holds(check({ ...release, text: releaseText('other') })))
  })

  test('absent or empty tags of a binding can be signed as null or as a list; a release signs the full name', () => {
    const of = { id, publicKey: entity.publicKey, proof }
    const fields = { developer_handle: 'alice', entity_id: id, entity_name: 'stocks', version: '1.0.0' }
    for (const tags of [null, []]) {
      const signable = canonicalJson({ ...fields, capability_tags: tags })
      for (const body of [fields, { ...fields, capability_tags: [] }, { ...fields, capability_tags: null }]) {
        assert.ok(holds(check(zynd('bind_name', signed(body, signable), signable), of)))
      }
    }
    const tagged = { ...fields, capability_tags: ['a'] }
    const signable = canonicalJson({ ...fields, capability_tags: null })
    assert.ok(!holds(check(zynd('bind_name', signed(tagged, signable), signable), of)))
    const release = zynd('release_name', releaseText('rollcall/alice/stocks'), 'release:rollcall/alice/stocks')
    assert.ok(holds(check(release, of)))
    assert.equal(codeOf(operationChecks(release, { ...of, proof: undefined })), 'forbidden')
  })

  test('a native signature is valid for only one kind of operation', () => {
    const text = register().text
    const bytes = ['register', 'register_developer', 'update_developer', 'claim_handle', 'bind_name', 'release_name']
    assert.equal(
      new Set(bytes.map((kind) => hex(nativeOperationBytes(kind as Operation['kind'], text)))).size,
      bytes.length,
    )
  })
})

describe('a developer record', () => {
  test('round-trips, and its signatures are valid', () => {
    const operations = [register({ name: 'Alice', github: 'a' }), own('claim_handle', { handle: 'alice' })]
    const record = unwrap(recordOf(...operations))
    assert.deepEqual(record.profile, { name: 'Alice', github: 'a', profileUrl: '' })
    assert.deepEqual(record.handle, { text: 'alice', claimMs: timeMs + 1 })
    assert.deepEqual(unwrap(parseDeveloperRecord(record.bytes)), record)
    assert.ok(allHold(developerChecks(record)))
    assert.deepEqual(unwrap(decodeDelta(encodeDelta(entryDelta(record)))), entryDelta(record))
    assert.deepEqual(developerOperationsOf(record), operations)
  })

  test('N2: starts with a registration and contains only operations signed by the developer', () => {
    const update = own('update_developer', { name: 'A' })
    assert.equal(codeOf(recordOf()), 'malformed')
    assert.equal(codeOf(recordOf(update)), 'malformed')
    assert.equal(codeOf(recordOf({ ...register(), by: 'entity' })), 'malformed')
    assert.equal(codeOf(recordOf(registration())), 'malformed')
    const nameless = native('update_developer', { name: 'A' }, 'developer', timeMs + 1)
    assert.equal(codeOf(recordOf(register(), nameless)), 'id_mismatch')
    assert.equal(codeOf(recordOf(register({ public_key: formatKey(other.publicKey) }))), 'id_mismatch')
    for (const fields of [{ name: 5 }, { profile_url: 'javascript:alert(1)' }, { handle: 'admin' }]) {
      assert.equal(developerProblem(register(fields), fields)?.code, 'validation_failed')
      const { profile, handle } = unwrap(recordOf(register({ name: '', ...fields })))
      assert.deepEqual([profile.name, profile.profileUrl, handle], ['', '', undefined])
    }
    assert.equal(
      unwrap(recordOf(register({ handle: 'alice' }))).handle?.text,
      'alice',
      'a native registration claims its handle',
    )
    const fields = { id: developerId, publicKey: other.publicKey, operations: [register()] }
    assert.equal(codeOf(makeDeveloperRecord(fields)), 'id_mismatch')
  })

  test('M2, M3: contains only operations in effect, later than the registration and in the same form', () => {
    const update = own('update_developer', { name: 'A' })
    assert.ok(recordOf(register(), update).ok)
    assert.equal(codeOf(recordOf(register(), own('update_developer', { name: 'A' }, -1))), 'malformed')
    assert.equal(codeOf(recordOf(register(), update, own('update_developer', { name: 'B' }, 2))), 'malformed')
    const body = '{"name":"A"}'
    assert.equal(codeOf(recordOf(register(), zynd('update_developer', body, body))), 'malformed')
  })

  test('M2: keeps a release while it is the latest operation on the handle', () => {
    let record = unwrap(recordOf(register({ name: 'A' })))
    const kindsWith = (...operations: readonly Operation[]): string[] => {
      record = unwrap(developerRecordWith(record, operations))
      return developerOperationsOf(record).map(({ kind }) => kind)
    }
    for (let i = 0; i < 40; i += 2) {
      kindsWith(own('update_developer', { name: `A${i}`, github: 'g', profile_url: '' }, 1 + i))
      kindsWith(own('claim_handle', { handle: 'alice' }, 2 + i))
    }
    const kinds = ['register_developer', 'update_developer']
    assert.deepEqual(kindsWith(), [...kinds, 'claim_handle'])
    assert.deepEqual(kindsWith(own('release_handle', { handle: 'alice' }, 50)), [...kinds, 'release_handle'])
    assert.equal(record.handle, undefined)
    assert.deepEqual(kindsWith(own('claim_handle', { handle: 'bob' }, 51)), [...kinds, 'claim_handle'])
    assert.deepEqual(kindsWith(own('release_handle', { handle: 'alice' }, 50)), [...kinds, 'claim_handle'])
    assert.deepEqual(record.handle, { text: 'bob', claimMs: timeMs + 51 })
  })

  test('parses from any bytes without a throw', async () => {
    const { bytes } = unwrap(recordOf(register()))
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.nat(255), (at, value) => {
        const damaged = Uint8Array.from(bytes)
        damaged[at] = value
        parseDeveloperRecord(damaged)
      }),
      cases(100),
    )
    assert.equal(codeOf(parseDeveloperRecord(new Uint8Array(LIMITS.developerBytesMax + 1))), 'payload_too_large')
  })

  test('T1: is replaced by a tombstone signed with its own key, without a registration', () => {
    const fields = { id: developerId, publicKey: developer.publicKey, registration: undefined }
    const operation = own('deregister_developer')
    const tombstone = unwrap(makeTombstone({ ...fields, operation }))
    assert.ok(allHold(tombstoneChecks(tombstone)))
    const copy = unwrap(decodeDelta(encodeDelta(entryDelta(tombstone))))
    assert.ok(copy.kind === 'entry')
    assert.deepEqual(entryBytes(copy.entry), tombstone.bytes)
    const code = (change: object): string => codeOf(makeTombstone({ ...fields, operation, ...change }))
    assert.equal(code({ operation: native('deregister', { entity_id: id }) }), 'malformed')
    assert.equal(code({ registration: register() }), 'malformed')
    assert.equal(code({ operation: { ...operation, by: 'entity' } }), 'malformed')
    const foreign = native('deregister_developer', { developer_id: otherId }, 'developer')
    assert.equal(code({ operation: foreign }), 'id_mismatch')
    assert.equal(code({ id, publicKey: entity.publicKey }), 'malformed')
  })
})

describe('N3: the names of an entity in its record', () => {
  const owned = (fields: JsonObject = {}): Operation => registration({ developer_proof: proofBody, ...fields })
  const bind = (entity_name: string, version = '', afterMs = 1): Operation =>
    native('bind_name', { entity_id: id, entity_name, version }, 'developer', timeMs + afterMs)
  const release = (entity_name: string, afterMs: number): Operation =>
    native('release_name', { entity_id: id, entity_name }, 'developer', timeMs + afterMs)
  const made = (...operations: readonly Operation[]): EntityRecord => {
    const [first = registration(), ...others] = operations
    return unwrap(recordWith(unwrap(makeRecord(recordFields(first))), others))
  }

  const namesOf = (record: EntityRecord): readonly string[] => record.bindings.map(({ name }) => name)

  test('last until they are released; the profile sets and changes one of them', () => {
    const names = (...operations: readonly Operation[]): string => namesOf(made(...operations)).join(' ')
    const stocks = owned({ entity_name: 'stocks' })
    assert.equal(names(stocks), 'stocks')
    assert.equal(names(registration({ entity_name: 'stocks' })), '', 'an entity without a developer has no names')
    assert.equal(names(owned({ entity_name: 'No name' })), '')
    assert.equal(names(stocks, bind('bonds')), 'stocks bonds')
    assert.equal(names(stocks, bind('bonds'), bind('gold', '', 2)), 'stocks bonds gold')
    assert.equal(names(stocks, bind('bonds'), update({ entity_name: 'gold' }, 2)), 'bonds gold')
    assert.equal(names(stocks, bind('stocks'), update({ entity_name: 'gold' }, 2)), 'stocks gold')
    assert.equal(names(stocks, bind('bonds'), release('bonds', 2)), 'stocks')
    assert.equal(names(stocks, bind('bonds'), release('stocks', 2)), 'bonds')
    assert.equal(names(stocks, release('bonds', 2), bind('bonds', '', 3)), 'stocks bonds')
    const foreign = native('bind_name', { entity_id: otherId, entity_name: 'bonds' }, 'developer', timeMs + 1)
    assert.equal(codeOf(makeRecord(recordFields(owned(), foreign))), 'id_mismatch')
    assert.equal(codeOf(makeRecord(recordFields(owned(), { ...bind('bonds'), by: 'entity' }))), 'malformed')
  })

  test('is claimed since the first operation that set it, and is signed by the developer', () => {
    const record = made(owned(), bind('stocks', '1', 1), bind('stocks', '2', 2))
    assert.equal(record.bindings.at(-1)?.claimMs, timeMs + 1)
    assert.deepEqual(
      record.bindings.at(-1)?.versions.map(({ version }) => version),
      ['1', '2'],
    )
    assert.ok(allHold(recordChecks(record)))
    const forged = native('bind_name', { entity_id: id, entity_name: 'stocks' }, 'entity', timeMs + 1)
    assert.ok(
      !allHold(recordChecks(made(owned(), { ...forged, by: 'developer' }))),
      'the entity cannot sign for the developer',
    )
  })

  test('keeps the latest binding of each version, at most eight versions', () => {
    const bindings = Array.from({ length: 40 }, (_, i) => bind('stocks', `1.${i % 12}`, 1 + i))
    const record = made(owned({ entity_name: 'old' }), ...bindings, update({ summary: 's' }, 50))
    assert.equal(record.bindings.at(-1)?.versions.length, LIMITS.nameVersionsMax)
    assert.equal(record.bindings.at(-1)?.version, '1.3')
    assert.equal(operationsOf(record).length, LIMITS.nameVersionsMax + 2)
  })

  test('M8: are at most eight and the same in every order of merging, and no released name returns', () => {
    const letters = [...'abcdefghij']
    const operations = letters.flatMap((letter, i) => [
      bind(`name-${letter}`, '1', 10 * i + 1),
      bind(`name-${letter}`, '2', 10 * i + 2),
      ...(i % 3 === 0 ? [release(`name-${letter}`, 10 * i + 3)] : []),
    ])
    const first = owned({ entity_name: 'name-a' })
    const whole = made(first, ...operations)
    assert.deepEqual(namesOf(whole), ['name-c', 'name-e', 'name-f', 'name-h', 'name-i'])
    for (const step of [5, 7, 11, 23]) {
      const mixed = operations.map((_, i) => operations[(i * step) % operations.length] ?? first)
      const merged = mixed.reduce((record, one) => unwrap(recordWith(record, [one])), made(first))
      assert.deepEqual(merged.bytes, whole.bytes, `step ${step}`)
    }
  })
})
