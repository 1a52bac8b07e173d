import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { ShortLivedMap } from '@rollcall/utils'

setFlagsFromString('--expose-gc')
const gc = runInNewContext('gc')

test('entries can be replaced, and deleted while they are read', () => {
  const map = new ShortLivedMap()
  for (const key of ['a', 'b', 'c', 'a']) map.set(key, key.toUpperCase())
  const seen = []
  for (const value of map.values()) {
    seen.push(value)
    map.delete('c')
  }
  assert.deepEqual([seen, map.size, map.get('a'), map.get('c')], [['B', 'A'], 2, 'A', undefined])
})

test('deleted values do not move to the old generation', () => {
  const oldBytes = () => getHeapSpaceStatistics().find((space) => space.space_name === 'old_space').space_used_size
  const growthOf = (map) => {
    gc()
    gc()
    const before = oldBytes()
    for (let key = 0; key < 500; key++) {
      map.set(key, new Array(1_000).fill(key))
      map.delete(key - 4)
      if (key % 50 === 0) gc({ type: 'minor' })
    }
    return oldBytes() - before
  }
  const [ours, plain] = [growthOf(new ShortLivedMap()), growthOf(new Map())]
  assert.ok(ours < plain / 4, `${ours} bytes, and ${plain} with a Map`)
})
