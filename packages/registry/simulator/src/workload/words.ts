import type { SeededRandom } from '@rollcall/testkit'

/** Vocabulary of all profiles. It is small, so that several entities share each word. */
export const WORDS: readonly string[] = [
  'weather',
  'forecast',
  'translate',
  'summary',
  'invoice',
  'travel',
  'search',
  'price',
  'music',
  'health',
  'legal',
  'code',
]

export const drawWords = (random: SeededRandom, count: number): string[] =>
  Array.from({ length: count }, () => WORDS[random.below(WORDS.length)] ?? 'weather')
