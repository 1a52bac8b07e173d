import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { COMPARED_CHARS_MAX, mistakesFrom } from '../src/text/spelling.ts'

/** The definition: the least of what each last step costs. */
const distance = (a: string, b: string): number => {
  const known = new Map<string, number>()
  const at = (i: number, j: number): number => {
    if (i === 0 || j === 0) return i + j
    const key = `${i} ${j}`
    const before = known.get(key)
    if (before !== undefined) return before
    const steps = [at(i - 1, j) + 1, at(i, j - 1) + 1, at(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1)]
    if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) steps.push(at(i - 2, j - 2) + 1)
    known.set(key, Math.min(...steps))
    return Math.min(...steps)
  }
  return at(a.length, b.length)
}

test('counts letters that are added, omitted, replaced or swapped', () => {
  const mistakes = mistakesFrom('translate')
  for (const [word, count] of [
    ['translate', 0],
    ['trasnlate', 1],
    ['tranlate', 1],
    ['transslate', 1],
    ['translade', 1],
    ['trnaslaet', 2],
    ['', 9],
  ] as const) {
    assert.equal(mistakes(word), count, word)
  }
})

test('agrees with the definition for words of any length', async () => {
  const word = (minLength: number, maxLength: number) =>
    fc.array(fc.constantFrom('a', 'b', 'c', 'é', 'б'), { minLength, maxLength }).map((letters) => letters.join(''))
  await fc.assert(
    fc.property(word(1, COMPARED_CHARS_MAX), word(0, COMPARED_CHARS_MAX + 4), (a, b) => {
      assert.equal(mistakesFrom(a)(b), distance(a, b))
    }),
    cases(500),
  )
})
