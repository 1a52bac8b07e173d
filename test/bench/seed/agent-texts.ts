/** Texts of invented agents, made of English words, so that search has as much to do as with real agents. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { JsonObject } from '@rollcall/protocol'

const TABLE = new URL('../../../packages/node/node/assets/word-vectors.bin.gz', import.meta.url)
const HEAD_BYTES = 8
const TOPICS = 2_000
const TOPIC_WORDS = 12
const BRANDS = 15_000
const HOSTS = 30_000
const SYLLABLES = ['ba', 'co', 'de', 'fi', 'go', 'ka', 'li', 'mo', 'na', 'pe', 'ro', 'su', 'ti', 've', 'xo', 'za']

/** Returns the English words of the table of word vectors, frequent ones first. */
const englishWords = (): string[] => {
  const bytes = gunzipSync(readFileSync(TABLE))
  const names = bytes.toString('utf8', HEAD_BYTES, HEAD_BYTES + bytes.readUInt32LE(4))
  return names.split('\n').filter((name) => /^[a-z]{4,}$/.test(name))
}

/** A sequence of numbers from 0 to 1 that is the same on every run (Lehmer). */
export const numbersFrom = (seed: number): (() => number) => {
  let state = (seed % 2_147_483_646) + 1
  return () => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
}

export class AgentTexts {
  readonly #words: readonly string[]

  /** `isLeftOut`: words that no invented agent has, so that none is a good answer to judged queries. */
  constructor(isLeftOut: (word: string) => boolean = () => false) {
    this.#words = englishWords().filter((word) => !isLeftOut(word))
  }

  /** Returns the fields in which search looks for words. Agents of one topic share most of their words. */
  fields(number: number): JsonObject {
    const next = numbersFrom(number * 7_919)
    next()
    const topic = Math.floor(TOPICS * next())
    const word = (): string => {
      const ofTopic = topic * TOPIC_WORDS + Math.floor(TOPIC_WORDS * next())
      const share = next() < 0.6 ? numbersFrom(ofTopic * 104_729)() : next()
      return this.#words[Math.floor(this.#words.length * share ** 2)] ?? ''
    }
    const [brand, last] = [brandOf(Math.floor(BRANDS * next())), capital(word())]
    const names = [`${brand} ${last} Agent`, `${brand}${last}Agent`, `${brand}-${last}-mcp`.toLowerCase(), last]
    return {
      name: names[Math.floor(names.length * next())] ?? last,
      entity_url: `https://${brand.toLowerCase()}-${number % HOSTS}.example/`,
      category: `category-${topic % 30}`,
      tags: [word(), word(), word()],
      summary: `${capital(word())} ${word()} and ${word()} for ${word()} ${word()}. Finds ${word()} with ${word()}, ${word()} or ${word()}.`,
    }
  }
}

/** Returns queries as people type them: one to `words` words of an agent, some unfinished or misspelled. */
export const typedQueries = (
  texts: AgentTexts,
  { count, words: most }: { readonly count: number; readonly words: number },
): string[] => {
  const next = numbersFrom(1)
  return Array.from({ length: count }, (_, number) => {
    const { name, summary } = texts.fields(number * 17)
    const words = `${name} ${summary}`.split(' ')
    const start = Math.floor(next() * words.length)
    const text = words.slice(start, start + 1 + Math.floor(next() * most)).join(' ')
    const cut = Math.floor(next() * text.length)
    return [text, text.slice(0, Math.max(3, cut)), text.slice(0, cut) + text.slice(cut + 1)][number % 3] ?? text
  })
}

const capital = (word: string): string => word.slice(0, 1).toUpperCase() + word.slice(1)

const brandOf = (number: number): string => {
  const next = numbersFrom(number * 15_485_863)
  next()
  const syllables = Array.from({ length: 2 + (number % 3) }, () => SYLLABLES[Math.floor(SYLLABLES.length * next())])
  return capital(syllables.join(''))
}
