import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SavedPart, SearchIndex } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { answerOf, changes, documentOf, queries, queryOf, stateAfter } from './documents.ts'

/** Copies each part as a file would. */
const savedParts = (index: SearchIndex): SavedPart[] => [...index.save()].map((part) => structuredClone(part))

test('F1: a restored index answers like one that was built from the same documents', async () => {
  await fc.assert(
    fc.property(changes, fc.array(queries, { minLength: 1, maxLength: 5 }), fc.nat(9), (history, asked, lost) => {
      const index = new SearchIndex()
      const documents = new Map(stateAfter(history).map((document) => [document.id, document]))
      for (const document of documents.values()) index.put(document)
      // One document changed after the index was saved.
      const changed = [...documents.keys()][lost]
      const restored = new SearchIndex()
      for (const part of savedParts(index)) {
        if (part.kind === 'terms') restored.restoreTerms(part)
        else {
          const unchanged = part.ids.map((id) => (id === undefined || id === changed ? undefined : documents.get(id)))
          restored.restoreDocuments(part, unchanged)
        }
      }
      if (changed !== undefined) index.remove(changed)
      for (const query of asked) assert.deepEqual(answerOf(restored, query), answerOf(index, query))
      // Later changes find the restored terms.
      for (const id of documents.keys()) {
        restored.remove(id)
        index.remove(id)
      }
      restored.put(documentOf(1, { name: 'alpha' }))
      assert.equal(restored.search(queryOf({ text: 'alpha' })).totalFound, 1)
      assert.equal(restored.search(queryOf()).totalFound, 1)
    }),
    cases(300),
  )
})

test('two indexes have equal samples, whatever they contain', () => {
  const [one, other] = [new SearchIndex(), new SearchIndex()]
  other.put(documentOf(1, { name: 'InvoiceParser', tags: ['running'] }))
  assert.deepEqual(structuredClone(one.sample()), other.sample())
})
