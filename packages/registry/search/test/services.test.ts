/** Suspects, selectors and services in the index. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SearchDocument, type SearchHit, SearchIndex, type SearchQuery } from '@rollcall/search'
import { documentOf, idOf, queryOf, serviceIdOf } from './documents.ts'

const indexOf = (documents: readonly SearchDocument[]): SearchIndex => {
  const index = new SearchIndex()
  for (const document of documents) index.put(document)
  return index
}

const range = (length: number): number[] => Array.from({ length }, (_, n) => n)
const numbers = (hits: readonly SearchHit[]): number[] => hits.map(({ id }) => Number.parseInt(id.slice(-8), 16))

/** Follows all cursors. `between` runs after each page. */
const pages = (index: SearchIndex, query: Partial<SearchQuery>, between = (): void => undefined): SearchHit[] => {
  const hits: SearchHit[] = []
  for (let page = index.search(queryOf(query)); ;) {
    assert.equal(page.problem, undefined)
    hits.push(...page.hits)
    between()
    if (page.nextCursor === undefined) return hits
    page = index.search(queryOf({ ...query, cursor: page.nextCursor }))
  }
}

test('F1e: suspects stand behind the healthy on all pages, and keep their scores and their order', () => {
  const isSuspect = (n: number): boolean => n % 3 !== 0
  const index = indexOf(
    range(150).map((n) => documentOf(n, { name: 'pay', tags: isSuspect(n) ? ['pay'] : [], registeredAtMs: n })),
  )
  for (const query of [{ text: '' }, { text: 'pay' }, { text: '', skills: ['pay'] }]) {
    const before = index.search(queryOf({ ...query, limit: 150 })).hits
    const scores = (hits: readonly SearchHit[]) => new Map(hits.map(({ id, score }) => [id, score]))
    const expected = numbers(before).sort((a, b) => Number(isSuspect(a)) - Number(isSuspect(b)))
    for (const n of range(150)) index.setStatus(idOf(n), 'active', 0, isSuspect(n))
    const hits = pages(index, { ...query, limit: 7 })
    assert.deepEqual([numbers(hits), scores(hits)], [expected, scores(before)])
    const page = index.search(queryOf({ ...query, offset: 48, limit: 4 }))
    assert.deepEqual([numbers(page.hits), page.totalFound], [expected.slice(48, 52), 150])
    for (const n of range(150)) index.setStatus(idOf(n), 'active', 0, false)
    assert.deepEqual(numbers(pages(index, { ...query, limit: 7 })), numbers(before))
  }
})

test('O7: labels match whole, also the longest, and their words are no text', () => {
  const long = '😀'.repeat(255)
  const index = indexOf(['a', 'b'].map((end, n) => documentOf(n, { labels: { url: long + end, team: 'payments' } })))
  assert.deepEqual(numbers(pages(index, { labels: [{ key: 'url', value: `${long}b` }] })), [1])
  assert.deepEqual(pages(index, { text: 'payments' }), [])
})

test('O7: a label with an invalid key is not indexed', () => {
  const all = [{ env: 'prod' }, { 'env:prod': 'no' }, { ' env': 'prod' }]
  const index = indexOf(all.map((labels, n) => documentOf(n, { labels })))
  for (const value of ['prod', undefined])
    assert.deepEqual(numbers(pages(index, { labels: [{ key: 'env', value }] })), [0])
})

test('O7: the sample of a saved index shows whether it has versions, labels and services', () => {
  const terms = new SearchIndex().sample().flatMap((part) => (part.kind === 'terms' ? part.terms : []))
  for (const start of ['v:', 'l:', 's:'])
    assert.ok(
      terms.some((term) => term.startsWith(start)),
      start,
    )
})

test('F1f: a service with 1,000 instances is one hit, for which its healthiest instance stands', () => {
  const instance = (n: number, service: number, fields: Partial<SearchDocument> = {}) =>
    documentOf(n, { name: 'pay', serviceId: serviceIdOf(service), ...fields })
  const index = indexOf([
    ...range(1_000).map((n) => instance(n, 1, { isSuspect: n !== 500, version: String(n % 2) })),
    instance(2_000, 2, { status: 'inactive', tags: ['pay'] }),
    instance(2_001, 2, { isSuspect: true }),
    instance(3_000, 3, { name: 'ship' }),
    documentOf(4_000, { name: 'pay' }),
  ])
  const shown = (query: Partial<SearchQuery>) => {
    const hits = pages(index, { ...query, group: 'service', limit: 1 })
    assert.equal(index.search(queryOf({ ...query, group: 'service', limit: 0 })).totalFound, hits.length)
    return hits.map((hit) => `${numbers([hit])} of ${hit.instances?.length ?? 'none'}`)
  }
  assert.deepEqual(shown({ text: 'pay' }), ['500 of 1000', '4000 of none', '2001 of 1'])
  assert.deepEqual(shown({ status: 'any' }), ['4000 of none', '500 of 1000', '3000 of 1', '2001 of 2'])
  assert.deepEqual(shown({ version: '1' }), ['1 of 500'])
  assert.equal(index.search(queryOf({ text: 'pay' })).totalFound, 1_002)
})

test('F1f: cursors show each service once while its instances are replaced', () => {
  for (const text of ['', 'pay']) {
    const index = new SearchIndex()
    let round = 0
    const deploy = (): void => {
      for (const n of range(50)) {
        index.remove(idOf(100 * round + n))
        const fields = { name: 'pay', serviceId: serviceIdOf(n), provider: 'shop', registeredAtMs: round * 1_000 }
        index.put(documentOf(100 * (round + 1) + n, fields))
      }
      round += 1
    }
    deploy()
    const hits = pages(index, { text, group: 'service', serviceCreatedMs: () => 1, limit: 7 }, deploy)
    assert.deepEqual(
      numbers(hits).map((n) => n % 100),
      range(50),
    )
  }
})
