/** The ways in which a query finds what it does not spell. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SearchIndex } from '@rollcall/search'
import { stem } from '../src/text/stem.ts'
import { documentOf, idOf, queryOf } from './documents.ts'

const index = new SearchIndex()
const names = [
  'Weather Forecast',
  'InvoiceParser',
  'Kubernetes Doctor',
  'Document Translator',
  'GitHub Reviewer',
  'São Paulo Guide',
  'SQL Writer',
]
for (const [n, name] of names.entries()) index.put(documentOf(n, { name }))

const found = (text: string): (string | undefined)[] =>
  index.search(queryOf({ text })).hits.map(({ id }) => index.document(id)?.name)

test('F1a: words are found by their stem, beginning, parts, spelling and without accents', () => {
  const cases: Readonly<Record<string, string>> = {
    forecasts: 'Weather Forecast',
    'wether forcast': 'Weather Forecast',
    'invoice parser': 'InvoiceParser',
    invoiceparser: 'InvoiceParser',
    weatherforecast: 'Weather Forecast',
    kuberntes: 'Kubernetes Doctor',
    kube: 'Kubernetes Doctor',
    translate: 'Document Translator',
    translations: 'Document Translator',
    'git hub': 'GitHub Reviewer',
    github: 'GitHub Reviewer',
    'sao paulo': 'São Paulo Guide',
    'which agent can write sql': 'SQL Writer',
  }
  for (const [text, name] of Object.entries(cases)) assert.deepEqual(found(text), [name], text)
  assert.deepEqual(found('zzyzx'), [])
  assert.deepEqual(found('document2sql').sort(), ['Document Translator', 'SQL Writer'])
})

test('F1: a word that the index has is neither completed nor corrected', () => {
  const own = new SearchIndex()
  own.put(documentOf(1, { name: 'cart' }))
  own.put(documentOf(2, { name: 'carts cartoon card' }))
  own.put(documentOf(3, { name: 'cartoon card' }))
  assert.equal(own.search(queryOf({ text: 'cart' })).totalFound, 2)
})

test('F1a: stop words alone are searched only in names, tags and categories', () => {
  const own = new SearchIndex()
  own.put(documentOf(1, { name: 'The Who' }))
  own.put(documentOf(2, { summary: 'For those who travel.' }))
  const hits = (text: string) => own.search(queryOf({ text })).hits.map(({ id }) => id)
  assert.deepEqual(hits('who'), [idOf(1)])
  assert.deepEqual(hits('who travel'), [idOf(2)])
})

test('F1a: a misspelled word is corrected rather than split at a stop word', () => {
  const own = new SearchIndex()
  own.put(documentOf(1, { name: 'forecast' }))
  own.put(documentOf(2, { name: 'cast for films' }))
  assert.deepEqual(
    own.search(queryOf({ text: 'forcast' })).hits.map(({ id }) => id),
    [idOf(1)],
  )
})

test('F1: a hit names the words that matched, as written', () => {
  const [hit] = index.search(queryOf({ text: 'wether in forecasts' })).hits
  assert.equal(hit?.id, idOf(0))
  assert.deepEqual(hit?.matched(), ['Weather', 'Forecast'])
})

test('matched words of long texts in other scripts use little CPU time', () => {
  const own = new SearchIndex()
  const ligatures = '\ufdfa'.repeat(200)
  const tags = Array.from({ length: 20 }, () => ligatures.slice(0, 64))
  for (let n = 0; n < 100; n++) own.put(documentOf(n, { name: '天気予報', tags, summary: ligatures }))
  const before = process.cpuUsage()
  const matched = own.search(queryOf({ text: '天気予報' })).hits.map((hit) => hit.matched())
  const { user } = process.cpuUsage(before)
  assert.deepEqual([matched.length, matched[0]], [100, ['天気予報']])
  assert.ok(user < 500_000, `${user} µs`)
})

test('F1: English words have the stems of Snowball', () => {
  const stems: Readonly<Record<string, string>> = {
    translates: 'translat',
    translation: 'translat',
    translator: 'translat',
    skies: 'sky',
    hopping: 'hop',
    hoping: 'hope',
    agreed: 'agre',
    generously: 'generous',
    organization: 'organiz',
    happily: 'happili',
    news: 'news',
    gpt4: 'gpt4',
    überprüfung: 'überprüfung',
  }
  for (const [word, expected] of Object.entries(stems)) assert.equal(stem(word), expected)
})

test('thousands of words with one beginning do not make searches for it expensive', () => {
  const crowded = new SearchIndex()
  const word = (n: number): string =>
    `abc${[1, 20, 400, 8000].map((unit) => 'bcdfghjklmnpqrstvwxz'[((n / unit) % 20) | 0]).join('')}`
  for (let n = 0; n < 1_000; n += 1) {
    const summary = Array.from({ length: 38 }, (_, i) => word(38 * n + i)).join(' ')
    crowded.put(documentOf(n, { summary }))
  }
  const before = process.cpuUsage()
  for (let i = 0; i < 50; i += 1) assert.equal(crowded.search(queryOf({ text: 'abc' })).totalFound, 8)
  const { user } = process.cpuUsage(before)
  // Sorting all of the words takes about 2 s.
  assert.ok(user < 1_000_000, `${user} microseconds`)
})
