import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type Beat,
  beatCheck,
  decodeWith,
  encode,
  encodeBeat,
  equalBeats,
  formatKey,
  nativeBeatBytes,
  parseBeatTime,
  parseDocumentedFrame,
  parseZyndFrame,
  type Result,
  readBeat,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { codeOf, entity, holds, id, nativeBeat, node, other, otherId, otherNode, timeMs, unwrap } from './kit.ts'

const sign = (text: string): string => formatKey(entity.sign(new TextEncoder().encode(text)))
const read = (beat: Beat): Result<Beat> => decodeWith('beat', encode(encodeBeat(beat)), 1_000, readBeat)

describe('L10: native beats', () => {
  const beat = nativeBeat()
  const held = (change: Partial<Beat>, about = id, key = entity.publicKey): boolean =>
    holds(beatCheck({ ...beat, ...change }, about, key))

  test('are bound to entity, node, nonce, time and status', () => {
    assert.ok(held({}))
    assert.ok(!held({}, otherId))
    assert.ok(!held({ node: otherNode }))
    assert.ok(!held({ text: 'nonce-2' }))
    assert.ok(!held({ timeMs: timeMs + 1 }))
    assert.ok(!held({ status: 'inactive' }))
    assert.ok(!held({}, id, other.publicKey))
  })

  test('have status inactive if they are a goodbye', () => {
    const goodbye = nativeBeat('inactive')
    assert.ok(holds(beatCheck(goodbye, id, entity.publicKey)))
    assert.ok(!holds(beatCheck({ ...goodbye, status: 'active' }, id, entity.publicKey)))
  })

  test('have unambiguous boundaries between the signed fields', () => {
    const bytes = nativeBeatBytes({ entityId: id, node, nonce: 'a', timeMs: 12, status: 'active' })
    const shifted = nativeBeatBytes({ entityId: id, node, nonce: 'a1', timeMs: 2, status: 'active' })
    assert.notDeepEqual(bytes, shifted)
  })

  test('throw without a node id', () => {
    assert.throws(() => beatCheck({ ...beat, node: undefined }, id, entity.publicKey), /without a node id/)
  })
})

describe("L10: Zynd's two forms are accepted", () => {
  test('zynd-S5: {timestamp, signature} signs the timestamp as sent', () => {
    const text = '2026-11-22T00:00:00Z'
    const beat = unwrap(parseZyndFrame(JSON.stringify({ timestamp: text, signature: sign(text) })))
    assert.deepEqual(
      [beat.form, beat.timeMs, beat.text, beat.status, beat.node],
      ['zynd', timeMs, text, 'active', undefined],
    )
    assert.ok(holds(beatCheck(beat, id, entity.publicKey)))
    assert.ok(!holds(beatCheck(beat, id, other.publicKey)))
    const { signature } = beat
    assert.ok(!holds(beatCheck({ ...beat, signature, text: '2026-11-22T00:00:00+00:00' }, id, entity.publicKey)))
  })

  test("zynd-S5': {agent_id, timestamp, signature} signs id and timestamp, in seconds or RFC 3339, with or without type", () => {
    for (const timestamp of [timeMs / 1000, String(timeMs / 1000), '2026-11-22T00:00:00Z']) {
      for (const type of [undefined, 'heartbeat']) {
        const frame = JSON.stringify({ type, agent_id: id, timestamp, signature: sign(`${id}${timestamp}`) })
        const { entityId, beat } = unwrap(parseDocumentedFrame(frame))
        assert.equal(entityId, id)
        assert.deepEqual([beat.form, beat.timeMs], ['documented', timeMs])
        assert.ok(holds(beatCheck(beat, id, entity.publicKey)))
        assert.ok(!holds(beatCheck(beat, otherId, entity.publicKey)))
      }
    }
  })

  test('the id can be in entity_id', () => {
    const frame = { entity_id: id, timestamp: 1, signature: sign(`${id}1`) }
    assert.equal(unwrap(parseDocumentedFrame(JSON.stringify(frame))).entityId, id)
  })

  const signature = sign('x')
  const timestamp = '2026-11-22T00:00:00Z'
  const broken: Record<string, unknown> = {
    'no object': [],
    'no timestamp': { signature },
    'an invalid timestamp': { timestamp: 'now', signature },
    'a timestamp that is long': { timestamp: `2026-11-22T00:00:00.${'0'.repeat(40)}Z`, signature },
    'a timestamp that is a list': { timestamp: [timestamp], signature },
    'no signature': { timestamp },
    'a short signature': { timestamp, signature: 'ed25519:AAAA' },
    'a signature without prefix': { timestamp, signature: signature.slice('ed25519:'.length) },
  }
  for (const [name, frame] of Object.entries(broken)) {
    test(`a frame with ${name} is malformed`, () => {
      assert.equal(codeOf(parseZyndFrame(JSON.stringify(frame))), 'malformed')
      assert.equal(codeOf(parseDocumentedFrame(JSON.stringify({ ...(frame as object), agent_id: id }))), 'malformed')
    })
  }

  test('a documented frame with an unknown type or without an entity id is malformed', () => {
    const good = { agent_id: id, timestamp, signature }
    for (const frame of [
      { ...good, type: 'hello' },
      { ...good, agent_id: 'x' },
      { ...good, agent_id: undefined },
      null,
    ]) {
      assert.equal(codeOf(parseDocumentedFrame(JSON.stringify(frame))), 'malformed')
    }
  })

  test('numeric timestamps are accepted only in the documented form and only as whole seconds', () => {
    assert.equal(codeOf(parseZyndFrame(JSON.stringify({ timestamp: 1, signature }))), 'malformed')
    for (const wrong of [0.5, -1, 1e12, 1e300]) {
      assert.equal(
        codeOf(parseDocumentedFrame(JSON.stringify({ agent_id: id, timestamp: wrong, signature }))),
        'malformed',
      )
    }
  })

  test('any text parses to a beat or a failure', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
        assert.equal(typeof parseZyndFrame(text).ok, 'boolean')
        assert.equal(typeof parseDocumentedFrame(text).ok, 'boolean')
      }),
      cases(100),
    )
  })
})

describe('beat timestamps', () => {
  const read: Record<string, number> = {
    '2026-11-22T00:00:00Z': timeMs,
    '2026-11-22t00:00:00z': timeMs,
    '2026-11-22 00:00:00Z': timeMs,
    '2026-11-22T01:30:00+01:30': timeMs,
    '2026-11-21T20:00:00-04:00': timeMs,
    '2026-11-22T00:00:00-00:00': timeMs,
    '2026-11-22T00:00:00.5Z': timeMs + 500,
    '2026-11-22T00:00:00.123456789Z': timeMs + 123,
    '1970-01-01T00:00:00Z': 0,
    '1795305600': timeMs,
    '0': 0,
  }
  for (const [text, ms] of Object.entries(read))
    test(`${text} is ${ms} ms`, () => assert.equal(parseBeatTime(text), ms))

  const rejected = [
    '',
    'now',
    '2026-11-22',
    '2026-11-22T00:00Z',
    '2026-11-22T00:00:00',
    '2026-11-22T00:00:00+0100',
    '2026-13-01T00:00:00Z',
    '2026-11-22T24:00:01Z',
    '2026-11-22T00:60:00Z',
    '2026-11-22T00:00:60Z',
    '2026-11-22T00:00:00+99:99',
    '2026-11-22T00:00:00.Z',
    '1969-12-31T23:59:59Z',
    '+1795305600',
    '-1',
    '1e9',
    '0x10',
    '1795305600.5',
    '179530560000',
    ' 1795305600',
    '1795305600\n',
    '٢٠٢٦-11-22T00:00:00Z',
  ]
  for (const text of rejected) {
    test(`${JSON.stringify(text)} is rejected`, () => assert.equal(parseBeatTime(text), undefined))
  }
})

test('I3: beats are equal only if all fields are equal', () => {
  const beat = nativeBeat()
  assert.ok(equalBeats(beat, unwrap(read(beat))))
  const changes: Partial<Beat>[] = [
    { form: 'documented' },
    { timeMs: timeMs + 1 },
    { text: 'nonce-2' },
    { status: 'inactive' },
    { node: otherNode },
    { signature: beat.signature.with(63, (beat.signature[63] ?? 0) ^ 1) },
  ]
  for (const change of changes) assert.ok(!equalBeats(beat, { ...beat, ...change }), Object.keys(change).join())
})

describe('encoded beats', () => {
  const zynd: Beat = {
    form: 'zynd',
    timeMs,
    text: '2026-11-22T00:00:00Z',
    status: 'active',
    node: undefined,
    signature: new Uint8Array(64),
  }

  test('round-trip in all three forms', () => {
    for (const beat of [nativeBeat(), nativeBeat('inactive'), zynd, { ...zynd, form: 'documented' as const }]) {
      assert.ok(equalBeats(unwrap(read(beat)), beat))
    }
  })

  test('are rejected above the size limits and with an invalid timestamp', () => {
    const broken: Beat[] = [
      { ...zynd, text: 'now' },
      { ...nativeBeat(), text: 'n'.repeat(65) },
      { ...nativeBeat(), signature: new Uint8Array(63) },
    ]
    for (const beat of broken) assert.equal(codeOf(read(beat)), 'malformed')
  })
})
