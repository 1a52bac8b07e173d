import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type Delta,
  decodeDelta,
  deltaLayout,
  developerIdOf,
  encode,
  encodeBeat,
  encodeDelta,
  entryDelta,
  formatSignature,
  LIMITS,
  makeTombstone,
  packEntryId,
  parseZyndFrame,
  utf8,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import {
  codeOf,
  entity,
  hex,
  id,
  native,
  nativeBeat,
  otherId,
  recordOf,
  registration,
  timeMs,
  unwrap,
  update,
} from './kit.ts'

const record = recordOf(registration({ summary: 's' }), update({ version: '2' }))
const tombstone = unwrap(
  makeTombstone({
    id,
    publicKey: entity.publicKey,
    operation: native('deregister', { entity_id: id }),
    registration: undefined,
  }),
)
const timestamp = new Date(timeMs).toISOString()
const signature = formatSignature(entity.sign(utf8(timestamp)))
const zyndBeat = unwrap(parseZyndFrame(JSON.stringify({ timestamp, signature })))

const deltas: Record<string, Delta> = {
  'a record': entryDelta(record),
  'a record with a heartbeat': entryDelta(record, zyndBeat),
  'a tombstone': entryDelta(tombstone),
  'a beat': { kind: 'beat', id, beat: nativeBeat() },
  'a goodbye': { kind: 'beat', id, beat: nativeBeat('inactive') },
  'a beat in Zynd’s form': { kind: 'beat', id, beat: zyndBeat },
  'a silence': { kind: 'silence', id, timeMs },
}

describe('an encoded entry', () => {
  for (const [name, delta] of Object.entries(deltas)) {
    test(`round-trips: ${name}`, () => {
      const bytes = encodeDelta(delta)
      const decoded = unwrap(decodeDelta(bytes))
      assert.deepEqual([decoded.kind, decoded.id, encodeDelta(decoded)], [delta.kind, delta.id, bytes])
    })

    test(`is rejected or different after any change: ${name}`, async () => {
      const bytes = encodeDelta(delta)
      await fc.assert(
        fc.property(fc.nat(), fc.nat(255), (at, byte) => {
          const altered = bytes.with(at % bytes.length, byte)
          const result = decodeDelta(altered)
          if (result.ok) assert.equal(hex(encodeDelta(result.value)), hex(altered))
        }),
        cases(100),
      )
    })
  }

  test('L3, L5: a beat has at most 170 bytes, one in Zynd’s form 125, a silence 30', () => {
    const sizeOf = (name: string): number => encodeDelta(deltas[name] ?? assert.fail()).length
    assert.ok(sizeOf('a beat') <= 170 && sizeOf('a beat in Zynd’s form') <= 125 && sizeOf('a silence') <= 30)
  })

  test('L3: developers have neither beats nor silences', () => {
    const packed = packEntryId(developerIdOf(entity.publicKey))
    assert.equal(codeOf(decodeDelta(encode([4, packed, encodeBeat(nativeBeat())]))), 'malformed')
    assert.equal(codeOf(decodeDelta(encode([6, packed, timeMs]))), 'malformed')
  })

  test('is rejected if its id differs from that of its content', () => {
    for (const name of ['a record', 'a tombstone']) {
      const delta = deltas[name]
      assert.ok(delta !== undefined)
      const layout = deltaLayout(delta)
      assert.ok(Array.isArray(layout))
      assert.equal(codeOf(decodeDelta(encode(layout.with(1, otherId)))), 'malformed')
    }
  })

  test('is rejected if its kind is unknown', () => {
    for (const kind of [0, 3, 7, 255, 256]) assert.equal(codeOf(decodeDelta(encode([kind, id]))), 'malformed')
  })

  test('fits the largest record', () => {
    const long = recordOf(
      registration({ unknown: 'x'.repeat(16_000) }),
      ...['name', 'summary', 'category', 'version'].map((field, i) =>
        update({ [field]: 'a', x: 'x'.repeat(8_000) }, i + 1),
      ),
    )
    assert.ok(long.bytes.length < LIMITS.recordBytesMax)
    const delta = entryDelta(long)
    const decoded = unwrap(decodeDelta(encodeDelta(delta)))
    assert.equal(hex(encodeDelta(decoded)), hex(encodeDelta(delta)))
  })

  test('is not decoded above the size limit', () => {
    assert.equal(codeOf(decodeDelta(new Uint8Array(400_000))), 'payload_too_large')
  })

  test('parses from random bytes without a throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => assert.equal(decodeDelta(bytes).ok, false)),
      cases(100),
    )
  })
})
