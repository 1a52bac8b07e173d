import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { WideMap } from '../src/wide-map.ts'

test('a wide map is a map', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), fc.string({ maxLength: 3 }), fc.nat())), (changes) => {
      const wide = new WideMap<string, number>()
      const map = new Map<string, number>()
      for (const [remove, key, value] of changes) {
        if (remove) {
          assert.equal(wide.delete(key), map.delete(key))
        } else {
          wide.set(key, value)
          map.set(key, value)
        }
        assert.equal(wide.size, map.size)
        for (const known of [key, ...map.keys()]) assert.equal(wide.get(known), map.get(known))
        assert.equal(wide.has(key), map.has(key))
      }
      assert.deepEqual(new Map(wide), map)
      assert.deepEqual([...wide.keys()].sort(), [...map.keys()].sort())
      assert.deepEqual([...wide.values()].sort(), [...map.values()].sort())
    }),
    cases(100),
  )
})

for (const [kind, keyOf] of Object.entries({
  handles: (number: number) => `@developer-${number}`,
  'host names': (number: number) => `agent-${number}.example.com`,
})) {
  test(`no part of a wide map holds a large share of all ${kind}`, () => {
    const wide = new WideMap<string, number>()
    for (let number = 0; number < 50_000; number++) wide.set(keyOf(number), number)
    const sizes = Array.from({ length: 256 }, (_, number) => wide.part(number).size)
    assert.ok(Math.max(...sizes) < 500, `the largest part has ${Math.max(...sizes)} keys`)
  })
}
