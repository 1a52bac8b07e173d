/** Seeded choices. */
import assert from 'node:assert/strict'
import type { SeededRandom } from '@rollcall/testkit'

export const pick = <T>(random: SeededRandom, choices: readonly T[]): T =>
  choices[random.below(choices.length)] ?? assert.fail('no choices to pick from')

export const shuffled = <T>(random: SeededRandom, choices: readonly T[]): T[] => {
  const left = [...choices]
  return choices.flatMap(() => left.splice(random.below(left.length), 1))
}
