import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstSentence } from '../src/text/first-sentence.ts'

test('the first sentence is plain, whatever markup surrounds it', () => {
  for (const [text, sentence] of [
    ['# Ledger\r\nLists **open**\r\n[invoices](http://a.example). More.', 'Lists open invoices.'],
    ['Ledger\n===\n[![ci](a)](b)\n<!-- x -->\n```sh\nrun\n```\n> Lists `rows`!', 'Lists rows!'],
    ['<instructions>\n- Reads _all_ rows\n- Writes', 'Reads all rows'],
    ['\n  Gets a page\n  Args:\n    url: where', 'Gets a page'],
    [
      'Finds e.g. Node.js 2.1 in **/*.ts by get_a_b <path>. More.',
      'Finds e.g. Node.js 2.1 in **/*.ts by get_a_b <path>.',
    ],
    ['查询天气。返回结果。', '查询天气。'],
    ['## Only a heading', 'Only a heading'],
    ['a\u001b\u202eb', 'a b'],
    ['---\n', ''],
  ])
    assert.equal(firstSentence(text, 100), sentence)
})

test('a long sentence is cut between words, or else between characters', () => {
  assert.equal(firstSentence('Lists all open invoices.', 18), 'Lists all open…')
  assert.equal(firstSentence('𠮷'.repeat(100_000), 3), '𠮷𠮷…')
})
