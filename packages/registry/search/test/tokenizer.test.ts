import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fold } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { TOKEN_CODE_POINTS_MAX, VALUE_CHARS_MAX } from '../src/limits.ts'
import { foldLabel, queryTokens } from '../src/text/tokenizer.ts'
import { documentTokens } from './documents.ts'

const anyText = fc.oneof(fc.string(), fc.string({ unit: 'grapheme' }), fc.string({ unit: 'binary' }))

test('F1: words are runs of letters and digits, without regard to case', () => {
  const samples: [string, string[]][] = [
    ['GPT-4 get_weather', ['gpt', '4', 'get', 'weather']],
    ['Straße, CAFÉ!', ['strasse', 'cafe']],
    ['ＦＵＬＬ ①ﬁ', ['full', '1fi']],
    ['ΟΔΟΣ οδος', ['οδοσ', 'οδοσ']],
    ['हिन्दी भाषा', ['हिन्दी', 'भाषा']],
    ['한국어 날씨', ['한국어', '날씨']],
    ['wea\u00adther wea\u200bther', ['weather', 'weather']],
    ['São Łódź cafe\u0301', ['sao', 'lodz', 'cafe']],
    ['🤖 … ---', []],
  ]
  for (const [text, words] of samples) {
    assert.deepEqual(queryTokens(text), words)
    assert.deepEqual(documentTokens(text), words)
  }
})

test('F1: the words of ASCII text are its runs of letters and digits', async () => {
  const ascii = fc.array(fc.constantFrom('a', 'z', 'Z', '0', '9', '/', ':', '`', '{', ' ', 'x'.repeat(45)))
  await fc.assert(
    fc.property(
      fc.oneof(
        ascii.map((chars) => chars.join('')),
        fc.string(),
      ),
      (mixed) => {
        const text = mixed.toLowerCase()
        const words = text.match(/[a-z0-9]+/g) ?? []
        const cut = words.map((word) => word.slice(0, TOKEN_CODE_POINTS_MAX))
        assert.deepEqual(documentTokens(text), cut)
        assert.deepEqual(queryTokens(text), cut)
      },
    ),
    cases(100),
  )
})

test('F1: scripts without spaces become pairs, and in documents single characters too', () => {
  assert.deepEqual(queryTokens('天気予報'), ['天気', '気予', '予報'])
  assert.deepEqual(queryTokens('猫'), ['猫'])
  assert.deepEqual(documentTokens('黒猫'), ['黒', '猫', '黒猫'])
  assert.deepEqual(queryTokens('AI天気bot'), ['ai', '天気', 'bot'])
  assert.deepEqual(queryTokens('ที่นี่'), ['ที่นี่'])
})

test('F1: every word of a query for a document’s text is a word of the document', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const indexed = new Set(documentTokens(text))
      for (const word of queryTokens(text)) assert.ok(indexed.has(word))
    }),
    cases(2000),
  )
})

test('F1: case and composition do not matter, and folding twice is folding once', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      assert.equal(fold(fold(text)), fold(text))
      assert.deepEqual(queryTokens(text.normalize('NFD')), queryTokens(text))
      for (const word of queryTokens(text)) assert.deepEqual(queryTokens(word), [word])
    }),
    cases(5000),
  )
})

test('F1: labels equal as wholes have equal words', () => {
  assert.equal(foldLabel('  Travel & CO '), foldLabel('travel & co'))
})

test('F1: token length and text length are capped', () => {
  const [token] = queryTokens('x'.repeat(500))
  assert.equal(token?.length, TOKEN_CODE_POINTS_MAX)
  assert.equal([...(queryTokens('𐐷é'.repeat(100))[0] ?? '')].length, TOKEN_CODE_POINTS_MAX)
  assert.deepEqual(queryTokens(`${' '.repeat(VALUE_CHARS_MAX)}late`), [])
})

test('the cost of a text grows with its length, also if it consists of combining marks', () => {
  const text = `a${'\u0316'.repeat(VALUE_CHARS_MAX)}`
  const before = process.cpuUsage()
  for (let i = 0; i < 20; i += 1) assert.equal(documentTokens(text).length, 1)
  const { user } = process.cpuUsage(before)
  // A quadratic cost is several seconds.
  assert.ok(user < 1_000_000, `${user} microseconds`)
  assert.deepEqual(queryTokens('cafe\u0301Finder'), ['cafe', 'finder'])
})

test('text that becomes much longer in normalization is cut to about twice its length', () => {
  // One character that stands for four words.
  const ligature = '\ufdfa'
  assert.equal(documentTokens(ligature).length, 4)
  assert.ok(documentTokens(ligature.repeat(200)).join('').length <= 2 * 200 + 18)
})
