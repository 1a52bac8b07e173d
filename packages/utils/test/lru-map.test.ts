import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cases } from '@rollcall/testkit'
import { LruMap } from '@rollcall/utils'
import fc from 'fast-check'

test('evicts the least recently used entry', () => {
  const evicted: string[] = []
  const map = new LruMap<string, number>(2, { onEvicted: (key) => evicted.push(key) })
  map.set('a', 1)
  map.set('b', 2)
  assert.equal(map.get('a'), 1)
  map.set('c', 3)
  assert.deepEqual([[...map.values()], evicted], [[1, 3], ['b']])
  assert.equal(map.peek('a'), 1)
  map.set('d', 4)
  assert.deepEqual(
    [[...map.values()], evicted],
    [
      [3, 4],
      ['b', 'a'],
    ],
  )
})

test('limits the sum of sizes, and keeps no entry that exceeds it alone', () => {
  const map = new LruMap<string, string>(5, { sizeOf: (text) => text.length })
  map.set('a', 'aa')
  map.set('b', 'bb')
  map.set('b', 'bbb')
  assert.deepEqual([...map.values()], ['aa', 'bbb'])
  map.set('c', 'cccc')
  assert.deepEqual([...map.values()], ['cccc'])
  map.set('d', 'dddddd')
  assert.equal(map.size, 0)
  map.delete('d')
  map.set('e', 'eeeee')
  assert.equal(map.size, 1)
})

test('computes a value once', () => {
  const map = new LruMap<string, number>(1)
  let computed = 0
  for (let i = 0; i < 3; i++)
    assert.equal(
      map.getOrCompute('a', () => ++computed),
      1,
    )
})

test('any sequence of calls keeps the entries that were used last', () => {
  const call = fc.tuple(fc.constantFrom('get', 'set', 'delete'), fc.nat(9))
  fc.assert(
    fc.property(fc.array(call, { maxLength: 60 }), fc.integer({ min: 1, max: 6 }), (calls, max) => {
      const map = new LruMap<number, number>(max)
      // The latest use last.
      let kept: number[] = []
      for (const [kind, key] of calls) {
        if (kind === 'get') assert.equal(map.get(key), kept.includes(key) ? key : undefined)
        if (kind === 'set') map.set(key, key)
        if (kind === 'delete') map.delete(key)
        const isUsed = kind === 'set' || (kind === 'get' && kept.includes(key))
        kept = kept.filter((other) => other !== key)
        if (isUsed) kept.push(key)
        kept = kept.slice(-max)
        assert.deepEqual([...map.values()], kept)
        assert.equal(map.size, kept.length)
      }
    }),
    cases(100),
  )
})
