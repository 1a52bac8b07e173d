/** Search by meaning, with a small table of word vectors. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type EntityId, utf8 } from '@rollcall/protocol'
import { SearchIndex, type SearchQuery } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { DIMENSIONS, EQUAL, WordVectors } from '../src/meaning/word-vectors.ts'
import { COMPARED, distanceOf } from '../src/ranking/relevance.ts'
import { documentOf, idOf, queryOf, serviceIdOf } from './documents.ts'

/** Words of one row mean nearly the same. */
const TOPICS = [
  ['flight', 'plane', 'airline'],
  ['weather', 'rain', 'forecast'],
  ['translate', 'language', 'german'],
]

const tableOf = (topics: readonly (readonly string[])[]): Uint8Array => {
  const pieces = topics.flatMap((words, topic) => words.map((word) => ({ word, topic })))
  const names = utf8(pieces.map(({ word }) => word).join('\n'))
  const bytes = new Uint8Array(8 + names.length + pieces.length * (4 + DIMENSIONS))
  const view = new DataView(bytes.buffer)
  view.setUint32(0, pieces.length, true)
  view.setUint32(4, names.length, true)
  bytes.set(names, 8)
  pieces.forEach(({ topic }, piece) => {
    view.setFloat32(8 + names.length + piece * 4, 0.5, true)
    const start = 8 + names.length + pieces.length * 4 + piece * DIMENSIONS
    for (let i = 0; i < DIMENSIONS; i += 1) {
      // Signs of topics differ in half of the places; each word differs in one more.
      const sign = ((i >> topic) & 1) === 0 ? 1 : -1
      view.setInt8(start + i, i === 100 + piece ? -sign * 50 : sign * 50)
    }
  })
  return bytes
}
const table = tableOf(TOPICS)

test('F1a: an agent is found by what it means, though it shares no word with the query', () => {
  const index = new SearchIndex(table)
  index.put(documentOf(1, { name: 'airline' }))
  index.put(documentOf(2, { name: 'forecast' }))
  const [hit, ...others] = index.search(queryOf({ text: 'plane' })).hits
  assert.equal(hit?.id, idOf(1))
  assert.ok((hit?.breakdown.semantic_similarity ?? 0) > 0.9)
  assert.deepEqual(others, [])
  assert.deepEqual(index.search(queryOf({ text: 'qwrtzp' })).hits, [], 'an unknown word means nothing')
})

test('F1a, F1f: the instances of a service do not keep others from being found by meaning', () => {
  const index = new SearchIndex(table)
  for (let i = 0; i <= COMPARED; i += 1) index.put(documentOf(i, { name: 'plane', serviceId: serviceIdOf(1) }))
  index.put(documentOf(1_000, { name: 'airline', serviceId: serviceIdOf(2) }))
  index.put(documentOf(1_001, { name: 'flight' }))
  index.put(documentOf(1_002, { name: 'rain', serviceId: serviceIdOf(3) }))
  const { hits, totalFound } = index.search(queryOf({ text: 'plane', group: 'service' }))
  assert.deepEqual([hits.map(({ id }) => id).sort(), totalFound], [[idOf(0), idOf(1_000), idOf(1_001)], 3])
})

test('F1a: a restored index finds agents by meaning', () => {
  const documents = [documentOf(1, { name: 'forecast' }), documentOf(2, { name: 'airline' })]
  // So many that only those with the nearest signs are compared.
  for (let i = 3; i < 3 + 2 * COMPARED; i += 1) documents.push(documentOf(i, { name: i % 2 ? 'german' : 'flight' }))
  const [index, restored] = [new SearchIndex(table), new SearchIndex(table)]
  for (const document of documents) index.put(document)
  for (const part of index.save()) {
    if (part.kind === 'terms') restored.restoreTerms(part)
    else restored.restoreDocuments(part, documents.slice(part.start, part.start + part.ids.length))
  }
  for (const text of ['plane', 'rain']) {
    const [before, after] = [index, restored].map((one) => one.search(queryOf({ text })))
    assert.ok((after?.totalFound ?? 0) > 0)
    assert.equal(JSON.stringify(after), JSON.stringify(before))
  }
})

test('F1: one who holds the word comes before one who means it', () => {
  const index = new SearchIndex(table)
  index.put(documentOf(1, { name: 'airline' }))
  index.put(documentOf(2, { summary: 'plane' }))
  assert.deepEqual(
    index.search(queryOf({ text: 'plane' })).hits.map(({ id }) => id),
    [idOf(2), idOf(1)],
  )
})

test('F1: cursors visit each match once, by words and by meaning, while others come', async () => {
  const all = TOPICS.flat()
  const documents = fc.array(fc.array(fc.constantFrom(...all), { minLength: 1, maxLength: 4 }), { maxLength: 30 })
  await fc.assert(
    fc.property(documents, documents, fc.constantFrom(...all), (first, later, text) => {
      const index = new SearchIndex(table)
      for (const [n, words] of first.entries()) index.put(documentOf(n, { name: 'x', summary: words.join(' ') }))
      const whole = index.search(queryOf({ text })).hits.map(({ id }) => id)
      const read = []
      let page = index.search(queryOf({ text, limit: 3 }))
      for (const [n, words] of later.entries()) index.put(documentOf(1000 + n, { name: 'x', summary: words.join(' ') }))
      for (;;) {
        read.push(...page.hits.map(({ id }) => id))
        if (page.nextCursor === undefined) break
        page = index.search(queryOf({ text, limit: 3, cursor: page.nextCursor }))
        assert.equal(page.problem, undefined)
      }
      assert.deepEqual(
        read.filter((id) => whole.includes(id)),
        whole,
      )
      assert.equal(new Set(read).size, read.length)
    }),
    cases(200),
  )
})

/** Returns the ids on the page and on all following pages. */
const idsFrom = (index: SearchIndex, query: SearchQuery): EntityId[] => {
  const { hits, nextCursor, problem } = index.search(query)
  assert.equal(problem, undefined)
  const ids = hits.map(({ id }) => id)
  return nextCursor === undefined ? ids : [...ids, ...idsFrom(index, { ...query, cursor: nextCursor })]
}

test('F1: cursors visit each match once, though hundreds of more similar ones come', () => {
  const index = new SearchIndex(table)
  for (let n = 0; n < 500; n += 1) index.put(documentOf(n, { summary: 'plane forecast german' }))
  const query = queryOf({ text: 'plane', limit: 100 })
  const { hits, nextCursor = '' } = index.search(query)
  for (let n = 500; n < 500 + COMPARED; n += 1) index.put(documentOf(n, { summary: 'plane' }))
  const ids = [...hits.map(({ id }) => id), ...idsFrom(index, { ...query, cursor: nextCursor })]
  assert.equal(new Set(ids).size, ids.length)
  assert.equal(ids.filter((id) => id < idOf(500)).length, 500)
})

test('F1: cursors visit matches by meaning also if the only document with the word is gone', () => {
  const index = new SearchIndex(table)
  for (let n = 0; n < 5; n += 1) index.put(documentOf(n, { name: n === 0 ? 'planeq' : 'plane' }))
  const query = queryOf({ text: 'planeq', limit: 1 })
  const { hits, nextCursor = '' } = index.search(query)
  index.remove(idOf(0))
  assert.deepEqual(
    [...hits.map(({ id }) => id), ...idsFrom(index, { ...query, cursor: nextCursor })],
    [0, 1, 2, 3, 4].map((n) => idOf(n)),
  )
})

test('F1: a forged distance in a cursor repeats no match', () => {
  const index = new SearchIndex(table)
  for (let n = 0; n < 500; n += 1)
    index.put(documentOf(n, { summary: n % 2 === 0 ? 'plane' : 'plane forecast german' }))
  const query = queryOf({ text: 'plane', limit: 100 })
  const cursor = index.search(query).nextCursor?.split('.') ?? []
  for (const distance of [128, 255, 256, 300, 1295]) {
    const ids = idsFrom(index, { ...query, cursor: cursor.with(4, distance.toString(36)).join('.') })
    assert.equal(new Set(ids).size, ids.length, `distance ${distance}`)
  }
})

test('F1: a text is as similar to itself as can be, and bytes that are no table are rejected', () => {
  const vectors = new WordVectors(table)
  const vector = vectors.embed(['flight rain'])
  const product = vector.reduce((sum, value) => sum + value * value, 0)
  assert.ok(Math.abs(product / EQUAL - 1) < 0.05)
  for (const bytes of [new Uint8Array(), table.subarray(1), table.subarray(0, 50)]) {
    assert.throws(() => new WordVectors(bytes), /invalid table of word vectors/)
  }
})

test('finds the distance of the nearest documents from any guess, and in few steps from a good one', () => {
  for (let nearest = 0; nearest <= 128; nearest += 1) {
    for (let guess = 0; guess <= 128; guess += 1) {
      let steps = 0
      const found = distanceOf((distance) => {
        steps += 1
        return distance < nearest ? COMPARED - 1 : COMPARED
      }, guess)
      assert.equal(found, nearest)
      assert.ok(steps <= (Math.abs(guess - nearest) <= 1 ? 3 : 12), `${steps} steps from ${guess} to ${nearest}`)
    }
  }
})
