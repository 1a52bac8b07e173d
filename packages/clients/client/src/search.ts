/** Builds search requests for `GET /v1/search` and iterates over result pages. */
import type { EntityType, Status } from '@rollcall/protocol'
import type { SearchHit, SearchPage } from './answers.ts'

/** Conditions that select instances. All of them must hold. */
export interface Selection {
  readonly version?: string
  /** Matches entities with all these labels: `{ env: 'prod' }` or `['env:prod']`. */
  readonly labels?: Readonly<Record<string, string>> | readonly string[]
  /** Matches entities with any of these tags. */
  readonly tags?: readonly string[]
  /** Matches entities with all these tags. */
  readonly allTags?: readonly string[]
}

export const selectionParams = (
  { version, labels = [], tags = [], allTags = [] }: Selection,
  params = new URLSearchParams(),
): URLSearchParams => {
  for (const tag of tags) params.append('tag', tag)
  for (const tag of allTags) params.append('all_tags', tag)
  const texts = Array.isArray(labels) ? labels : Object.entries(labels).map(([key, value]) => `${key}:${value}`)
  for (const label of texts) params.append('label', label)
  if (version !== undefined) params.set('version', version)
  return params
}

export interface SearchQuery extends Selection {
  /** Search words. Without any, all entities are listed. */
  readonly query?: string
  /** Default `active`. `online` and `offline` are Zynd's names for `active` and `inactive`. */
  readonly status?: Status | 'any' | 'online' | 'offline'
  /** Matches entities of this category. Several, separated by commas: any of them. */
  readonly category?: string
  /** Matches entities with any of these tags. */
  readonly tags?: readonly string[]
  readonly type?: EntityType
  /** Matches entities with this name, ignoring case. */
  readonly name?: string
  /** Matches entities with a tool or skill of this name, ignoring case. */
  readonly tool?: string
  /** Also searches the linked registries of the node. */
  readonly federated?: boolean
  /** Matches the instances of this service: its name, `handle/name` or id. */
  readonly service?: string
  /** With `service`, all instances of a service are one hit. */
  readonly group?: 'service'
  /** With `group`, so are the watched entries of an implied service, within each page. */
  readonly implied?: boolean
  /** Hits per page. The node has a default and a maximum. */
  readonly limit?: number
  /** `next_cursor` of the previous page. */
  readonly cursor?: string
}

export interface LookupOptions {
  readonly consistency?: 'local' | 'fresh'
  readonly federated?: boolean
  readonly registry?: string
}

export const lookupQuery = (options: LookupOptions): string => {
  const params = new URLSearchParams()
  for (const name of ['consistency', 'federated', 'registry'] as const)
    if (options[name] !== undefined) params.set(name, String(options[name]))
  return String(params) === '' ? '' : `?${params}`
}

export const searchPath = (query: SearchQuery): string => {
  const { query: text, limit, ...rest } = query
  const params = new URLSearchParams()
  if (text !== undefined) params.set('q', text)
  for (const name of ['status', 'category', 'type', 'name', 'tool', 'service', 'group', 'cursor'] as const) {
    const value = rest[name]
    if (value !== undefined) params.set(name, value)
  }
  if (query.federated === true) params.set('federated', 'true')
  if (query.implied === true) params.set('implied', 'true')
  selectionParams(query, params)
  if (limit !== undefined) params.set('limit', String(limit))
  const search = params.toString()
  return search === '' ? '/v1/search' : `/v1/search?${search}`
}

/**
 * Iterates over the hits of all pages. Returns each entity once, because hits can move between pages. Stops if a page
 * refers to itself.
 */
export async function* searchPages(
  query: SearchQuery,
  fetchPage: (query: SearchQuery) => Promise<SearchPage>,
): AsyncGenerator<SearchHit> {
  const seen = new Set<string>()
  let cursor = query.cursor
  for (;;) {
    const page = await fetchPage(cursor === undefined ? query : { ...query, cursor })
    for (const hit of page.results) {
      if (!seen.has(hit.entity_id)) yield hit
      seen.add(hit.entity_id)
    }
    if (page.next_cursor === undefined || page.next_cursor === cursor) return
    cursor = page.next_cursor
  }
}
