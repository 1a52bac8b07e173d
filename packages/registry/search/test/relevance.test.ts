import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALIKE_MIN, similarityScale } from '../src/ranking/relevance.ts'

test('similarity counts from the 301st document on, in whatever order and parts the documents come', () => {
  for (const stride of [1, 7, 499, 999]) {
    const all = Int32Array.from({ length: 1_000 }, (_, at) => ((at * stride) % 1_000) >> 1)
    assert.deepEqual(similarityScale([all.slice(0, 123), all.slice(123)]), { unlike: 349, alike: ALIKE_MIN })
  }
  assert.deepEqual(similarityScale([Int32Array.of(9, 60_000, 5)]), { unlike: 5, alike: 60_000 })
  assert.deepEqual(similarityScale([]), { unlike: 0, alike: ALIKE_MIN })
})
