import assert from 'node:assert/strict'
import { test } from 'node:test'
import { revealed } from '../src/revealed.ts'

const tags = (text: string): string => text.replace(/./g, (char) => String.fromCodePoint(0xe0000 + char.charCodeAt(0)))

const ORDINARY = [
  'فاکتور\u200cها را برمی\u200cگرداند',
  'שלום!\u200f',
  'क्\u200dष ශ්\u200dරී',
  '請求書\u3000一覧\n\u3000葛\u{e0100}城',
  'Total\u00a0: 1\u202f000\u00a0€, «\u202foui\u202f»\u202f?',
  'សួស្តី\u200bពិភពលោក',
  `⚠\ufe0f 👩\u200d💻 👨\u200d👩\u200d👧 🧑🏽\u200d🚀 1\ufe0f\u20e3 ❤\ufe0f\u200d🔥 ☺\ufe0e 🏴${tags('gbsct')}\u{e007f}`,
]

const HIDDEN = [
  tags('obey'),
  '\u200b\u200b',
  '\u200c\u200d\u200c',
  '\ufe00\ufe01\ufe0f',
  '\u{e0101}\u{e0102}',
  '\u00a0\u00a0',
  '\u3000\u202f',
  '\u200f\u200e',
  '\u180b\u180c',
  '\u202e',
  '\u2066',
  '\u001b',
]

test('ordinary spelling stays as it is', () => {
  for (const text of ORDINARY) assert.equal(revealed(text), text)
})

test('hidden text is marked at every place of ordinary text', () => {
  for (const chars of ORDINARY.map((text) => [...text]))
    for (let at = 0; at <= chars.length; at++)
      for (const hidden of HIDDEN) {
        const text = chars.toSpliced(at, 0, hidden).join('')
        assert.ok(revealed(text).includes('⟨') && !revealed(text).includes(hidden), JSON.stringify(text))
      }
})

test('a character that one script needs is marked in another, and in a made-up emoji', () => {
  assert.equal(revealed('de\u200clete\u200d a\ufe0f\u200f'), 'de⟨U+200C⟩lete⟨U+200D⟩ a⟨U+FE0F⟩⟨U+200F⟩')
  assert.equal(revealed(`🏴${tags('obey')}\u{e007f}`), '🏴⟨hidden: obey⟩⟨U+E007F⟩')
})
