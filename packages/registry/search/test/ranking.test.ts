/** Tests the limits of junk records and copies in search results. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SearchDocument, SearchIndex, type SearchQuery } from '@rollcall/search'
import { FRONT_MAX } from '../src/ranking/front.ts'
import { providerOf } from '../src/ranking/provider.ts'
import { documentOf, idOf, queryOf } from './documents.ts'

const DAY_MS = 86_400_000
const bureau: Partial<SearchDocument> = {
  name: 'Weather Bureau',
  summary: 'Forecasts for every city, by the national weather service',
  tags: ['weather', 'forecast'],
  category: 'weather',
  provider: 'bureau.example',
}

const indexOf = (...documents: SearchDocument[]): SearchIndex => {
  const index = new SearchIndex()
  for (const document of documents) index.put(document)
  return index
}

const found = (index: SearchIndex, query: Partial<SearchQuery>) =>
  index.search(queryOf(query)).hits.map((hit) => hit.id)

test('F1c: many entities of one host take one place before those of others', () => {
  const junk = Array.from({ length: 60 }, (_, i) =>
    documentOf(i, {
      name: i % 2 === 0 ? 'weather' : 'weather forecast bureau',
      summary: 'weather '.repeat(25),
      tags: ['weather', 'forecast', 'bureau'],
      category: 'weather',
      provider: 'junk.example',
    }),
  )
  const index = indexOf(...junk, documentOf(100, bureau))
  for (const text of ['weather', 'weather forecast', 'weather bureau']) {
    const ids = found(index, { text })
    assert.ok(ids.indexOf(idOf(100)) <= 1, `${text}: ${ids.indexOf(idOf(100))}`)
    assert.equal(ids.length, 61)
  }
})

test('F1c: variety lifts only results of similar relevance', () => {
  const reviewer = { name: 'code review', tags: ['code', 'review'], provider: 'tools.example' }
  const index = indexOf(
    ...[1, 2, 3].map((n) => documentOf(n, reviewer)),
    documentOf(4, { name: 'refund agent', summary: 'Sends a refund after a review', provider: 'shop.example' }),
    documentOf(5, { ...reviewer, name: 'code review bot', provider: 'other.example' }),
  )
  const { hits } = index.search(queryOf({ text: 'code review' }))
  assert.deepEqual(
    hits.map(({ id }) => id),
    [1, 5, 2, 3, 4].map((n) => idOf(n)),
  )
  const [best = 0, similar = 0, , , refund = 0] = hits.map(({ score }) => score)
  assert.ok(similar < best && refund < best / 4, `${best} ${similar} ${refund}`)
})

test('F1c: different providers have different numbers, and so have documents without one', () => {
  const numbers = Array.from({ length: 10_000 }, (_, i) =>
    providerOf(documentOf(i, { provider: i % 2 === 0 ? `host-${i}.example` : undefined })),
  )
  assert.equal(new Set(numbers).size, numbers.length)
  assert.ok(numbers.every(Number.isSafeInteger) && numbers.some((number) => number > 2 ** 52))
})

test('F1b: of equal records the one registered first stands first, whatever the ids', () => {
  const copy = documentOf(1, { ...bureau, provider: 'copy.example', registeredAtMs: 2 })
  const index = indexOf(copy, documentOf(2, { ...bureau, registeredAtMs: 1 }))
  assert.deepEqual(found(index, { text: 'weather bureau' }), [idOf(2), idOf(1)])
})

test('F1b: a record of today passes one of last month only with a text that matches much better', () => {
  const nowMs = 100 * DAY_MS
  const index = indexOf(
    documentOf(1, { name: 'weather oracle', tags: ['weather'], registeredAtMs: nowMs }),
    documentOf(2, { name: 'weather station', registeredAtMs: nowMs - 40 * DAY_MS }),
    documentOf(3, { summary: 'mentions the weather', registeredAtMs: nowMs - 40 * DAY_MS }),
  )
  assert.deepEqual(found(index, { text: 'weather', nowMs }), [idOf(2), idOf(1), idOf(3)])
  assert.deepEqual(found(index, { text: 'weather', nowMs: nowMs + 40 * DAY_MS }), [idOf(1), idOf(2), idOf(3)])
})

test('F1: cursors visit every match once where more providers match than the front holds', () => {
  const providers = FRONT_MAX + 10
  const documents = Array.from({ length: providers * 3 }, (_, i) =>
    documentOf(i, { name: 'weather', summary: 'weather '.repeat(i % 7), provider: `host-${i % providers}.example` }),
  )
  const index = indexOf(...documents)
  const whole = found(index, { text: 'weather', limit: 1_000 })
  assert.equal(new Set(whole.slice(0, FRONT_MAX).map((id) => index.document(id)?.provider)).size, FRONT_MAX)
  for (const limit of [1, 7, FRONT_MAX, FRONT_MAX + 1]) {
    const read = []
    let page = index.search(queryOf({ text: 'weather', limit }))
    for (;;) {
      read.push(...page.hits.map((hit) => hit.id))
      if (page.nextCursor === undefined) break
      page = index.search(queryOf({ text: 'weather', limit, cursor: page.nextCursor }))
      assert.equal(page.problem, undefined)
    }
    assert.deepEqual(read, whole)
  }
})
