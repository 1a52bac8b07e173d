import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SearchIndex } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { documentOf, idOf, queryOf } from './documents.ts'

const indexOfTen = (): SearchIndex => {
  const index = new SearchIndex()
  for (let n = 0; n < 10; n += 1) index.put(documentOf(n, { type: n % 2 === 0 ? 'agent' : 'service' }))
  return index
}

test('F1: a cursor is safe in a URL and of bounded length', () => {
  const words = Array.from({ length: 30 }, (_, i) => `${i} word${i}`).join(' ')
  const { nextCursor } = indexOfTen().search(queryOf({ text: words, skills: words.split(' '), limit: 1 }))
  assert.ok(nextCursor !== undefined)
  assert.match(nextCursor, /^[0-9a-z._-]{1,400}$/)
})

test('F1: a cursor of another text, of other skills, or of nobody is rejected', () => {
  const index = indexOfTen()
  const cursor = index.search(queryOf({ text: 'agent', limit: 1 })).nextCursor ?? ''
  const rejected = { hits: [], totalFound: 0, problem: 'cursor_invalid' }
  assert.deepEqual(index.search(queryOf({ text: 'other', cursor })), rejected)
  assert.deepEqual(index.search(queryOf({ text: 'agent', skills: ['x'], cursor })), rejected)
  assert.deepEqual(index.search(queryOf({ cursor })), rejected)
  for (const bad of ['', '1', `${cursor}.1`, cursor.toUpperCase(), `2${cursor.slice(1)}`, 'x'.repeat(10_000)]) {
    assert.deepEqual(index.search(queryOf({ text: 'agent', cursor: bad })), rejected, bad)
  }
})

test('F1: no cursor makes search throw', async () => {
  const index = indexOfTen()
  const cursor = index.search(queryOf({ text: 'agent', limit: 1 })).nextCursor ?? ''
  const damaged = fc.tuple(fc.nat({ max: cursor.length }), fc.string({ maxLength: 3 }))
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.string(),
        damaged.map(([at, text]) => cursor.slice(0, at) + text + cursor.slice(at + 1)),
      ),
      (bad) => {
        const { problem, hits } = index.search(queryOf({ text: 'agent', cursor: bad }))
        assert.ok(problem === 'cursor_invalid' || hits.length <= 10)
      },
    ),
    cases(1000),
  )
})

test('F1: an offset with a cursor counts from the cursor', () => {
  const index = indexOfTen()
  const first = index.search(queryOf({ text: 'agent', limit: 2 }))
  const { hits } = index.search(queryOf({ text: 'agent', limit: 2, offset: 1, cursor: first.nextCursor ?? '' }))
  assert.deepEqual(
    hits.map((hit) => hit.id),
    [idOf(6), idOf(8)],
  )
})

test('F1: the cursor of each hit continues after it', () => {
  const index = indexOfTen()
  for (const text of ['', 'agent']) {
    const { hits } = index.search(queryOf({ text, limit: 10 }))
    const ids = hits.map(({ id }) => id)
    for (const [i, { cursor }] of hits.entries()) {
      const following = index.search(queryOf({ text, limit: 10, cursor: cursor() }))
      assert.deepEqual(
        following.hits.map(({ id }) => id),
        ids.slice(i + 1),
      )
    }
  }
})

test('F1: new documents do not change what an unknown word stands for while a reader follows cursors', () => {
  const frequent = Array.from({ length: 8 }, (_, i) => `plan${i}`)
  for (const { text, names, added } of [
    { text: 'wether', names: ['weather', 'weather', 'weather'], added: ['wether'] },
    { text: 'forecsats', names: ['forecast', 'forecast', 'forecast'], added: ['forecsat'] },
    { text: 'weat', names: ['weather', 'weather', 'weather'], added: ['weat'] },
    {
      text: 'plan',
      names: ['planet', 'planet', 'planet'],
      added: [...frequent, ...frequent, ...frequent, ...frequent],
    },
    { text: 'weathermap', names: ['weather map', 'weather map', 'map'], added: ['weathermap', 'weathermaps'] },
  ]) {
    const index = new SearchIndex()
    for (const [n, name] of names.entries()) index.put(documentOf(n, { name }))
    const first = index.search(queryOf({ text, limit: 1 }))
    for (const [n, name] of added.entries()) index.put(documentOf(10 + n, { name }))
    const { hits } = index.search(queryOf({ text, cursor: first.nextCursor ?? '' }))
    const ids = [...first.hits, ...hits].map(({ id }) => id).filter((id) => id < idOf(10))
    assert.deepEqual(ids.sort(), [idOf(0), idOf(1), idOf(2)], text)
  }
})

test('F1: the other part of a compound still counts when the last document with one part is gone', () => {
  const index = new SearchIndex()
  for (const [n, name] of ['weather map', 'map', 'map'].entries()) index.put(documentOf(n, { name }))
  const { nextCursor = '' } = index.search(queryOf({ text: 'weathermap', limit: 1 }))
  index.remove(idOf(0))
  assert.equal(index.search(queryOf({ text: 'weathermap', cursor: nextCursor })).hits.length, 2)
})
