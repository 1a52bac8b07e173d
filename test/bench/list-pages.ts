/** Requests for single pages, as the tools of other projects send them. */
import { type EntityRecord, type JsonObject, slugOf } from '@rollcall/protocol'

export interface PageRequest {
  readonly path: string
  /** Sent with POST. */
  readonly body?: JsonObject
}

export interface PageKind {
  readonly what: string
  /** Returns the next request, for one of the entities. `previous` is the last answer. */
  readonly request: (entity: EntityRecord, previous: JsonObject) => PageRequest
}

/** Returns three words of the summary, as a question would contain them. */
const questionFor = ({ profile }: EntityRecord): string => profile.summary.split(' ').slice(0, 4).join(' ')

const toolCall = (args: JsonObject): PageRequest => ({
  path: '/mcp',
  body: { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'search_agents', arguments: args } },
})

const ardSearch = (text: string, filter: JsonObject): PageRequest => ({
  path: '/ard/search',
  body: { query: { text, filter }, pageSize: 10 },
})

const A2A_TYPE = { type: ['application/a2a-agent-card+json'] }

const following = (name: string, token: unknown): string =>
  typeof token === 'string' ? `&${name}=${encodeURIComponent(token)}` : ''

export const PAGE_KINDS: readonly PageKind[] = [
  {
    what: 'services, first page of the dashboard',
    request: () => ({ path: '/v1/services?implied=true&sort=worst&idle=false&limit=50' }),
  },
  {
    what: 'ARD, list',
    request: (_, { pageToken }) => ({ path: `/ard/agents?pageSize=100${following('pageToken', pageToken)}` }),
  },
  { what: 'ARD, search', request: (entity) => ardSearch(questionFor(entity), {}) },
  { what: 'ARD, search for A2A agents', request: (entity) => ardSearch(questionFor(entity), A2A_TYPE) },
  {
    what: 'ARD, count by tag',
    request: (entity) => ({
      path: '/ard/explore',
      body: { query: { text: questionFor(entity) }, resultType: { facets: [{ field: 'tags' }, { field: 'type' }] } },
    }),
  },
  {
    what: 'MCP registry, list',
    request: (_, { metadata }) => {
      const cursor =
        typeof metadata === 'object' && metadata !== null && 'nextCursor' in metadata && metadata.nextCursor
      return { path: `/v0.1/servers?limit=100${following('cursor', cursor)}` }
    },
  },
  {
    what: 'MCP registry, search',
    request: (entity) => ({ path: `/v0.1/servers?limit=50&search=${encodeURIComponent(questionFor(entity))}` }),
  },
  {
    what: 'MCP registry, one server',
    request: ({ id, profile }) => {
      const name = `internal.rollcall/${slugOf(profile.name)}-${id.slice(-32).slice(0, 8)}`
      return { path: `/v0.1/servers/${encodeURIComponent(name)}/versions/latest` }
    },
  },
  { what: 'MCP server, search', request: (entity) => toolCall({ query: questionFor(entity) }) },
  {
    what: 'MCP server, search for A2A agents',
    request: (entity) => toolCall({ query: questionFor(entity), protocol: 'a2a' }),
  },
  {
    what: 'Consul, instances of a service',
    request: ({ profile }) => ({ path: `/v1/health/service/${slugOf(profile.name)}?passing` }),
  },
  { what: 'key set', request: ({ id }) => ({ path: `/v1/entities/${encodeURIComponent(id)}/jwks.json` }) },
  { what: 'server card', request: ({ id }) => ({ path: `/v1/entities/${encodeURIComponent(id)}/server-card` }) },
]
