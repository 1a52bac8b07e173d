import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  base64,
  developerIdOf,
  type EntityId,
  entityIdOf,
  entityTypeOf,
  firstHashByteOf,
  formatKey,
  formatSignature,
  fromBase64,
  fromSavedUtf8,
  fromUtf8,
  nodeIdOf,
  nodePublicKey,
  packEntryId,
  parseEntityId,
  parseKey,
  parseNodeId,
  parseSignature,
  registryIdOf,
  unpackEntryId,
  utf8,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { fromHex, hex, readVectors } from './kit.ts'

interface IdVectors {
  readonly valid: readonly Record<
    'public_key' | 'text' | 'agent' | 'service' | 'developer' | 'registry' | 'node',
    string
  >[]
  readonly invalid_entity_ids: readonly string[]
  readonly invalid_node_ids: readonly string[]
  readonly invalid_keys: readonly string[]
}

const vectors = readVectors<IdVectors>('ids.json')
const parsed = (text: string): EntityId => {
  const id = parseEntityId(text)
  assert.ok(id !== undefined)
  return id
}
const keys = fc.uint8Array({ minLength: 32, maxLength: 32 })

describe('I1: ids are derived from keys', () => {
  for (const vector of vectors.valid) {
    test(`matches the vector ${vector.public_key.slice(0, 8)}`, () => {
      const publicKey = fromHex(vector.public_key)
      assert.equal(entityIdOf('agent', publicKey), vector.agent)
      assert.equal(entityIdOf('service', publicKey), vector.service)
      assert.equal(developerIdOf(publicKey), vector.developer)
      assert.equal(registryIdOf(publicKey), vector.registry)
      assert.equal(nodeIdOf(publicKey), vector.node)
      assert.equal(formatKey(publicKey), vector.text)
    })
  }

  test('an entity id round-trips with its type', () => {
    for (const { agent, service } of vectors.valid) {
      assert.equal(parseEntityId(agent), agent)
      assert.equal(parseEntityId(service), service)
      assert.deepEqual(
        [agent, service].map(parseEntityId).map((id) => id && entityTypeOf(id)),
        ['agent', 'service'],
      )
    }
  })

  for (const text of vectors.invalid_entity_ids) {
    test(`${JSON.stringify(text)} is not an entity id`, () => assert.equal(parseEntityId(text), undefined))
  }
})

describe('I1a: node ids', () => {
  test('have 52 characters and contain the key', async () => {
    await fc.assert(
      fc.property(keys, (publicKey) => {
        const id = nodeIdOf(publicKey)
        assert.equal(id.length, 52)
        assert.equal(parseNodeId(id), id)
        assert.deepEqual(nodePublicKey(id), publicKey)
      }),
      cases(100),
    )
  })

  test('differ for keys that start with the same bytes', () => {
    const publicKey = new Uint8Array(32).fill(1)
    const first = nodeIdOf(publicKey)
    publicKey[31] = 2
    assert.notEqual(nodeIdOf(publicKey), first)
    publicKey[31] = 1
    assert.equal(nodeIdOf(publicKey), first)
  })

  for (const text of vectors.invalid_node_ids) {
    test(`${JSON.stringify(text)} is not a node id`, () => assert.equal(parseNodeId(text), undefined))
  }

  test('are unique per key', async () => {
    const alphabet = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
    const tails = fc.array(fc.constantFrom(...alphabet), { minLength: 44, maxLength: 44 })
    await fc.assert(
      fc.property(tails, (tail) => {
        const id = parseNodeId(`12D3KooW${tail.join('')}`)
        if (id !== undefined) assert.equal(nodeIdOf(nodePublicKey(id)), id)
      }),
      cases(100),
    )
  })

  test('throw for a key of the wrong length', () => {
    for (const length of [0, 31, 33]) assert.throws(() => nodeIdOf(new Uint8Array(length)), /32 bytes/)
  })
})

describe('I2: keys and signatures as text', () => {
  for (const text of vectors.invalid_keys) {
    test(`${JSON.stringify(text)} is not a key`, () => assert.equal(parseKey(text), undefined))
  }

  test('formatted keys and signatures parse only with their own length', async () => {
    await fc.assert(
      fc.property(keys, fc.uint8Array({ minLength: 64, maxLength: 64 }), (key, signature) => {
        assert.equal(hex(parseKey(formatKey(key)) ?? new Uint8Array()), hex(key))
        assert.equal(hex(parseSignature(formatSignature(signature)) ?? new Uint8Array()), hex(signature))
        assert.equal(parseKey(formatSignature(signature)), undefined)
        assert.equal(parseSignature(formatKey(key)), undefined)
      }),
      cases(100),
    )
  })

  test('each key has exactly one text form', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary-ascii', maxLength: 60 }), (tail) => {
        const key = parseKey(`ed25519:${tail}`)
        if (key !== undefined) assert.equal(formatKey(key), `ed25519:${tail}`)
      }),
      cases(100),
    )
  })
})

describe('packed entity ids', () => {
  test('have 16 bytes, or 17 for a service, and unpack to the same id', () => {
    for (const { agent, service } of vectors.valid) {
      const [packedAgent, packedService] = [agent, service].map((text) => packEntryId(parsed(text)))
      assert.ok(packedAgent !== undefined && packedService !== undefined)
      assert.deepEqual([packedAgent.length, packedService.length], [16, 17])
      assert.deepEqual([packedAgent, packedService].map(unpackEntryId), [agent, service])
    }
  })

  test('are unique per id', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 18 }), (bytes) => {
        const id = unpackEntryId(bytes)
        if (id !== undefined) assert.deepEqual(packEntryId(id), bytes)
        else assert.ok(bytes.length < 16 || bytes.length > 16)
      }),
      cases(100),
    )
    assert.equal(unpackEntryId(new Uint8Array(17).fill(4)), undefined)
  })
})

test('base64 of any length is that of other programs, and can be decoded', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      assert.equal(base64(bytes), Buffer.from(bytes).toString('base64'))
      assert.deepEqual(fromBase64(base64(bytes)), bytes)
    }),
    cases(100),
  )
})

test('base64 is decoded only if encoding its bytes gives the same text', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...'AAQgw/+9==-é '), maxLength: 8 }), (text) => {
      const bytes = Buffer.from(text, 'base64')
      assert.deepEqual(fromBase64(text), bytes.toString('base64') === text ? new Uint8Array(bytes) : undefined)
    }),
    cases(5_000),
  )
})

test('base64 and UTF-8 are decoded strictly', () => {
  for (const text of ['A', 'AA', 'AAA', 'AA=', 'AB==', 'AAAA\n', ' AAAA', 'AA-_', '=AAA']) {
    assert.equal(fromBase64(text), undefined)
  }
  assert.equal(fromUtf8(Uint8Array.of(0xc0, 0x80)), undefined)
  assert.equal(fromUtf8(Uint8Array.of(0xed, 0xa0, 0x80)), undefined)
  assert.equal(fromUtf8(utf8('\ufeffGrüße 🤖')), '\ufeffGrüße 🤖')
  assert.equal(fromSavedUtf8(utf8('\ufeffGrüße 🤖')), 'Grüße 🤖')
})

test('the first byte of the hash is read from each kind of id', () => {
  for (let number = 0; number < 256; number++) {
    const key = new Uint8Array(32).fill(number)
    for (const id of [entityIdOf('agent', key), entityIdOf('service', key), developerIdOf(key)]) {
      assert.equal(firstHashByteOf(id), packEntryId(id)[0])
    }
  }
})
