import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  beatCheck,
  bindBeat,
  type EntityId,
  entityIdOf,
  equalBeats,
  formatKey,
  LIMITS,
  PROTOCOL_VERSION,
  PROTOCOL_VERSION_MIN,
  parseClientFrame,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { codeOf, entity, failureOf, holds, id, nativeBeat, node, otherId, timeMs, unwrap } from './kit.ts'

const parse = (frame: unknown) => parseClientFrame(JSON.stringify(frame))
const hello = { type: 'hello', entities: [id, otherId], protocol: PROTOCOL_VERSION, client: 'test' }
const heartbeat = {
  type: 'heartbeat',
  entity_id: id,
  timestamp_ms: timeMs,
  signature: formatKey(nativeBeat().signature),
}

describe('the hello frame', () => {
  test('lists each entity once', () => {
    assert.deepEqual(unwrap(parse(hello)), hello)
    const twice = unwrap(parse({ ...hello, entities: [id, id] }))
    assert.deepEqual(twice.type === 'hello' ? twice.entities : [], [id])
  })

  test('lists entities up to the limit', () => {
    const many = (length: number): EntityId[] =>
      Array.from({ length }, (_, i) => entityIdOf('agent', Uint8Array.of(i >> 8, i)))
    assert.ok(parse({ ...hello, entities: many(LIMITS.sessionEntitiesMax) }).ok)
    for (const entities of [many(LIMITS.sessionEntitiesMax + 1), [], 'x', undefined, [id, 'x'], [id, 1], [id, null]]) {
      assert.equal(codeOf(parse({ ...hello, entities })), 'malformed')
    }
  })

  test('Version banners that cry wolf: a hello is accepted within the supported protocol versions', () => {
    for (const protocol of [PROTOCOL_VERSION_MIN - 1, PROTOCOL_VERSION + 1, '1', null, undefined]) {
      const failure = failureOf(parse({ ...hello, protocol }))
      assert.equal(failure.code, 'protocol_incompatible')
      assert.match(failure.message, new RegExp(`${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION}`))
    }
  })

  test('is accepted without a client name, and with a long one', () => {
    for (const [client, expected] of [
      [undefined, ''],
      [1, ''],
      ['c'.repeat(100), 'c'.repeat(LIMITS.versionCharsMax)],
    ] as const) {
      const frame = unwrap(parse({ ...hello, client }))
      assert.equal(frame.type === 'hello' ? frame.client : '', expected)
    }
  })
})

describe('L10: heartbeats of a session', () => {
  test('are bound to its node and nonce', () => {
    const frame = unwrap(parse(heartbeat))
    assert.ok(frame.type === 'heartbeat')
    const beat = bindBeat(frame.beat, { node, nonce: 'nonce-1', status: 'active' })
    assert.ok(equalBeats(beat, nativeBeat()))
    assert.ok(holds(beatCheck(beat, frame.entityId, entity.publicKey)))
    const elsewhere = bindBeat(frame.beat, { node, nonce: 'nonce-2', status: 'active' })
    assert.ok(!holds(beatCheck(elsewhere, frame.entityId, entity.publicKey)))
  })

  test('are signed as a goodbye if they are one', () => {
    const goodbye = { ...heartbeat, type: 'goodbye', signature: formatKey(nativeBeat('inactive').signature) }
    const frame = unwrap(parse(goodbye))
    assert.ok(frame.type === 'goodbye')
    const beat = bindBeat(frame.beat, { node, nonce: 'nonce-1', status: 'inactive' })
    assert.ok(holds(beatCheck(beat, frame.entityId, entity.publicKey)))
  })

  test('contain health as a small JSON object', () => {
    const frame = unwrap(parse({ ...heartbeat, health: { cpu: 0.5 } }))
    assert.deepEqual(frame.type === 'heartbeat' ? frame.health : undefined, { cpu: 0.5 })
    const overhead = JSON.stringify({ a: '' }).length
    const health = (bytes: number) => ({ ...heartbeat, health: { a: 'x'.repeat(bytes - overhead) } })
    assert.ok(parse(health(LIMITS.healthBytesMax)).ok)
    assert.equal(codeOf(parse(health(LIMITS.healthBytesMax + 1))), 'malformed')
    assert.equal(codeOf(parse({ ...heartbeat, health: { a: 'ü'.repeat(600) } })), 'malformed')
    for (const wrong of [[], 'ok', 1, null]) assert.equal(codeOf(parse({ ...heartbeat, health: wrong })), 'malformed')
  })

  test('are malformed with missing or invalid fields', () => {
    for (const change of [
      { entity_id: 'x' },
      { entity_id: undefined },
      { timestamp_ms: String(timeMs) },
      { timestamp_ms: -1 },
      { timestamp_ms: 0.5 },
      { timestamp_ms: 1e300 },
      { signature: undefined },
      { signature: 'ed25519:AAAA' },
    ]) {
      assert.equal(codeOf(parse({ ...heartbeat, ...change })), 'malformed')
    }
  })
})

test('unknown frame types are malformed, and no text causes a throw', async () => {
  for (const frame of [{}, { type: 'ack' }, { type: 'toString' }, { type: 1 }, [], 'hello', null]) {
    assert.equal(codeOf(parse(frame)), 'malformed')
  }
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
      assert.equal(typeof parseClientFrame(text).ok, 'boolean')
    }),
    cases(100),
  )
})
