/**
 * Counts the entities per category and tag. Reads all entities in pages and yields to the event loop between them.
 * Concurrent requests share one count, which is cached for 30 seconds.
 */

import type { Clock, Registry } from '@rollcall/core'
import { entityPages, nextIteration } from '@rollcall/http'
import { compareText, foldText } from '@rollcall/protocol'

const CACHE_MS = 30_000
/** Names in an answer. Anyone can register twenty new tags with each entity. */
const LISTED_MAX = 1_000
/** Names that are counted at a time. Beyond it, the rarest ones are forgotten. */
const COUNTED_MAX = 10_000

export interface Taxonomy {
  /** The most frequent ones, sorted by name. */
  readonly categories: Readonly<Record<string, number>>
  readonly tags: Readonly<Record<string, number>>
}

export class TaxonomyReader {
  readonly #registry: Registry
  readonly #clock: Clock
  #counting: Promise<Taxonomy> | undefined
  #countedMs = 0

  constructor(registry: Registry, clock: Clock) {
    this.#registry = registry
    this.#clock = clock
  }

  read(): Promise<Taxonomy> {
    const nowMs = this.#clock.monotonicMs()
    if (this.#counting === undefined || nowMs - this.#countedMs >= CACHE_MS) {
      this.#countedMs = nowMs
      this.#counting = this.#count()
    }
    return this.#counting
  }

  async #count(): Promise<Taxonomy> {
    const categories = new Map<string, Label>()
    const tags = new Map<string, Label>()
    for (const page of entityPages(this.#registry)) {
      for (const { record } of page) {
        add(categories, foldText(record.category), record.category)
        const distinct = new Map(record.profile.tags.toReversed().map((tag) => [foldText(tag), tag]))
        for (const [key, tag] of distinct) add(tags, key, tag)
      }
      await nextIteration()
    }
    return { categories: listed(categories), tags: listed(tags) }
  }
}

interface Label {
  /** The last of its spellings in the order of text, which prefers lowercase. */
  spelling: string
  count: number
}

const add = (labels: Map<string, Label>, key: string, written: string): void => {
  if (key === '') return
  const label = labels.get(key) ?? { spelling: '', count: 0 }
  const spelling = written === label.spelling ? written : written.trim().normalize('NFC')
  if (compareText(spelling, label.spelling) > 0) label.spelling = spelling
  if (++label.count === 1) labels.set(key, label)
  if (labels.size <= COUNTED_MAX) return
  for (const [other] of mostFrequent(labels).slice(COUNTED_MAX / 2)) labels.delete(other)
}

const mostFrequent = (labels: ReadonlyMap<string, Label>): (readonly [string, Label])[] =>
  [...labels].sort(([a, ofA], [b, ofB]) => ofB.count - ofA.count || compareText(a, b))

const listed = (labels: ReadonlyMap<string, Label>): Readonly<Record<string, number>> =>
  Object.fromEntries(
    mostFrequent(labels)
      .slice(0, LISTED_MAX)
      .map(([, { spelling, count }]) => [spelling, count] as const)
      .sort(([a], [b]) => compareText(a, b)),
  )
