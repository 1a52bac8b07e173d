import assert from 'node:assert/strict'
import { test } from 'node:test'
import { changeLayout } from '../src/audit/change.ts'

const stored = (detail) => changeLayout({ detail, actor: {} })[3]

test('a text that was stored stays as it is, so that its record keeps its hash', () => {
  for (const letter of ['a', '😀']) {
    const [longest, cut] = [letter.repeat(300), `${letter.repeat(299)}…`]
    assert.deepEqual([longest, longest + letter, cut].map(stored), [longest, cut, cut])
  }
})
