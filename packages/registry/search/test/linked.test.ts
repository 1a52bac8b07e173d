import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mergeRankings, type SearchDocument, SearchIndex, type SearchQuery } from '@rollcall/search'
import { documentOf, queryOf } from './documents.ts'

const indexOf = (documents: readonly SearchDocument[]): SearchIndex => {
  const index = new SearchIndex()
  for (const document of documents) index.put(document)
  while (index.readTools());
  return index
}

/** Returns the names and scores of the merged results, and of one index of all documents. */
const compared = (registries: readonly SearchDocument[][], fields: Partial<SearchQuery>) => {
  const query = queryOf({ limit: 50, isComparable: true, ...fields })
  const byId = new Map(registries.flat().map((document) => [document.id, document]))
  const lists = registries.map(indexOf).map((index) => {
    const { statistics, hits } = index.search(query)
    const ranked = hits.map(({ id, evidence }) => {
      const { registeredAtMs = 0, isSuspect = false } = byId.get(id) ?? {}
      return { id, evidence, registeredAtMs, isSuspect, hasDeveloper: false }
    })
    return { statistics, hits: ranked }
  })
  const shown = ({ id, score }: { id: SearchDocument['id']; score: number }) =>
    `${byId.get(id)?.name} ${score.toFixed(2)}`
  const merged = mergeRankings(query, lists, { count: 50, nowMs: query.nowMs })
  const one = indexOf(registries.flat()).search(query)
  return {
    merged: { hits: merged.hits.map(({ hit, score }) => shown({ id: hit.id, score })), isWeak: merged.isWeak },
    one: { hits: one.hits.map(shown), isWeak: one.weak === true },
  }
}

let count = 0
const agent = (name: string, more: Partial<SearchDocument> = {}) => {
  count += 1
  return documentOf(count, { name, tags: [], summary: '', registeredAtMs: 1_000 + count, ...more })
}
const toolsOf = (name: string, description: string) => {
  const text = JSON.stringify([{ name, description }, { name: 'ping' }])
  return { text, count: 2, hash: text }
}

const REGISTRIES = [
  [agent('Invoice Reader'), ...Array.from({ length: 8 }, (_, i) => agent(`Invoice Desk ${i}`, { summary: 'Pays.' }))],
  [agent('Scanner', { summary: 'Reads a receipt.' }), agent('Oven', { summary: 'Has a recipe.' })],
  [agent('Office', { summary: 'Keeps an invoice.', tools: toolsOf('scan_receipt', 'Reads a receipt.') })],
  [agent('Invoice Receipt', { isSuspect: true }), agent('Recept Desk', { tags: ['pays'] })],
]

test('X5: merged results have the order, the scores and the mark of one index', () => {
  for (const text of ['invoice receipt', 'invoice reader', 'scan_receipt', 'desk for a hotel in the mountains']) {
    const { merged, one } = compared(REGISTRIES, { text })
    assert.deepEqual(merged, one, text)
  }
})

test('X5: a word that one registry has is not corrected by the others', () => {
  const { merged, one } = compared(REGISTRIES, { text: 'recept' })
  assert.deepEqual(merged.hits.slice(0, 1), one.hits)
  assert.ok(merged.hits.length > 1 && merged.hits.slice(1).every((hit) => hit.endsWith(' 0.00')))
})

test('X5: without a text, matched skills come first, then the newest registration, and suspects last', () => {
  for (const skills of [[], ['pays']]) {
    const { merged, one } = compared(REGISTRIES, { text: '', skills })
    assert.deepEqual(merged, one)
  }
})
