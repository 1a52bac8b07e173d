import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BloomFilter } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'

function* numbered(prefix: string, count: number): Generator<string> {
  for (let i = 0; i < count; i += 1) yield `${prefix}${i.toString(36)}`
}

const filterOf = (terms: readonly string[], rate = 0.01): BloomFilter => {
  const filter = new BloomFilter(terms.length, rate)
  for (const term of terms) filter.add(term)
  return filter
}

const falsePositives = (filter: BloomFilter, count: number): number => {
  let positives = 0
  for (const term of numbered('absent-', count)) if (filter.mayContain(term)) positives += 1
  return positives / count
}

const assertNoneMissing = (filter: BloomFilter, terms: Iterable<string>): void => {
  let missing = 0
  for (const term of terms) if (!filter.mayContain(term)) missing += 1
  assert.equal(missing, 0)
}

test('F2: a full filter has no false negatives, and at most 1.2 % false positives', () => {
  const filter = filterOf([...numbered('term-', 200_000)])
  assert.ok(filter.capacity >= 250_000, 'a quarter more fits')
  let added = 0
  for (const term of numbered('later-', 100_000)) {
    if (filter.size === filter.capacity) break
    filter.add(term)
    added += 1
  }
  assertNoneMissing(filter, numbered('term-', 200_000))
  assertNoneMissing(filter, numbered('later-', added))
  assert.ok(falsePositives(filter, 100_000) <= 0.012)
  assert.ok(Math.abs(filter.fillRatio - 0.5) < 0.03)
})

test('F2: hashes above 2^31, where signed arithmetic would go wrong, lose no term', () => {
  const terms = [...numbered('', 20_000), '', 'é', '天気', '\ud800', 'x'.repeat(5000), 'zns:00ff']
  for (const rate of [0.5, 0.01, 0.000001]) assertNoneMissing(filterOf(terms, rate), terms)
})

test('F2: any term is found', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: 'binary' })), (terms) => assertNoneMissing(filterOf(terms), terms)),
    cases(100),
  )
})

test('F2: repeated terms count once', () => {
  const filter = filterOf(['weather', 'weather'])
  assert.deepEqual([filter.size, filter.mayContain('weather'), filter.mayContain('finance')], [1, true, false])
})

test('F2: an invalid false positive rate is a programmer’s error', () => {
  for (const rate of [0, 1, -1, Number.NaN]) assert.throws(() => filterOf([], rate), RangeError)
})
