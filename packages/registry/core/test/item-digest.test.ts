import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, test } from 'node:test'
import { ItemSet, itemOf, type OrderedItem } from '@rollcall/core'
import { encode } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './support/cases.ts'
import { recordOf, tombstoneOf } from './support/entries.ts'
import { ownerOf } from './support/keys.ts'
import { referenceDigest } from './support/reference-digest.ts'

const owner = ownerOf('item')

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const sha256 = (bytes: Uint8Array): Uint8Array => Uint8Array.from(createHash('sha256').update(bytes).digest())

const registeredAtMs = 5
const record = recordOf(owner, { registeredAtMs })
const updated = recordOf(owner, { registeredAtMs, updates: [{ atMs: 9, fields: { summary: 's' } }] })
const tombstone = tombstoneOf(owner, 8)

describe('the item of an entry', () => {
  test('S1a: hashes domain, id and bytes of the record or tombstone', () => {
    const hashOf = (bytes: Uint8Array): string => hex(sha256(encode(['rollcall/item/1', owner.id, bytes])))
    assert.equal(hex(itemOf(updated).hash), hashOf(updated.bytes))
    assert.equal(hex(itemOf(tombstone).hash), hashOf(tombstone.bytes))
  })

  test('S1a: has the time of the latest operation and the id as key', () => {
    assert.equal(itemOf(record).timeMs, 5)
    assert.equal(itemOf(updated).timeMs, 9)
    assert.equal(itemOf(tombstone).timeMs, 8)
  })
})

describe('the digest of a set of items', () => {
  const hash = fc.uint8Array({ minLength: 32, maxLength: 32 })
  /** Limbs of all ones cause the longest carries. */
  const awkward = fc.constantFrom(0, 1, 127, 128, 254, 255).map((byte) => new Uint8Array(32).fill(byte))
  const hashes = fc.array(fc.oneof(hash, awkward), { maxLength: 12 })

  const keyed = (all: readonly Uint8Array[], fromMs = 0): OrderedItem[] =>
    all.map((one, i) => ({ id: owner.id, timeMs: fromMs + i, hash: one }))
  const setOf = (items: readonly OrderedItem[]): ItemSet<OrderedItem> => {
    const set = new ItemSet<OrderedItem>()
    for (const item of items) set.insert(item)
    return set
  }

  test('S1e: contains the sum modulo 2^256 and the count, both little-endian', async () => {
    await fc.assert(
      fc.property(hashes, (all) => assert.equal(hex(setOf(keyed(all)).fingerprint()), referenceDigest(all))),
      cases(200),
    )
  })

  test('S1a: does not depend on the order of insertions and removals', async () => {
    const orders = hashes.chain((all) =>
      fc.record({ shuffled: fc.shuffledSubarray(keyed(all), { minLength: all.length }), detour: hashes }),
    )
    await fc.assert(
      fc.property(orders, ({ shuffled, detour }) => {
        const aside = keyed(detour, 1_000)
        const set = setOf([...aside.slice(0, 3), ...shuffled, ...aside.slice(3)])
        for (const item of [...aside].reverse()) assert.equal(set.remove(item), true)
        assert.equal(set.count, shuffled.length)
        assert.equal(hex(set.fingerprint()), referenceDigest(shuffled.map((item) => item.hash)))
      }),
      cases(200),
    )
  })

  test('S1a: changes with the count even if an item has the hash zero', () => {
    const zero = new Uint8Array(32)
    const digests = [[], [zero], [zero, zero]].map((all) => hex(setOf(keyed(all)).fingerprint()))
    assert.equal(new Set(digests).size, 3)
  })
})
