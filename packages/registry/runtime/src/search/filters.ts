/**
 * Bloom filter over the ids and terms of all entities, which linked registries read (F2).
 *
 * It has no false negatives: new terms are added at once, also to a filter that is being rebuilt. Terms that left remain until the
 * next rebuild.
 */
import type { Clock, FilterVersion, Log, Metrics } from '@rollcall/core'
import { BloomFilter } from '@rollcall/search'
import { inSlices } from '../engine/slices.ts'
import { FilterVersions } from './filter-versions.ts'
import type { Projection } from './projection.ts'

/** Terms after which other work runs. A search waits for several such slices. */
const SLICE_TERMS = 200
/** A filter keeps its size while the terms stay between these multiples of their number, so that readers need only its changes. */
const [SHRINK_BELOW, GROW_ABOVE] = [0.5, 1.1]

export interface FiltersInit {
  readonly projection: Pick<Projection, 'isBuilt' | 'terms' | 'termCount'>
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly falsePositiveRate: number
  /** Differs for each start of each node. */
  readonly run: string
}

export class Filters {
  readonly #init: FiltersInit
  readonly #versions: FilterVersions
  #own: BloomFilter | undefined
  /** The filter that is being built. */
  #next: BloomFilter | undefined
  #expectedTerms = 0
  #hasChanged = false

  constructor(init: FiltersInit) {
    this.#init = init
    this.#versions = new FilterVersions(init.run)
  }

  /** Undefined until the first rebuild. */
  get own(): BloomFilter | undefined {
    return this.#own
  }

  add(term: string): void {
    this.#next?.add(term)
    const own = this.#own
    if (own === undefined) return
    const { size } = own
    own.add(term)
    if (own.size > size) this.#hasChanged = true
  }

  /** Returns the current version, with its changes since one of `known`. Undefined until the first rebuild. */
  read(known: readonly string[]): FilterVersion | undefined {
    const own = this.#own
    if (this.#hasChanged && own !== undefined) this.#versions.update(own.bits)
    this.#hasChanged = false
    // Beyond its capacity, a filter has more false positives than configured. That matters only if someone reads it (F2a).
    if (own !== undefined && own.size > own.capacity) this.#init.clock.schedule(0, () => void this.rebuild())
    return this.#versions.read(known)
  }

  /** Does nothing until the projection is built, or while another rebuild runs. */
  async rebuild(): Promise<void> {
    const { projection, clock, log, metrics, falsePositiveRate } = this.#init
    if (!projection.isBuilt || this.#next !== undefined) return
    const startedMs = clock.monotonicMs()
    const { termCount } = projection
    if (termCount < SHRINK_BELOW * this.#expectedTerms || termCount > GROW_ABOVE * this.#expectedTerms)
      this.#expectedTerms = termCount
    const next = new BloomFilter(this.#expectedTerms, falsePositiveRate)
    this.#next = next
    try {
      await inSlices(clock, projection.terms(), (term) => next.add(term), SLICE_TERMS)
      this.#own = next
      this.#hasChanged = true
      metrics.observe('bloom_rebuild_seconds', (clock.monotonicMs() - startedMs) / 1000)
      metrics.gauge('bloom_fill_ratio', next.fillRatio)
    } catch (error) {
      log.error('filter rebuild failed; keeping the old filter', { error })
    } finally {
      this.#next = undefined
    }
  }
}
