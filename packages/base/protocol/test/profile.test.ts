import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  developerIdOf,
  developerIdOfProof,
  fieldsSet,
  identityFieldIn,
  type Json,
  type JsonObject,
  LIMITS,
  type Profile,
  parseProfile,
  profileProblem,
  readUpdate,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { codeOf, developer, failureOf, proof, proofBody, registrationBody, unwrap } from './kit.ts'

/** Validates and applies an update, as a node does for a client. */
const overlayProfile = (profile: Profile, body: JsonObject) => profileProblem(body) ?? readUpdate(profile, body)

const profileWith = (fields: JsonObject): Profile => unwrap(parseProfile(registrationBody(fields)))
const codeWith = (fields: JsonObject): string => codeOf(parseProfile(registrationBody(fields)))

describe('a profile parsed from a registration', () => {
  test('has defaults for absent fields', () => {
    assert.deepEqual(profileWith({}), {
      name: 'Weather',
      url: 'https://weather.example',
      category: '',
      tags: [],
      summary: '',
      type: 'agent',
    })
  })

  test('contains all fields that are set', () => {
    const profile = profileWith({
      category: 'weather',
      tags: ['rain', 'sun'],
      summary: 'Knows',
      entity_type: 'service',
      service_endpoint: 'https://weather.example/api',
      openapi_url: 'http://weather.example/openapi.json',
      entity_pricing: { base_price_usd: 0.01 },
      capability_summary: ['forecast'],
      entity_name: 'weather',
      version: '1.0',
      developer_proof: proofBody,
      developer_id: developerIdOf(developer.publicKey),
    })
    assert.equal(profile.type, 'service')
    assert.equal(profile.serviceEndpoint, 'https://weather.example/api')
    assert.equal(profile.pricing, '{"base_price_usd":0.01}')
    assert.equal(profile.capabilitySummary, '["forecast"]')
    assert.deepEqual(profile.developerProof, proof)
    assert.equal(
      profile.developerProof && developerIdOfProof(profile.developerProof),
      developerIdOf(developer.publicKey),
    )
  })

  test('ignores unknown fields', () => {
    assert.deepEqual(profileWith({ wings: 2, payload: null }), profileWith({}))
  })

  test('B1: keeps free-form JSON as text of at most 4 KiB', () => {
    const largest = ['x'.repeat(LIMITS.freeJsonBytesMax - 4)]
    for (const field of ['entity_pricing', 'capability_summary']) {
      assert.equal(codeWith({ [field]: ['x'.repeat(LIMITS.freeJsonBytesMax - 3)] }), 'validation_failed')
      assert.equal(codeWith({ [field]: ['€'.repeat(LIMITS.freeJsonBytesMax / 3)] }), 'validation_failed')
    }
    const { pricing, capabilitySummary } = profileWith({ entity_pricing: largest, capability_summary: largest })
    assert.deepEqual([pricing, capabilitySummary], [JSON.stringify(largest), JSON.stringify(largest)])
  })

  const faults: Record<string, JsonObject> = {
    'no name': { name: undefined },
    'an empty name': { name: '' },
    'a name that is not a string': { name: 1 },
    'a URL of another scheme': { entity_url: 'javascript:alert(1)' },
    'a URL without host': { entity_url: 'https://' },
    'tags that are a text': { tags: 'a' },
    'a tag that is not a string': { tags: ['a', 1] },
    'a summary that is null': { summary: null },
    'an unknown type': { entity_type: 'robot' },
    'a type that is not a string': { entity_type: 1 },
    'a proof that is a string': { developer_proof: 'x' },
    'a proof without key': { developer_proof: { ...proofBody, developer_public_key: undefined } },
    'a proof without signature': { developer_proof: { ...proofBody, developer_signature: undefined } },
    'a proof without index': { developer_proof: { ...proofBody, entity_index: undefined } },
    'a proof with an index beyond u32': { developer_proof: { ...proofBody, entity_index: 2 ** 32 } },
    'a proof with a fractional index': { developer_proof: { ...proofBody, entity_index: 0.5 } },
  }
  for (const [name, fields] of Object.entries(faults)) {
    test(`is rejected with ${name}`, () => assert.equal(codeWith(fields), 'validation_failed'))
  }

  test('N4a: is rejected with a name that has no visible character', () => {
    const invisible = [' ', '\t\n', '\u00a0', '\u200b', '\u202e\u2066', '\u2800', '\u3164', '\ufeff', '\u{e0041}\ufe0f']
    for (const name of [...invisible, invisible.join('')]) {
      for (const result of [parseProfile(registrationBody({ name })), overlayProfile(profileWith({}), { name })]) {
        const { code, message, details } = failureOf(result)
        const expected = ['validation_failed', 'name has no visible character', { field: 'name' }]
        assert.deepEqual([code, message, details], expected, JSON.stringify(name))
      }
    }
    for (const name of [' a ', '\u202ereversed', '.', '天気', '\u200d🤖', '\u0301'])
      assert.equal(profileWith({ name }).name, name)
  })

  test('I1: fails with id_mismatch if developer_id is not derived from the key of the proof', () => {
    assert.equal(codeWith({ developer_proof: proofBody, developer_id: 'zns:dev:0' }), 'id_mismatch')
    assert.doesNotThrow(() => profileWith({ developer_proof: proofBody, developer_id: '' }))
    assert.doesNotThrow(() => profileWith({ developer_id: 'zns:dev:0' }))
  })

  test('accepts the older field names of a developer proof', () => {
    const { developer_signature, entity_index, developer_public_key } = proofBody
    const older = { developer_public_key, index: entity_index, signature: developer_signature }
    assert.deepEqual(profileWith({ developer_proof: older }).developerProof, proof)
  })

  test('is malformed with a lone surrogate in any field', () => {
    for (const fields of [{ name: '\ud800' }, { unknown: ['\udc00'] }, { entity_pricing: { '\ud83e': 1 } }]) {
      assert.equal(codeWith(fields), 'malformed')
    }
  })
})

describe('limits count characters, not UTF-16 units', () => {
  const caps = {
    name: LIMITS.nameCharsMax,
    category: LIMITS.categoryCharsMax,
    summary: LIMITS.summaryCharsMax,
    version: LIMITS.versionCharsMax,
    entity_name: LIMITS.nameCharsMax,
  }
  for (const [field, charsMax] of Object.entries(caps)) {
    test(`${field} has at most ${charsMax} characters`, () => {
      profileWith({ [field]: '🤖'.repeat(charsMax) })
      const failure = failureOf(parseProfile(registrationBody({ [field]: '🤖'.repeat(charsMax + 1) })))
      assert.equal(failure.code, 'validation_failed')
      assert.match(failure.message, new RegExp(`${field} has ${charsMax + 1} characters, at most ${charsMax}`))
      assert.deepEqual(failure.details, { field })
    })
  }

  test(`at most ${LIMITS.tagsMax} tags of ${LIMITS.tagCharsMax}`, () => {
    const tag = 't'.repeat(LIMITS.tagCharsMax)
    assert.equal(profileWith({ tags: Array(LIMITS.tagsMax).fill(tag) }).tags.length, LIMITS.tagsMax)
    assert.equal(codeWith({ tags: Array(LIMITS.tagsMax + 1).fill('t') }), 'validation_failed')
    assert.equal(codeWith({ tags: [`${tag}t`] }), 'validation_failed')
  })

  test(`URLs of at most ${LIMITS.urlCharsMax}`, () => {
    const url = (chars: number): string => `https://a.example/${'p'.repeat(chars - 'https://a.example/'.length)}`
    for (const field of ['entity_url', 'service_endpoint', 'openapi_url']) {
      profileWith({ [field]: url(LIMITS.urlCharsMax) })
      assert.equal(codeWith({ [field]: url(LIMITS.urlCharsMax + 1) }), 'validation_failed')
    }
  })
})

describe('an update of a profile', () => {
  const base = profileWith({ version: '1', tags: ['a'], service_endpoint: 'https://a.example' })
  const overlay = (fields: JsonObject): Profile => unwrap(overlayProfile(base, fields))

  test('changes only the fields it contains', () => {
    assert.deepEqual(overlay({ summary: 's', tags: ['b'] }), { ...base, summary: 's', tags: ['b'] })
    assert.deepEqual(overlay({}), base)
  })

  test('removes optional fields set to null or to the empty string', () => {
    for (const nothing of [null, '']) {
      const { version: _, ...rest } = base
      assert.deepEqual(overlay({ version: nothing }), rest)
      assert.equal('serviceEndpoint' in overlay({ service_endpoint: nothing }), false)
    }
    assert.deepEqual(overlay({ tags: null }).tags, [])
    assert.equal(codeOf(overlayProfile(base, { name: null })), 'validation_failed')
  })

  test('lists its fields in a fixed order', () => {
    assert.deepEqual(fieldsSet({ version: '2', name: 'a', signature: 's', tags: null }), ['name', 'tags', 'version'])
  })

  test('must not contain identity fields, except for the entity id', () => {
    assert.equal(identityFieldIn({ name: 'a', entity_id: 'x' }), undefined)
    for (const field of ['public_key', 'entity_type', 'developer_id', 'developer_proof']) {
      assert.equal(identityFieldIn({ name: 'a', [field]: null }), field)
    }
  })

  test('returns a profile or a failure for any JSON object', async () => {
    const names = fc.constantFrom(
      'name',
      'entity_url',
      'tags',
      'summary',
      'developer_proof',
      'entity_type',
      'version',
      'x',
    )
    const bodies = fc.dictionary(names, fc.jsonValue()) as fc.Arbitrary<Record<string, Json>>
    await fc.assert(
      fc.property(bodies, (body) => {
        assert.equal(typeof parseProfile(body).ok, 'boolean')
        assert.equal(typeof overlayProfile(base, body).ok, 'boolean')
      }),
      cases(100),
    )
  })
})
