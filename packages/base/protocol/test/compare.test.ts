import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compareBytes, compareText, equalBytes, signedBytes, utf8 } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { hex } from './kit.ts'

test('compareBytes orders bytes like their hexadecimal text', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), (a, b) => {
      assert.equal(Math.sign(compareBytes(a, b)), compareText(hex(a), hex(b)))
      assert.equal(equalBytes(a, b), hex(a) === hex(b))
    }),
    cases(100),
  )
})

test('G2: signed bytes contain the domain and each part, preceded by their lengths', () => {
  assert.equal(
    hex(signedBytes('rollcall/beat/1', 'ab', Uint8Array.of(7))),
    `0000000f${hex(utf8('rollcall/beat/1'))}0000000261620000000107`,
  )
})

test('G2: different lists of parts have different signed bytes', async () => {
  const parts = fc.array(fc.string({ unit: fc.constantFrom('', 'a', '\0', '\u0001') }), { maxLength: 4 })
  await fc.assert(
    fc.property(parts, parts, (a, b) => {
      const same = hex(signedBytes('rollcall/beat/1', ...a)) === hex(signedBytes('rollcall/beat/1', ...b))
      assert.equal(same, JSON.stringify(a) === JSON.stringify(b))
    }),
    cases(100),
  )
})

test('a text is signed as its UTF-8, whatever its length and characters', async () => {
  const text = fc.oneof(fc.string({ maxLength: 80, size: 'max' }), fc.string({ unit: 'binary' }))
  await fc.assert(
    fc.property(text, (part) =>
      assert.deepEqual(signedBytes('rollcall/beat/1', part), signedBytes('rollcall/beat/1', utf8(part))),
    ),
  )
})
