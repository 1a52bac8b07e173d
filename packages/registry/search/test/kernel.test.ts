import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { type Kernel, newKernel } from '../src/kernel.ts'
import { VectorColumn } from '../src/meaning/vector-column.ts'

const SLOTS = 65_536
const DIMENSIONS = 128

const vector = fc.int8Array({ min: -127, max: 127, minLength: DIMENSIONS, maxLength: DIMENSIONS })

const dot = (a: Int8Array, b: Int8Array): number => a.reduce((sum, value, i) => sum + value * (b[i] ?? 0), 0)
const differing = (a: Int8Array, b: Int8Array): number =>
  a.reduce((count, value, i) => count + (value > 0 === (b[i] ?? 0) > 0 ? 0 : 1), 0)

/** A kernel with a document in each slot that has a vector. */
const kernelWith = (vectors: readonly Int8Array[]): { readonly kernel: Kernel; readonly column: VectorColumn } => {
  const kernel = newKernel(SLOTS, DIMENSIONS)
  const column = new VectorColumn(kernel)
  vectors.forEach((one, slot) => {
    column.set(slot, one)
    kernel.flags[slot] = 1
  })
  return { kernel, column }
}

test('finds the vectors within a distance, and their similarities', async () => {
  const vectors = fc.array(vector, { minLength: 1, maxLength: 40 })
  await fc.assert(
    fc.property(vectors, vector, fc.integer({ min: 40, max: DIMENSIONS }), (own, asked, distance) => {
      const { kernel, column } = kernelWith(own)
      const near = [...own.keys()].filter((slot) => differing(own[slot] as Int8Array, asked) <= distance)
      kernel.run.filter(own.length, 1, 1)
      column.measure(asked, own.length)
      assert.equal(kernel.run.countWithin(own.length, distance), near.length)
      assert.equal(kernel.run.compareWithin(own.length, distance), near.length)
      assert.deepEqual([...kernel.found.subarray(0, near.length)], near)
      assert.deepEqual(
        [...kernel.similarities.subarray(0, near.length)],
        near.map((slot) => dot(own[slot] as Int8Array, asked)),
      )
    }),
    cases(50),
  )
})

test('counts the differing signs in every slot, for any number of positive dimensions in the query', () => {
  const withPositives = (count: number, first: number): Int8Array =>
    Int8Array.from({ length: DIMENSIONS }, (_, i) => ((i * 37 + first) % DIMENSIONS < count ? 1 : -1))
  // More than two groups of 128 slots. Each vector replaces one that has all signs set.
  const own = Array.from({ length: 300 }, (_, slot) => withPositives(slot % (DIMENSIONS + 1), slot))
  const { kernel, column } = kernelWith(own.map(() => withPositives(DIMENSIONS, 0)))
  column.set(0, Int8Array.from(own.flatMap((one) => [...one])))
  kernel.run.filter(own.length, 1, 1)
  for (let positives = 0; positives <= DIMENSIONS; positives++) {
    const asked = withPositives(positives, 0)
    const distances = own.map((one) => differing(one, asked))
    column.measure(asked, own.length)
    for (let distance = 0; distance <= DIMENSIONS; distance++) {
      const count = kernel.run.compareWithin(own.length, distance)
      const near = [...own.keys()].filter((slot) => (distances[slot] ?? 0) <= distance)
      assert.deepEqual([...kernel.found.subarray(0, count)], near)
    }
  }
})

test('the signs of one slot change no other slot of a full shard', () => {
  const { kernel, column } = kernelWith([])
  const positive = new Int8Array(DIMENSIONS).fill(1)
  const slots = [0, 127, SLOTS / 2 + 5, SLOTS - 1]
  for (const slot of slots) column.set(slot, positive)
  kernel.flags.fill(1)
  kernel.run.filter(SLOTS, 1, 1)
  column.measure(
    positive.map((_, i) => (i < 40 ? -1 : 1)),
    SLOTS,
  )
  assert.equal(kernel.run.countWithin(SLOTS, 39), 0)
  assert.deepEqual([...kernel.found.subarray(0, kernel.run.compareWithin(SLOTS, 87))], slots)
  assert.equal(kernel.run.countWithin(SLOTS, 88), SLOTS)
})

test('sums the words of each slot, and finds the best sums that pass the filter', () => {
  const { kernel } = kernelWith([])
  const sums = [7, 0, 12, 3, 90, 12]
  sums.forEach((_, slot) => {
    kernel.flags[slot] = slot === 4 ? 1 : 3
    kernel.standings[slot] = 2
  })
  kernel.run.filter(sums.length, 3, 3)
  // The impact stands above the five bits of the fields.
  sums.forEach((impact, slot) => {
    kernel.postings[slot] = (slot << 16) | (impact << 5) | 31
  })
  kernel.run.addWord(sums.length, 10, 31)
  assert.deepEqual([...kernel.sums.subarray(0, 7)], [70, 0, 120, 30, 900, 120, 0])
  assert.equal(kernel.run.greatestSum(sums.length), 120)
  const count = kernel.run.findMatches(0, sums.length, -1, 140, 70)
  assert.deepEqual([...kernel.found.subarray(0, count)], [0, 2, 5])
  assert.equal(kernel.run.matched.value, 4)
  kernel.run.clearSums(sums.length)
  assert.equal(kernel.run.findMatches(0, sums.length, -1, 0, 0), 0)
})

test('finds the matches beyond a distance whose sum and standing are large enough', async () => {
  const standingMax = 16
  const slot = fc.record({
    sum: fc.oneof(fc.constant(0), fc.nat(1_000)),
    standing: fc.integer({ min: 1, max: standingMax }),
    distance: fc.nat(DIMENSIONS),
    passes: fc.boolean(),
  })
  const { kernel, column } = kernelWith([])
  const differingIn = (distance: number): Int8Array =>
    Int8Array.from({ length: DIMENSIONS }, (_, i) => (i < distance ? -1 : 1))
  await fc.assert(
    fc.property(
      fc.array(slot, { minLength: 1, maxLength: 60 }),
      fc.integer({ min: -1, max: DIMENSIONS }),
      fc.nat(16_000),
      (slots, distance, least) => {
        kernel.flags.fill(0, 0, 64)
        for (const [i, one] of slots.entries()) {
          kernel.sums[i] = one.sum
          kernel.standings[i] = one.standing
          kernel.flags[i] = one.passes ? 1 : 0
          column.set(i, differingIn(one.distance))
        }
        kernel.run.filter(slots.length, 1, 1)
        column.measure(differingIn(0), slots.length)
        const matches = [...slots.keys()].filter((i) => {
          const one = slots[i]
          return one?.passes && one.sum > 0 && one.distance > distance
        })
        const ranked = matches.filter((i) => (slots[i]?.sum ?? 0) * (slots[i]?.standing ?? 0) >= least)
        const count = kernel.run.findMatches(0, slots.length, distance, least, least / standingMax)
        assert.equal(kernel.run.matched.value, matches.length)
        assert.deepEqual([...kernel.found.subarray(0, count)], ranked)
        const passing = slots.map(({ passes, sum }) => (passes ? sum : 0))
        assert.equal(kernel.run.greatestSum(slots.length), Math.max(...passing))
        kernel.run.clearSums(slots.length)
      },
    ),
    cases(100),
  )
})

test('adds a word in some of the fields, whether its slots follow each other or not', async () => {
  const posting = fc.record({
    slot: fc.nat(60),
    impact: fc.integer({ min: 1, max: 2047 }),
    fields: fc.integer({ min: 1, max: 31 }),
  })
  const postings = fc.uniqueArray(posting, { selector: ({ slot }) => slot, maxLength: 60 })
  const { kernel } = kernelWith([])
  await fc.assert(
    fc.property(
      postings,
      fc.integer({ min: 1, max: 1_000 }),
      fc.integer({ min: 1, max: 31 }),
      (unsorted, weight, fields) => {
        const list = unsorted.sort((a, b) => a.slot - b.slot)
        const expected = new Array<number>(61).fill(0)
        for (const [i, one] of list.entries()) {
          kernel.postings[i] = (one.slot << 16) | (one.impact << 5) | one.fields
          if ((one.fields & fields) !== 0) expected[one.slot] = 2 * weight * one.impact
        }
        kernel.run.addWord(list.length, weight, fields)
        kernel.run.addWord(list.length, weight, fields)
        assert.deepEqual([...kernel.sums.subarray(0, 61)], expected)
        kernel.run.clearSums(61)
      },
    ),
    cases(100),
  )
})

test('finds the newest documents, and those with a greater sum', () => {
  const { kernel } = kernelWith([])
  const registered = [50, 90, 10, 70, 20]
  registered.forEach((atMs, slot) => {
    kernel.flags[slot] = 1
    kernel.registeredAtMs[slot] = atMs
  })
  kernel.sums[2] = 5
  kernel.run.filter(registered.length, 1, 1)
  const count = kernel.run.findNewest(0, registered.length, 0, 0, 0, 60)
  assert.deepEqual([...kernel.found.subarray(0, count)], [1, 2, 3])
  assert.equal(kernel.run.matched.value, 5)
  kernel.flags[3] = 3
  const flagged = kernel.run.findNewest(0, registered.length, 2, 2, 0, 0)
  assert.deepEqual([...kernel.found.subarray(0, flagged)], [3])
  assert.equal(kernel.run.matched.value, 1)
  // The next page begins behind the document of slot 3.
  kernel.run.continueBehind(0, 70)
  const behind = kernel.run.findNewest(0, registered.length, 0, 0, 0, 20)
  assert.deepEqual([...kernel.found.subarray(0, behind)], [0, 3, 4])
})
