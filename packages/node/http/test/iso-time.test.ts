import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isoTime } from '../src/index.ts'

test('a time is written as Date writes it', () => {
  const spread = Array.from({ length: 10_000 }, (_, at) => at * 179_999_993)
  for (const ms of [...spread, 86_399_999, 86_400_000, 1.5, -1, 3e14, 8.64e15])
    assert.equal(isoTime(ms), new Date(ms).toISOString())
})
