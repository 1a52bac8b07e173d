import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  FIELDS,
  formatServiceSecret,
  isSelected,
  type Json,
  parseLabel,
  parseServiceSecret,
  readProfile,
  type Selector,
} from '../src/index.ts'

const secret = { name: 'check-out', ownerKey: new Uint8Array(32).fill(1), seed: new Uint8Array(32).fill(2) }

test('O2: a secret is one word, and survives the quotes and line ends of a file of variables', () => {
  const text = formatServiceSecret(secret)
  assert.match(text, /^[\w-]+$/)
  for (const written of [text, `"${text}"\r\n`, ` '${text}'`])
    assert.deepEqual(parseServiceSecret(written), { ok: true, value: secret })
})

test('O2: a damaged secret is refused, and the message does not repeat it', () => {
  const text = formatServiceSecret(secret)
  for (const damaged of [
    text.slice(0, -1),
    text.replace('0202', '0203'),
    text.replace('check', 'chuck'),
    text.slice(4),
  ]) {
    const parsed = parseServiceSecret(damaged)
    assert.match(parsed.ok ? '' : parsed.message, /^(the secret of the service is incomplete|expected the secret)\D*$/)
  }
})

test('V2: a stored record with other values under the names service_proof and labels still loads', () => {
  const profile = readProfile({ name: 'weather', service_proof: 'yes', labels: ['a'] })
  assert.deepEqual(profile.ok && [profile.value.name, profile.value.serviceProof, profile.value.labels], [
    'weather',
    undefined,
    undefined,
  ])
})

test('O7: labels have limits, and each refusal names the cause', () => {
  const many = Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`k${i}`, '']))
  const refusals: readonly (readonly [Json, RegExp])[] = [
    [['env:prod'], /labels is not an object/],
    [{ ['k'.repeat(1_000)]: 'prod' }, /labels has the key "k/],
    [{ replicas: 3 }, /value for replicas that is not a string/],
    [{ env: 'x'.repeat(257) }, /257 characters for env, at most 256/],
    [many, /65 entries, at most 64/],
  ]
  for (const [value, message] of refusals)
    assert.match(FIELDS.labels.type.problem(value, 'labels')?.message ?? '', message)
  assert.equal(FIELDS.labels.type.problem({ 'app.kubernetes.io/name': 'a:b', größe: '' }, 'labels'), undefined)
  assert.match(FIELDS.labels.type.warning({ 'env:x': 'prod' }, 'labels'), /labels has the key "env:x"/)
})

test('O7: a selector needs the version, all labels, all of some tags and any of others', () => {
  const profile = { version: 'v2.0.0', labels: { Env: 'Prod', url: 'a=b:c' }, tags: ['EU', 'café'] }
  const labels = (...texts: string[]): Selector => ({
    labels: texts
      .map((text) => parseLabel(text))
      .flatMap((label) => (label.ok ? [label.value] : assert.fail(label.message))),
  })
  const cases: readonly (readonly [Selector, boolean])[] = [
    [{}, true],
    [{ version: '2.0.0' }, true],
    [{ version: '2.0' }, false],
    [labels('env:prod', ' env = PROD ', 'url:a=b:c', 'env'), true],
    [labels('env:prod', 'zone'), false],
    [labels('constructor'), false],
    [{ allTags: ['eu', 'cafe\u0301'] }, true],
    [{ allTags: ['eu', 'us'] }, false],
    [{ anyTags: ['eu', 'us'] }, true],
    [{ anyTags: ['us'] }, false],
  ]
  for (const [selector, expected] of cases)
    assert.equal(isSelected(profile, selector), expected, JSON.stringify(selector))
})
