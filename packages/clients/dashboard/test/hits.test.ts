import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { frequentTags, splitWords } from '../src/app/hits.ts'

describe('the results of a search', () => {
  test('a text is split into words, also in other scripts, and nothing is lost', () => {
    const text = 'Finds São-Paulo’s कीमत, v2.'
    const parts = splitWords(text)
    assert.equal(parts.join(''), text)
    for (const word of ['Finds', 'São', 'कीमत', 'v2']) assert.ok(parts.includes(word), word)
  })

  test('the most frequent tags come first, and a repeated tag of one agent counts once', () => {
    const agents = [{ tags: ['rain', 'rain', 'sun'] }, { tags: ['sun', 'wind'] }, { tags: ['sun', 'wind'] }]
    assert.deepEqual(frequentTags(agents, 2), ['sun', 'wind'])
  })
})

test('spellings of a tag count as one', () => {
  assert.deepEqual(frequentTags([{ tags: ['b', 'AI'] }, { tags: ['ai '] }], 3), ['AI', 'b'])
})
