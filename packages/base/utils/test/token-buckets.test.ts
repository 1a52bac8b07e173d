import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { TokenBuckets } from '@rollcall/utils'

describe('token buckets', () => {
  test('a bucket holds the tokens of one minute and refills steadily', () => {
    let nowMs = 0
    const buckets = new TokenBuckets({ monotonicMs: () => nowMs }, 6, () => assert.fail('nothing is evicted'))
    for (let i = 0; i < 6; i++) assert.equal(buckets.take('a'), 0)
    assert.equal(buckets.take('a'), 10)
    assert.equal(buckets.take('b'), 0)
    nowMs += 9_000
    assert.equal(buckets.take('a'), 1)
    nowMs += 1_000
    assert.equal(buckets.take('a'), 0)
    assert.equal(buckets.take('a'), 10)
  })

  test('0 disables the limit, and the number of keys is bounded', () => {
    const clock = { monotonicMs: () => 0 }
    const open = new TokenBuckets(clock, 0, () => {})
    for (let i = 0; i < 100; i++) assert.equal(open.take('a'), 0)
    let evicted = 0
    const buckets = new TokenBuckets(clock, 1, () => evicted++)
    for (let i = 0; i < 10_001; i++) buckets.take(`key ${i}`)
    assert.equal(evicted, 1)
    assert.equal(buckets.take('key 0'), 0)
    assert.ok(buckets.take('key 9000') > 0)
  })

  test('buckets that are full again take no memory', () => {
    let nowMs = 0
    const buckets = new TokenBuckets({ monotonicMs: () => nowMs }, 1, () => assert.fail('nothing is evicted'))
    for (let i = 0; i < 10_000; i++) buckets.take(`early ${i}`)
    nowMs = 60_000
    for (let i = 0; i < 10_000; i++) buckets.take(`late ${i}`)
  })
})
