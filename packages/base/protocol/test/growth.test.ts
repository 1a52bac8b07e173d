import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeReport,
  decodeTransitions,
  deltaLayout,
  type Encodable,
  encode,
  encodeOperation,
  encodeReport,
  LIMITS,
  type Operation,
  operationsOf,
  packEntryId,
  profileProblem,
  type Report,
  recordWith,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { codeOf, entity, hex, id, node, recordOf, registration, timeMs, unwrap, update } from './kit.ts'

const bare = recordOf(registration())

test('V1: a record carries the latest update of a field that this version does not know', () => {
  const [first, second, third] = [
    update({ summary: 'a', tools: 1 }, 1),
    update({ summary: 'b' }, 2),
    update({ tools: 2 }, 3),
  ]
  const carried = unwrap(recordWith(bare, [first, second]))
  assert.deepEqual(operationsOf(carried).slice(1), [first, second])
  assert.equal(carried.profile.summary, 'b')
  assert.deepEqual(operationsOf(unwrap(recordWith(carried, [third]))).slice(1), [second, third])
})

test('V1, M8: unknown fields are bounded, and the order of merges does not change which ones stay', async () => {
  const names = Array.from({ length: 2 * LIMITS.unknownFieldsMax }, (_, i) => `later_${i}`)
  const bodies = fc.array(fc.subarray(names, { minLength: 1, maxLength: 4 }), { minLength: 20, maxLength: 30 })
  const merged = (operations: readonly Operation[]) =>
    operations.reduce((record, operation) => unwrap(recordWith(record, [operation])), bare)
  const property = fc.property(bodies, (all) => {
    const updates = all.map((fields, i) => update(Object.fromEntries(fields.map((field) => [field, i])), i + 1))
    const forward = merged(updates)
    assert.ok(operationsOf(forward).length <= 1 + LIMITS.unknownFieldsMax)
    assert.equal(hex(merged(updates.toReversed()).bytes), hex(forward.bytes))
  })
  await fc.assert(property, cases(10))
})

test('V2: a record of a peer may exceed the limits that this version applies to clients', () => {
  const fields = { name: 'n'.repeat(300), summary: 's'.repeat(4_000), tags: Array.from({ length: 100 }, String) }
  assert.equal(profileProblem(fields)?.code, 'validation_failed')
  const { name, summary, tags } = recordOf(registration(), update(fields)).profile
  assert.deepEqual({ name, summary, tags }, fields)
})

test('V2: a value that this version cannot use shows as empty', () => {
  const fields = { entity_url: 'javascript:alert(1)', openapi_url: 'ftp://a', summary: { en: 'a' }, tags: ['a', 1] }
  const { url, openapiUrl, summary, tags } = recordOf(registration(fields)).profile
  assert.deepEqual([url, openapiUrl, summary, tags], ['', undefined, '', ['a']])
})

test('V3: entries, operations and beats of unknown kinds are skipped, and the rest of the message counts', () => {
  const silence = { kind: 'silence', id, timeMs } as const
  const operation = ['rotate_key', 'native', 'entity', '{}', new Uint8Array(64), [1, [null]]]
  const unknown: Encodable[] = [
    [9, id, [[new Uint8Array(3), 'text'], null, []], 7],
    [300],
    [1, id, encode([id, entity.publicKey, [encodeOperation(registration()), operation]])],
    [4, packEntryId(id), [17, timeMs]],
  ]
  const message = (deltas: readonly Encodable[]) => encode([1, 1, timeMs, deltas])
  const { deltas, skipped } = unwrap(decodeTransitions(message([...unknown, deltaLayout(silence)]), node))
  assert.deepEqual([deltas, skipped], [[silence], unknown.length])
  assert.equal(codeOf(decodeTransitions(message([[9, id, [1, 2]]]).slice(0, -1), node)), 'malformed')
})

test('V4: a report round-trips, and its reader skips unknown items and fills in absent ones', () => {
  const report: Report = {
    run: 7,
    rules: new Uint8Array(16).fill(7),
    ready: true,
    isFounding: false,
    isLeaving: true,
    isPrivate: true,
    isOpenToAll: false,
    hasPolicy: true,
    access: [['log.calls', 7]],
    model: '0123456789ab',
    supported: ['purge', 'later'],
    used: ['purge'],
    settings: [['heartbeat.interval_seconds', 30_000]],
    dueMs: 8,
    purgedMs: 4,
    keepsUntilMs: 7,
    dormant: 3,
    lacksDormant: true,
    members: 2,
    missing: [node],
    expiringTokens: ['0123456789ab'],
    unconnected: [],
    tokenless: ['192.0.2.7', '2001:db8::7'],
    duplicates: [],
    problems: [
      {
        kind: 'later',
        severity: 'error',
        key: 'later a',
        nodes: [node],
        text: 'a fails',
        remedy: 'mend it',
        sinceMs: 5,
      },
    ],
    withOtherEntries: [node],
    withOtherRules: [],
  }
  assert.deepEqual(unwrap(decodeReport(encodeReport(report))), report)
  const later = unwrap(
    decodeReport(
      encode([
        [
          ['zones', ['a', [1]]],
          ['run', 9],
        ],
      ]),
    ),
  )
  assert.deepEqual([later.run, later.ready, later.supported], [9, false, []])
})
