import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isSelected, parseEntityId } from '@rollcall/protocol'
import { fold, type SearchDocument, SearchIndex } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { stem } from '../src/text/stem.ts'
import { queryTokens } from '../src/text/tokenizer.ts'
import { answerOf, type Change, changes, documentTokens, queries, queryOf, stateAfter } from './documents.ts'

const indexAfter = (history: readonly Change[]): SearchIndex => {
  const index = new SearchIndex()
  for (const change of history) {
    if (change.kind === 'put') index.put(change.document)
    else if (change.kind === 'remove') index.remove(change.id)
    else index.setStatus(change.id, change.status, change.timeMs)
  }
  return index
}

test('F1: the same documents give the same result, whatever the history', async () => {
  await fc.assert(
    fc.property(
      changes,
      fc.array(queries, { minLength: 1, maxLength: 5 }),
      fc.iterator(fc.nat()),
      (history, asked, random) => {
        const index = indexAfter(history)
        const shuffled = stateAfter(history)
          .map((document) => ({ document, at: random.next().value }))
          .sort((a, b) => a.at - b.at)
        const other = new SearchIndex()
        for (const { document } of shuffled) other.put(document)
        assert.equal(index.size, other.size)
        for (const query of asked) assert.deepEqual(answerOf(index, query), answerOf(other, query))
      },
    ),
    cases(100),
  )
})

const words = (texts: readonly string[]): string[] => texts.flatMap(documentTokens).map(stem)
const label = (text: string): string => fold(text).trim()

test('F1: search finds the documents that hold a word and pass the filters, and no others', async () => {
  await fc.assert(
    fc.property(changes, queries, (history, { cursor: _, ...query }) => {
      fc.pre(query.text !== '' && !query.text.includes('/') && parseEntityId(query.text) === undefined)
      const asked = queryTokens(query.text).map(stem)
      const state = stateAfter(history)
      const textOf = (it: SearchDocument) =>
        new Set(words([it.name, ...it.tags, it.category, ...it.capabilityWords, it.summary]))
      // Only words that no document holds are completed or corrected.
      fc.pre(asked.every((word) => state.some((it) => textOf(it).has(word))))
      const expected = state
        .filter((it) => asked.some((word) => textOf(it).has(word)))
        .filter((it) => query.status === 'any' || it.status === query.status)
        .filter((it) => query.type === undefined || it.type === query.type)
        .filter((it) => !query.categories?.length || query.categories.map(label).includes(label(it.category)))
        .filter((it) => query.developerId === undefined || it.developerId === query.developerId)
        .filter((it) => !query.developerHandle || label(it.developerHandle ?? '') === label(query.developerHandle))
        .filter((it) => isSelected(it, query))
        .filter((it) => query.serviceId === undefined || it.serviceId === query.serviceId)
        .filter((it) => !query.isStandalone || it.serviceId === undefined)
        .filter((it) => !query.tags?.length || it.tags.some((tag) => query.tags?.map(label).includes(label(tag))))
      const { hits, totalFound } = indexAfter(history).search({ ...query, offset: 0, limit: 100 })
      assert.deepEqual(hits.map(({ id }) => id).sort(), expected.map(({ id }) => id).sort())
      assert.equal(totalFound, expected.length)
    }),
    cases(200),
  )
})

test('F4: each change is seen by the next search', async () => {
  await fc.assert(
    fc.property(changes, (history) => {
      const index = new SearchIndex()
      for (const [i, change] of history.entries()) {
        if (change.kind === 'put') index.put(change.document)
        else if (change.kind === 'remove') index.remove(change.id)
        else index.setStatus(change.id, change.status, change.timeMs)
        const active = stateAfter(history.slice(0, i + 1)).filter((it) => it.status === 'active')
        const { hits } = index.search(queryOf())
        assert.deepEqual(new Set(hits.map((hit) => hit.id)), new Set(active.map((it) => it.id)))
      }
    }),
    cases(20),
  )
})

test('F1: following cursors visits every match once, in the order of one long page', async () => {
  await fc.assert(
    fc.property(changes, queries, fc.integer({ min: 1, max: 4 }), fc.boolean(), (history, asked, limit, isGrouped) => {
      const query = isGrouped ? { ...asked, group: 'service' as const } : asked
      const index = indexAfter(history)
      const whole = index.search({ ...query, limit: 100, offset: 0 }).hits
      const read = []
      let page = index.search({ ...query, limit, offset: 0 })
      read.push(...page.hits)
      while (page.nextCursor !== undefined) {
        page = index.search({ ...query, limit, offset: 0, cursor: page.nextCursor })
        assert.equal(page.problem, undefined)
        assert.equal(page.totalFound, whole.length)
        assert.ok(page.hits.length > 0, 'a cursor promises hits')
        assert.ok(read.length <= whole.length, 'a page does not repeat')
        read.push(...page.hits)
      }
      assert.deepEqual(
        read.map((hit) => hit.id),
        whole.map((hit) => hit.id),
      )
    }),
    cases(60),
  )
})

test('F1: a reader who follows cursors misses and repeats nothing while other documents come and go', async () => {
  await fc.assert(
    fc.property(changes, changes, queries, fc.integer({ min: 1, max: 3 }), (history, meanwhile, query, limit) => {
      // A full name is a lookup if a document has it, and a text search otherwise.
      fc.pre(!query.text.includes('/'))
      const index = indexAfter(history)
      const touched = new Set(meanwhile.map((change) => (change.kind === 'put' ? change.document.id : change.id)))
      const whole = index.search({ ...query, limit: 100, offset: 0 }).hits
      const read = []
      let page = index.search({ ...query, limit, offset: 0 })
      let left = [...meanwhile]
      read.push(...page.hits)
      while (page.nextCursor !== undefined) {
        for (const change of left.slice(0, 5)) {
          if (change.kind === 'put') index.put(change.document)
          else if (change.kind === 'remove') index.remove(change.id)
          else index.setStatus(change.id, change.status, change.timeMs)
        }
        left = left.slice(5)
        page = index.search({ ...query, limit, offset: 0, cursor: page.nextCursor })
        read.push(...page.hits)
        assert.ok(read.length < 100, 'the pages end')
      }
      // Sorted: a document may come to the front when a better one of its provider goes.
      const untouched = (hits: typeof whole) =>
        hits
          .map((hit) => hit.id)
          .filter((id) => !touched.has(id))
          .sort()
      assert.deepEqual(untouched(read), untouched(whole))
    }),
    cases(60),
  )
})
