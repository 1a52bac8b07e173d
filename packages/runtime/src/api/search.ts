/** Answers searches from the index of this node. */
import type { Clock, Metrics, Search, SearchAnswer, SearchAnswerHit } from '@rollcall/core'
import { fail, ok, type Result, type SearchRequest } from '@rollcall/protocol'
import type { Projection } from '../search/projection.ts'
import type { Directory } from './directory.ts'
import { INDEX_INCOMPLETE, type Readiness } from './readiness.ts'
import type { Views } from './views.ts'

export interface SearchServiceInit {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly projection: Projection
  readonly readiness: Readiness
  readonly directory: Directory
  readonly views: Views
}

export class SearchService implements Search {
  readonly #init: SearchServiceInit

  constructor(init: SearchServiceInit) {
    this.#init = init
  }

  async query(request: SearchRequest): Promise<Result<SearchAnswer>> {
    const { clock, metrics, projection, directory, views, readiness } = this.#init
    const rejected = readiness.rejectsReads()
    if (rejected !== undefined) return rejected
    if (!projection.isBuilt) return fail('node_not_ready', INDEX_INCOMPLETE)
    const startedMs = clock.monotonicMs()
    const resolved = directory.resolveHandle(request)
    const nowMs = clock.wallMs()
    const result = resolved === undefined ? EMPTY : projection.index.search({ nowMs, ...resolved })
    const isFirstPage = request.cursor === undefined && request.offset === 0
    const isEmpty =
      resolved?.status === 'active' && result.totalFound === 0 && result.problem === undefined && isFirstPage
    const inactiveFound = isEmpty
      ? projection.index.search({ nowMs, ...resolved, status: 'inactive', limit: 0, offset: 0 }).totalFound
      : undefined
    metrics.observe('search_seconds', (clock.monotonicMs() - startedMs) / 1000)
    if (result.problem !== undefined) return fail('validation_failed', PROBLEMS[result.problem])
    const hits: SearchAnswerHit[] = []
    let resumedMs = clock.monotonicMs()
    for (const { id, score, breakdown, matched, cursor } of result.hits) {
      const view = views.find(id)
      if (view.ok) hits.push({ entity: view.value, score, breakdown, matched, cursor })
      if (clock.monotonicMs() - resumedMs < SLICE_MS) continue
      await new Promise<void>((resolve) => clock.schedule(0, resolve))
      resumedMs = clock.monotonicMs()
    }
    const { totalFound, nextCursor } = result
    return ok({
      hits,
      totalFound,
      ...(inactiveFound === undefined ? {} : { inactiveFound }),
      nextCursor,
      asOfMs: Math.round(nowMs),
    })
  }
}

/**
 * Time after which other requests run. Reached only if the profiles of the hits are not in memory, as after a start:
 * parsing one takes up to 10 ms.
 */
const SLICE_MS = 5

const EMPTY = { hits: [], totalFound: 0, nextCursor: undefined, problem: undefined } as const

const PROBLEMS = {
  cursor_invalid: 'invalid cursor: expected that of the previous page of the same search',
  page_too_deep: 'offset + limit is too large; follow next_cursor instead',
} as const
