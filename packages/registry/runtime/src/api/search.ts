/** Answers searches from the index of this node. */

import type {
  Clock,
  EntityWithTools,
  FilterVersion,
  Metrics,
  RegistryState,
  Search,
  SearchAnswer,
  SearchAnswerHit,
  SearchModel,
  ToolMatches,
  ToolSearch,
} from '@rollcall/core'
import {
  fail,
  ok,
  parseFqan,
  parseServiceId,
  type Result,
  type SearchRequest,
  type ServiceId,
  serviceIn,
} from '@rollcall/protocol'
import type { SearchQuery, SearchResult } from '@rollcall/search'
import type { Directory } from '../catalog/directory.ts'
import { meaningOf } from '../catalog/names.ts'
import type { ClusterHealth } from '../problems/cluster-health.ts'
import type { Peers } from '../replication/peers.ts'
import type { Filters } from '../search/filters.ts'
import type { Projection } from '../search/projection.ts'
import { INDEX_INCOMPLETE, type Readiness } from './readiness.ts'
import type { Views } from './views.ts'

export interface SearchServiceInit {
  readonly state: RegistryState
  readonly clock: Clock
  readonly metrics: Metrics
  readonly projection: Projection
  readonly filters: Filters
  readonly readiness: Readiness
  readonly directory: Directory
  readonly views: Views
  readonly health: Pick<ClusterHealth, 'searchModel'>
  readonly peers: Pick<Peers, 'announceModel'>
}

export class SearchService implements Search {
  readonly #init: SearchServiceInit

  constructor(init: SearchServiceInit) {
    this.#init = init
  }

  async query(request: SearchRequest): Promise<Result<SearchAnswer>> {
    const { clock, metrics, projection, views, readiness } = this.#init
    const rejected = readiness.rejectsReads()
    if (rejected !== undefined) return rejected
    if (!projection.isBuilt) return fail('node_not_ready', INDEX_INCOMPLETE)
    const startedMs = clock.monotonicMs()
    const resolved = this.#resolve(request)
    const isLookup = resolved?.text !== request.text
    const nowMs = clock.wallMs()
    const result = resolved === undefined ? EMPTY : projection.index.search({ nowMs, ...resolved })
    const isPartial = projection.index.hasUnreadTools && resolved !== undefined && readsTools(resolved)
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
    for (const { id, instances, score, evidence, breakdown, matched, matchedTools, cursor } of result.hits) {
      const view = views.find(id)
      if (view.ok) {
        const hit = { entity: view.value, instances, score, evidence, breakdown, matched, matchedTools, cursor }
        hits.push(isLookup ? { ...hit, score: 1, breakdown: { ...breakdown, text_relevance: 1 } } : hit)
      }
      if (clock.monotonicMs() - resumedMs < SLICE_MS) continue
      await new Promise<void>((resolve) => clock.schedule(0, resolve))
      resumedMs = clock.monotonicMs()
    }
    const { totalFound, nextCursor, weak, statistics } = result
    return ok({
      hits,
      totalFound,
      ...(inactiveFound === undefined ? {} : { inactiveFound }),
      ...(weak ? { weak } : {}),
      ...(isPartial ? { partial: isPartial } : {}),
      nextCursor,
      ...(statistics === undefined ? {} : { statistics: { isNamed: isLookup, ...statistics } }),
      asOfMs: Math.round(nowMs),
    })
  }

  tools(request: ToolSearch): Result<ToolMatches> {
    const { clock, metrics, projection, readiness } = this.#init
    const rejected = readiness.rejectsReads()
    if (rejected !== undefined) return rejected
    if (!projection.isBuilt) return fail('node_not_ready', INDEX_INCOMPLETE)
    const startedMs = clock.monotonicMs()
    const found = projection.index.searchTools(request)
    metrics.observe('search_seconds', (clock.monotonicMs() - startedMs) / 1000)
    return ok({ ...found, isPartial: projection.index.hasUnreadTools })
  }

  toolLists(): Iterable<EntityWithTools> {
    return this.#init.projection.index.toolLists()
  }

  reportModel(model: SearchModel): void {
    this.#init.health.searchModel = model
    this.#init.peers.announceModel(model.fingerprint)
  }

  filter(known: readonly string[]): Result<FilterVersion> {
    const { readiness, filters } = this.#init
    const rejected = readiness.rejectsReads()
    if (rejected !== undefined) return rejected
    const version = filters.read(known)
    return version === undefined ? fail('node_not_ready', INDEX_INCOMPLETE) : ok(version)
  }

  /** Replaces names by ids, and a text that names a service by a filter. Returns undefined if nothing can match. */
  #resolve({ service, ...request }: SearchRequest): Omit<SearchQuery, 'nowMs'> | undefined {
    const { state, directory } = this.#init
    const resolved = directory.resolveHandle(request)
    if (resolved === undefined) return undefined
    const query = { serviceCreatedMs: (id: ServiceId) => state.services.get(id)?.registeredAtMs, ...resolved }
    // A bare name in the text is a word to search for.
    const named = (parseFqan(request.text) ?? parseServiceId(request.text.trim())) && this.#declaredNamed(request.text)
    if (service === undefined) return named === undefined ? query : { ...query, text: '', serviceId: named }
    const serviceId = this.#declaredNamed(service)
    if (serviceId === undefined || (named ?? serviceId) !== serviceId) return undefined
    return { ...query, text: named === undefined ? request.text : '', serviceId }
  }

  /** The index joins only the instances of declared services. */
  #declaredNamed(text: string): ServiceId | undefined {
    const [head] = meaningOf(this.#init.state, this.#init.directory, text).heads
    return serviceIn(head)?.id ?? parseServiceId(text.trim())
  }
}

/**
 * Time after which other requests run. Reached only if the profiles of the hits are not in memory, as after a start:
 * parsing one takes up to 10 ms.
 */
const SLICE_MS = 5

const readsTools = ({ text, tool, skills = [] }: Pick<SearchRequest, 'text' | 'tool' | 'skills'>): boolean =>
  text !== '' || tool !== undefined || skills.length > 0

const EMPTY: SearchResult = { hits: [], totalFound: 0 }

const PROBLEMS = {
  cursor_invalid: 'invalid cursor: expected that of the previous page of the same search',
  page_too_deep: 'offset + limit is too large; follow next_cursor instead',
} as const
