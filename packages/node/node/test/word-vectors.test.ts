/** Search with the table that nodes ship. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashOfTools, parseEntityId } from '@rollcall/protocol'
import { SearchIndex } from '@rollcall/search'
import { documentOf, queryOf } from '../../../registry/search/test/documents.ts'
import { readWordVectors } from '../src/word-vectors.ts'

const AGENTS = [
  ['Skyline', 'Books cheap flights', 'plane tickets'],
  ['Pod Doctor', 'Explains why a Kubernetes pod does not start', 'my containers keep crashing'],
  ['Polyglot', 'Translates contracts from German into English', 'turn an agreement into another language'],
  ['Sous Chef', 'Cooks dinner from what is in the fridge', 'recipes for leftover food'],
  ['Ledger', 'Files the tax return of freelancers', 'accounting for the self-employed'],
] as const

test('F1: an agent is found by what it does, and one that repeats the words of all leads no search', async () => {
  const index = new SearchIndex(await readWordVectors())
  const put = (n: number, name: string, summary: string, capabilityWords: readonly string[] = []): void => {
    const id = parseEntityId(`zns:${String(n).padStart(32, '0')}`)
    assert.ok(id)
    const fields = { type: 'agent', category: 'general', tags: [], status: 'active' } as const
    index.put({ ...fields, id, name, summary, capabilityWords, registeredAtMs: 0, lastActiveMs: 0 })
  }
  for (const [n, [name, summary]] of AGENTS.entries()) put(n + 1, name, summary)
  const words = AGENTS.flatMap(([, summary]) => summary.split(' '))
  put(0, 'Everything', words.join(' '), words)
  for (const [name, , text] of AGENTS) {
    const [first] = index.search({ text, status: 'active', nowMs: 0, limit: 10, offset: 0 }).hits
    assert.equal(first && index.document(first.id)?.name, name, text)
  }
})

test('F1a, F1h: a tool is found by its meaning, a word of the language is not corrected, and junk is weak', async () => {
  const index = new SearchIndex(await readWordVectors())
  const tools = AGENTS.map(([name, description]) => ({ name, description }))
  const list = { text: JSON.stringify(tools), count: tools.length, hash: hashOfTools(tools) }
  index.put(documentOf(1, { tools: list }))
  index.put(documentOf(2, { summary: 'Weather for your car and pet, with a letter.' }))
  while (index.readTools());
  const search = (text: string) => index.search(queryOf({ text }))
  assert.equal(search('airline airfare').hits[0]?.matchedTools()[0]?.name, 'Skyline')
  assert.equal(search('book a flight to Paris').weak, undefined)
  const matched = (text: string) => search(text).hits.flatMap((hit) => hit.matched())
  assert.deepEqual(['leather', 'carpet', 'latter', 'wether'].map(matched), [[], [], [], ['Weather']])
  assert.equal(search('sharpen cheap ice skates').weak, true)
})
