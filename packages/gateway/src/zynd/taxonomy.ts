/**
 * Counts the entities per category and tag. Reads all entities in pages and yields to the event loop between them.
 * Concurrent requests share one count, which is cached for 30 seconds.
 */

import type { Clock, Registry } from '@rollcall/core'
import { compareText } from '@rollcall/protocol'
import { entityPages } from '../paging/entity-pages.ts'
import { nextIteration } from '../paging/pages.ts'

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
    const categories = new Map<string, number>()
    const tags = new Map<string, number>()
    for (const page of entityPages(this.#registry)) {
      for (const { record } of page) {
        add(categories, record.category)
        for (const tag of new Set(record.profile.tags)) add(tags, tag)
      }
      await nextIteration()
    }
    return { categories: listed(categories), tags: listed(tags) }
  }
}

const add = (counts: Map<string, number>, name: string): void => {
  if (name === '') return
  counts.set(name, (counts.get(name) ?? 0) + 1)
  if (counts.size <= COUNTED_MAX) return
  for (const [other] of mostFrequent(counts).slice(COUNTED_MAX / 2)) counts.delete(other)
}

const mostFrequent = (counts: ReadonlyMap<string, number>): (readonly [string, number])[] =>
  [...counts].sort(([a, ofA], [b, ofB]) => ofB - ofA || compareText(a, b))

const listed = (counts: ReadonlyMap<string, number>): Readonly<Record<string, number>> =>
  Object.fromEntries(
    mostFrequent(counts)
      .slice(0, LISTED_MAX)
      .sort(([a], [b]) => compareText(a, b)),
  )
