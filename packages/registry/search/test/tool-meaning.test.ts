/** How the search for single tools mixes words with the table of word vectors and with an encoder. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashOfTools } from '@rollcall/protocol'
import { SearchIndex } from '@rollcall/search'
import { readWordVectors } from '../../../node/node/src/word-vectors.ts'
import { documentOf } from './documents.ts'

const index = new SearchIndex(await readWordVectors())
const taking = (name, description) => ({ properties: { [name]: { description } } })
const [HOME, OFFICE] = [
  [
    { name: 'weather', description: 'Returns the forecast: temperature, clouds and precipitation.' },
    { name: 'play', description: 'Plays the song of the day. Песня на сегодня.' },
  ],
  [
    { name: 'lookup_a', inputSchema: taking('iban', 'Number of a bank account') },
    { name: 'lookup_b', inputSchema: taking('isbn', 'Identifies a book in the library') },
  ],
]
for (const [at, tools] of [HOME, OFFICE].entries())
  index.put(documentOf(at, { tools: { text: JSON.stringify(tools), count: tools.length, hash: hashOfTools(tools) } }))
while (index.readTools());

/** `ofHome`: the similarities of `play` and `weather`. */
const search = (text, ofHome) =>
  index.searchTools({ text, encoded: (hash) => (hash === hashOfTools(HOME) ? ofHome : undefined) })
const first = (...query) => [...search(...query).matches][0]?.name

test('one word that a tool shares by chance does not outweigh the meaning', () => {
  assert.equal(first('will it be a rainy day'), 'weather')
})

test('the arguments of a tool are part of its meaning', () => {
  assert.deepEqual([first('lookup book'), first('lookup savings')], ['lookup_b', 'lookup_a'])
})

test('F1i: an encoder decides the order and the mark weak, also in a language that the table lacks', () => {
  assert.deepEqual([first('погода', [0.1, 0.7]), first('погода', [0.7, 0.1])], ['weather', 'play'])
  assert.equal(first('погода сегодня', [0.2, 0.8]), 'weather')
  assert.deepEqual([search('umbrella', [0, 0.45]).isWeak, search('umbrella', [0, 0.1]).isWeak], [false, true])
})

test('F1i: an exact name comes first against the encoder, and tools without a vector are still found', () => {
  assert.equal(first('play', [0, 1]), 'play')
  assert.deepEqual([first('lookup book', [0.1, 0.1]), search('lookup', [0, 0]).unencoded], ['lookup_b', 2])
})
