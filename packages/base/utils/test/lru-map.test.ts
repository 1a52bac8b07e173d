import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LruMap } from '@rollcall/utils'

test('evicts the least recently used entry', () => {
  const evicted: string[] = []
  const map = new LruMap<string, number>(2, { onEvicted: (key) => evicted.push(key) })
  map.set('a', 1)
  map.set('b', 2)
  assert.equal(map.get('a'), 1)
  map.set('c', 3)
  assert.deepEqual([[...map.rvalues()], evicted], [[1, 3], ['b']])
  assert.equal(map.peek('a'), 1)
  map.set('d', 4)
  assert.deepEqual(
    [[...map.rvalues()], evicted],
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
  assert.deepEqual([...map.rvalues()], ['aa', 'bbb'])
  map.set('c', 'cccc')
  assert.deepEqual([...map.rvalues()], ['cccc'])
  map.set('d', 'dddddd')
  assert.deepEqual([map.oldest, map.size], [{ key: 'c', value: 'cccc' }, 1])
  map.set('empty', '')
  assert.equal(map.get('empty'), '')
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
