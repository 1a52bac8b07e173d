import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TextKeyRow } from '@rollcall/core'
import { utf8 } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { leftJoin } from '../src/engine/left-join.ts'

async function* pagesOf(keys: readonly string[], length: number): AsyncGenerator<readonly TextKeyRow[]> {
  for (let at = 0; at < keys.length; at += length) yield keys.slice(at, at + length).map((key) => [key, utf8(key)])
}

test('S5: a join finds the value of each key, wherever the pages of both tables end', async () => {
  const keys = fc.subarray([...'abcdefghijkl'])
  const length = fc.integer({ min: 1, max: 5 })
  await fc.assert(
    fc.property(keys, keys, length, length, async (left, right, leftLength, rightLength) => {
      const joined: unknown[] = []
      await leftJoin(pagesOf(left, leftLength), pagesOf(right, rightLength), ([key], value) =>
        joined.push([key, value]),
      )
      assert.deepEqual(
        joined,
        left.map((key) => [key, right.includes(key) ? utf8(key) : undefined]),
      )
    }),
  )
})

test('S5: a join that fails closes both tables', async () => {
  const [left, right] = [pagesOf(['a', 'b'], 1), pagesOf(['a', 'b'], 1)]
  await assert.rejects(
    leftJoin(left, right, () => assert.fail('unreadable')),
    /unreadable/,
  )
  assert.deepEqual([(await left.next()).done, (await right.next()).done], [true, true])
})
