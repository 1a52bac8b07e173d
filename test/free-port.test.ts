import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePort } from './e2e/support/free-port.ts'

test('a port that nothing uses yet is not found twice', async (t) => {
  const draws = [0.25, 0.25]
  const random = Math.random
  t.mock.method(Math, 'random', () => draws.shift() ?? random())
  assert.notEqual(await freePort(), await freePort())
})
