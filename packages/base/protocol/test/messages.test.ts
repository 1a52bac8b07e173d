import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type Delta,
  decodeStatus,
  decodeTransitions,
  type Envelope,
  encode,
  encodeDelta,
  encodeStatus,
  encodeTransitions,
  entryDelta,
  envelopeCheck,
  LIMITS,
  type NodeStatus,
  nodeIdOf,
  openEnvelope,
  packEntryId,
  sealEnvelope,
  signAuditHead,
  type Transitions,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import {
  codeOf,
  holds,
  id,
  nativeBeat,
  node,
  nodeSigner,
  other,
  otherNode,
  recordOf,
  registration,
  timeMs,
  unwrap,
} from './kit.ts'

const record = entryDelta(recordOf(registration()))
const thirdNode = nodeIdOf(other.publicKey)
const silence: Delta = { kind: 'silence', id, timeMs }
const message: Transitions = { run: timeMs, number: 3, sentAtMs: timeMs, deltas: [record, silence] }
const status: NodeStatus = {
  clockMs: timeMs,
  run: timeMs,
  sequence: 9,
  number: 3,
  name: 'node-a',
  url: 'https://a.example',
  mode: 'full',
  version: '0.1.0',
  ready: true,
  digest: new Uint8Array(16).fill(1),
  counts: { active: 4, inactive: 3, tombstones: 2 },
  addresses: [`/ip4/127.0.0.1/tcp/9001/ws/p2p/${node}`],
  audit: signAuditHead({ number: 7, hash: new Uint8Array(32) }, nodeSigner),
  full: false,
  decisions: new Uint8Array(16),
}

describe('G2: signed envelopes', () => {
  const payload = encodeTransitions(message, node)
  const sealed = sealEnvelope('transitions', payload, nodeSigner)
  const opened = unwrap(openEnvelope(sealed))

  test('round-trip, and their signature is valid', () => {
    assert.deepEqual([opened.origin, opened.type, opened.payload], [node, 'transitions', payload])
    assert.ok(holds(envelopeCheck(opened)))
  })

  test('decode exactly the verified bytes', () => {
    assert.deepEqual(unwrap(decodeTransitions(opened.payload, node)), { ...message, skipped: 0 })
  })

  test('remain valid after any number of hops', () => {
    const passedOn = encode([opened.origin, opened.type, opened.payload, opened.signature, opened.certificate])
    assert.deepEqual(passedOn, sealed)
  })

  test('are valid only for their origin, type and payload', () => {
    const altered = (change: Partial<Envelope>): boolean => holds(envelopeCheck({ ...opened, ...change }))
    assert.ok(!altered({ origin: otherNode }))
    assert.ok(!altered({ type: 'status' }))
    assert.ok(!altered({ payload: payload.with(5, (payload[5] ?? 0) ^ 1) }))
    assert.ok(!altered({ signature: new Uint8Array(64) }))
  })

  test('G3: are malformed if they cannot be decoded, and not decoded above the size limit', async () => {
    const { origin, type, signature, certificate } = opened
    for (const layout of [
      [id, type, payload, signature, certificate],
      [origin, 'gossip', payload, signature, certificate],
      [origin, type, payload, signature.slice(1), certificate],
      [origin, type, payload, signature, certificate.slice(1)],
      [origin, type, payload, signature],
      [origin, type, payload, signature, certificate, null],
    ]) {
      assert.equal(codeOf(openEnvelope(encode(layout))), 'malformed')
    }
    assert.equal(codeOf(openEnvelope(new Uint8Array(LIMITS.gossipBytesMax + 1))), 'payload_too_large')
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => assert.equal(openEnvelope(bytes).ok, false)),
      cases(100),
    )
  })
})

describe('G1a: transitions messages', () => {
  test('G4: are numbered within a run', () => {
    const read = unwrap(decodeTransitions(encodeTransitions(message, node), node))
    assert.deepEqual([read.run, read.number], [timeMs, 3])
  })

  test('contain entries up to the limit', () => {
    const many = (length: number): Uint8Array =>
      encodeTransitions({ ...message, deltas: Array(length).fill(silence) }, node)
    assert.equal(unwrap(decodeTransitions(many(LIMITS.gossipEntriesMax), node)).deltas.length, LIMITS.gossipEntriesMax)
    assert.equal(codeOf(decodeTransitions(many(LIMITS.gossipEntriesMax + 1), node)), 'malformed')
  })

  test('G1b: omit the node of beats that are bound to the sender, and only of those', () => {
    const deltas = [node, otherNode].map((one): Delta => ({ kind: 'beat', id, beat: { ...nativeBeat(), node: one } }))
    const bytes = encodeTransitions({ ...message, deltas }, node)
    const encoded = (some: readonly Delta[]): Uint8Array[] => some.map((delta) => encodeDelta(delta))
    assert.deepEqual(encoded(unwrap(decodeTransitions(bytes, node)).deltas), encoded(deltas))
    assert.equal(bytes.length, encodeTransitions({ ...message, deltas }, thirdNode).length - 33)
    assert.equal(codeOf(decodeTransitions(bytes, otherNode)), 'malformed')
  })

  test('are rejected if one entry is malformed', () => {
    const bytes = encode([
      timeMs,
      1,
      timeMs,
      [
        [6, packEntryId(id), timeMs],
        [1, id],
      ],
    ])
    assert.equal(codeOf(decodeTransitions(bytes, node)), 'malformed')
  })

  test('parse from any bytes without a throw', async () => {
    const bytes = encodeTransitions({ ...message, deltas: [record] }, node)
    await fc.assert(
      fc.property(fc.nat(), fc.nat(255), (at, byte) => {
        assert.equal(typeof decodeTransitions(bytes.with(at % bytes.length, byte), node).ok, 'boolean')
      }),
      cases(100),
    )
  })
})

describe('S3: status messages', () => {
  const read = (change: Partial<NodeStatus>) => decodeStatus(encodeStatus({ ...status, ...change }))

  test('round-trip', () => {
    assert.deepEqual(unwrap(read({})), status)
    const edge: Partial<NodeStatus> = { mode: 'edge', ready: false, url: '', addresses: [] }
    assert.deepEqual(unwrap(read(edge)), { ...status, ...edge })
  })

  test('are rejected above their limits', () => {
    for (const change of [
      { name: 'n'.repeat(LIMITS.nodeNameCharsMax + 1) },
      { url: 'u'.repeat(LIMITS.urlCharsMax + 1) },
      { version: 'v'.repeat(LIMITS.versionCharsMax + 1) },
      { digest: new Uint8Array(15) },
      { addresses: Array(33).fill('/ip4/127.0.0.1') },
      { addresses: ['a'.repeat(LIMITS.urlCharsMax + 1)] },
    ]) {
      assert.equal(codeOf(read(change)), 'malformed')
    }
    assert.equal(codeOf(decodeStatus(new Uint8Array(LIMITS.statusBytesMax + 1))), 'payload_too_large')
  })

  test('parse from any bytes without a throw', async () => {
    const bytes = encodeStatus(status)
    await fc.assert(
      fc.property(fc.nat(), fc.nat(255), (at, byte) => {
        const altered = bytes.with(at % bytes.length, byte)
        const result = decodeStatus(altered)
        if (result.ok) assert.deepEqual(encodeStatus(result.value), altered)
      }),
      cases(200),
    )
  })
})
