import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fail } from '@rollcall/protocol'
import { SearchIndex } from '@rollcall/search'
import { documentOf } from '../../search/test/documents.ts'
import { SearchService, type SearchServiceInit } from '../src/api/search.ts'
import { shareHiddenClass } from './support/hidden-class.ts'

test('a search pauses if reading the records of its hits takes long', async () => {
  const index = new SearchIndex()
  for (let n = 0; n < 20; n++) index.put(documentOf(n))
  let [nowMs, pauses] = [0, 0]
  const init = {
    clock: {
      monotonicMs: () => nowMs,
      wallMs: () => 0,
      schedule: (_: number, run: () => void) => {
        pauses++
        setImmediate(run)
      },
    },
    metrics: { observe: () => undefined },
    projection: { isBuilt: true, index },
    readiness: { rejectsReads: () => undefined },
    directory: { resolveHandle: <T>(request: T) => request },
    views: {
      find: () => {
        nowMs += 3
        return fail('entity_not_found', 'removed')
      },
    },
  }
  const service = new SearchService(init as unknown as SearchServiceInit)
  assert.ok((await service.query({ text: '', status: 'any', limit: 20, offset: 0 })).ok)
  assert.equal(pauses, 10)
})

test('the hits of a search share a hidden class', () => {
  const index = new SearchIndex()
  for (let n = 0; n < 50; n++) index.put(documentOf(n))
  const { hits } = index.search({ text: '', status: 'any', limit: 50, offset: 0, nowMs: 0 })
  assert.equal(hits.length, 50)
  assert.ok(shareHiddenClass(hits[48], hits[49]))
})
