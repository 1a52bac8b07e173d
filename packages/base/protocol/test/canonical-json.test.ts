import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { canonicalJson, isWellFormedJson, type Json, LIMITS, parseJsonObject } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { readVectors } from './kit.ts'

interface JsonVectors {
  readonly equal: readonly { readonly name: string; readonly value: Json; readonly canonical: string }[]
  readonly not_well_formed: readonly string[]
}

const vectors = readVectors<JsonVectors>('canonical-json.json')
const json = fc.jsonValue({ noUnicodeString: false }) as fc.Arbitrary<Json>

describe('canonical JSON', () => {
  for (const { name, value, canonical } of vectors.equal) {
    test(name, () => assert.equal(canonicalJson(value), canonical))
  }

  test('keys are sorted by UTF-16 unit', () => {
    assert.equal(canonicalJson({ '\ufb33': 1, '\u{1f600}': 2, z: 3 }), '{"z":3,"\u{1f600}":2,"\ufb33":1}')
  })

  test('undefined is written as null, and minus zero as zero', () => {
    assert.equal(canonicalJson({ a: undefined, b: -0 }), '{"a":null,"b":0}')
    assert.equal(canonicalJson(undefined), 'null')
  })

  test('__proto__ is an ordinary member', () => {
    assert.equal(canonicalJson(JSON.parse('{"__proto__":1,"a":2}')), '{"__proto__":1,"a":2}')
  })

  test('parses to the same value and has only one form', async () => {
    await fc.assert(
      fc.property(json, (value) => {
        const text = canonicalJson(value)
        assert.deepEqual(JSON.parse(text), JSON.parse(JSON.stringify(value)))
        assert.equal(canonicalJson(JSON.parse(text)), text)
      }),
      cases(100),
    )
  })

  test('the insertion order of members does not matter', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.integer()), (value) => {
        const reversed = Object.fromEntries(Object.entries(value).reverse())
        assert.equal(canonicalJson(reversed), canonicalJson(value))
      }),
      cases(100),
    )
  })
})

describe('a lone surrogate', () => {
  for (const text of vectors.not_well_formed) {
    test(`is detected in ${text}`, () => assert.equal(isWellFormedJson(JSON.parse(text)), false))
  }

  test('is not reported in well-formed text', () => {
    for (const value of ['', '🤖', 'a\u{10ffff}b', ['ä', { '🤖': ['é'] }], null, 1, undefined]) {
      assert.equal(isWellFormedJson(value), true)
    }
  })
})

describe('parseJsonObject', () => {
  test('returns an object or undefined and never throws', async () => {
    for (const text of ['', '[]', '1', '"a"', 'null', '{', '\ufeff{}', '{"a":1}x', "{'a':1}"]) {
      assert.equal(parseJsonObject(text), undefined)
    }
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
        assert.ok(['object', 'undefined'].includes(typeof parseJsonObject(text)))
      }),
      cases(100),
    )
  })

  test('rejects objects nested deeper than the limit, so that callers can recurse', () => {
    const nested = (depth: number): string => `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`
    const lists = (depth: number): string => `{"a":${'['.repeat(depth)}${']'.repeat(depth)}}`
    assert.notEqual(parseJsonObject(nested(LIMITS.jsonDepthMax)), undefined)
    assert.equal(parseJsonObject(nested(LIMITS.jsonDepthMax + 1)), undefined)
    assert.notEqual(parseJsonObject(lists(LIMITS.jsonDepthMax - 1)), undefined)
    for (const depth of [LIMITS.jsonDepthMax, 30_000]) assert.equal(parseJsonObject(lists(depth)), undefined)
  })
})
