/**
 * Active MCP servers in the format of the official MCP registry (API v0.1), for editors that accept its URL.
 */

import type { EntityView } from '@rollcall/core'
import {
  AnyObject,
  type Call,
  entityInPath,
  field,
  type GatewayContext,
  type HeldCards,
  inPath,
  inQuery,
  isoTime,
  jsonAnswer,
  protocolOf,
  type Route,
  type RouteDocs,
  route,
  type Values,
  withoutEmpty,
} from '@rollcall/gateway'
import { ok, type Result, slugOf } from '@rollcall/protocol'
import { find, PAGE_CURSOR } from '../find.ts'
import { domainOf, reversed } from '../host.ts'
import { endpointOf } from '../instances/address.ts'

const LIMIT_DEFAULT = 50
const LIMIT_MAX = 100
const TEXT_CHARS_MAX = 200
const TITLE_CHARS_MAX = 100
const ID_CHARS = 8
const ID_END = /[0-9a-f]{8}$/
const ID_STARTS = ['zns:', 'zns:svc:']
/** Entities read for a name. Few ids have this many digits in common. */
const SAME_START_MAX = 100
/** Transitions after which an entity is new to the list or differs. */
const CHANGES: ReadonlySet<string> = new Set(['registered', 'updated', 'active'])
/** Transitions read for one request. Takes about 2 ms. */
const CHANGES_MAX = 10_000
const SERVER_SCHEMA = 'https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json'
const CARD_SCHEMA = 'https://static.modelcontextprotocol.io/schemas/v2/server-card.schema.json'

/** The format requires these headers in every response, not only after a preflight request. */
const HEADERS = {
  'access-control-allow-origin': '*',
  'access-control-allow-methods': 'GET, OPTIONS',
  'access-control-allow-headers': 'Authorization, Content-Type',
}
const RULES = { access: 'everyone', cost: 'read', served: 'forwarded', headers: HEADERS } as const

const docsOf = (summary: string): RouteDocs => ({ summary, tag: 'search', responses: { 200: AnyObject } })

const LIST_FIELDS = {
  search: field.text(TEXT_CHARS_MAX),
  cursor: PAGE_CURSOR,
  limit: field.limit(LIMIT_DEFAULT, LIMIT_MAX),
  updated_since: field.text(TEXT_CHARS_MAX, {
    description: 'Only servers that changed or became active since. May return others too.',
  }),
}

export const mcpRegistryRoutes: readonly Route[] = [
  route({
    id: 'listMcpServers',
    endpoint: 'GET /v0.1/servers',
    ...RULES,
    query: inQuery(LIST_FIELDS),
    docs: docsOf('List active MCP servers, as the MCP registry does'),
    handler: ({ context, request, query }) => servers(context, request.callerAddress, query),
  }),
  route({
    id: 'listMcpServerVersions',
    endpoint: 'GET /v0.1/servers/:name/versions',
    ...RULES,
    needsReady: true,
    params: inPath({ name: field.segment() }),
    docs: docsOf('List the version of an MCP server'),
    handler: ({ context, reply, params }) => {
      const server = serverNamed(context, params.name)
      if (server === undefined) return notFound(reply)
      return ok({ servers: [itemOf(server, context.settings.registryHost)], metadata: { count: 1 } })
    },
  }),
  route({
    id: 'getMcpServer',
    endpoint: 'GET /v0.1/servers/:name/versions/:version',
    ...RULES,
    needsReady: true,
    params: inPath({ name: field.segment(), version: field.segment() }),
    docs: docsOf('Get an active MCP server by name'),
    handler: ({ context, reply, params }) => {
      const server = serverNamed(context, params.name)
      if (server === undefined || !['latest', versionOf(server)].includes(params.version)) return notFound(reply)
      return ok(itemOf(server, context.settings.registryHost))
    },
  }),
  route({
    id: 'getServerCard',
    endpoint: 'GET /v1/entities/:id/server-card',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: entityInPath,
    docs: { ...docsOf('Get the card of an MCP server'), tag: 'entities' },
    handler: async ({ context, reply, params }) => {
      const entity = await context.lookup.find(params.id, 'local')
      if (!entity.ok) return entity
      if (protocolOf(entity.value, context.cards) !== 'mcp') return notFound(reply)
      const card = { ...serverOf(entity.value, context.settings.registryHost), $schema: CARD_SCHEMA }
      return jsonAnswer(reply, JSON.stringify(card), 'application/mcp-server-card+json')
    },
  }),
]

/** The format of the registry, not ours. */
const notFound = (reply: Call['reply']): Result<object> => {
  reply.code(404)
  return ok({ error: 'Server not found' })
}

const isMcp = (entity: EntityView, cards: HeldCards): boolean =>
  protocolOf(entity, cards) === 'mcp' && endpointOf(entity) !== undefined

const servers = async (
  context: GatewayContext,
  caller: string,
  { search, cursor, limit, updated_since: since }: Values<typeof LIST_FIELDS>,
): Promise<Result<object>> => {
  const request = { text: search, tags: ['mcp'], limit, ...withoutEmpty({ cursor }) }
  const isChanged = changedSince(context, Date.parse(since))
  const found = await find(context, caller, request, (entity) => isMcp(entity, context.cards) && isChanged(entity))
  if (!found.ok) return found
  const { hits, next } = found.value
  return ok({
    servers: hits.map(({ entity }) => itemOf(entity, context.settings.registryHost)),
    metadata: { count: hits.length, ...(next === undefined ? {} : { nextCursor: next }) },
  })
}

/**
 * Returns a check that an entity joined the list or changed after a time. Its own time of update does not show that: it may
 * have become active later, or the update may have arrived later. Accepts all entities if the history does not reach back.
 */
const changedSince = ({ registry }: GatewayContext, sinceMs: number): ((entity: EntityView) => boolean) => {
  if (Number.isNaN(sinceMs)) return () => true
  const { transitions, completeSinceMs } = registry.history.find({ kinds: CHANGES, sinceMs, limit: CHANGES_MAX })
  if (completeSinceMs > sinceMs) return () => true
  const changed = new Set(transitions.map(({ id }) => id))
  return ({ id }) => changed.has(id)
}

/** Finds a server by its name in this format. A name without a handle ends with the first digits of the id. */
const serverNamed = (context: GatewayContext, name: string): EntityView | undefined => {
  const [space = '', own = ''] = name.split('/')
  const handle = space.slice(reversed(domainOf(context.settings.registryHost)).length + 1)
  if (handle !== '') {
    const entity = context.registry.names.resolve({ handle, name: own })
    return entity !== undefined && entity.status === 'active' && isMcp(entity, context.cards) ? entity : undefined
  }
  // With fewer digits, one request would read hundreds of entities.
  const digits = ID_END.exec(own)?.[0]
  if (digits === undefined) return undefined
  return ID_STARTS.flatMap((start) => {
    const idPrefix = start + digits
    return context.registry.entities.list({ idPrefix, limit: SAME_START_MAX, offset: 0 }).entities
  }).find(
    (entity) =>
      entity.status === 'active' &&
      isMcp(entity, context.cards) &&
      nameOf(entity, context.settings.registryHost) === name,
  )
}

const versionOf = ({ record }: EntityView): string => record.profile.version ?? '0.0.0'

const nameOf = ({ id, record, fqan }: EntityView, registryHost: string): string => {
  const space = reversed(domainOf(registryHost))
  const [, handle, name] = fqan?.split('/') ?? []
  if (handle !== undefined && name !== undefined) return `${space}.${handle}/${name}`
  return `${space}/${slugOf(record.name)}-${id.slice(-32).slice(0, ID_CHARS)}`
}

const serverOf = (entity: EntityView, registryHost: string) => {
  const { name, summary } = entity.record.profile
  return {
    $schema: SERVER_SCHEMA,
    name: nameOf(entity, registryHost),
    title: name.slice(0, TITLE_CHARS_MAX),
    // Editors reject the whole list if the first description is empty.
    description: (summary === '' ? name : summary).slice(0, TITLE_CHARS_MAX),
    version: versionOf(entity),
    remotes: [{ type: 'streamable-http', url: endpointOf(entity)?.url.href }],
  }
}

const itemOf = (entity: EntityView, registryHost: string) => ({
  server: serverOf(entity, registryHost),
  _meta: {
    'io.modelcontextprotocol.registry/official': {
      status: 'active',
      publishedAt: isoTime(entity.record.registeredAtMs),
      updatedAt: isoTime(entity.record.updatedAtMs),
      isLatest: true,
    },
    'internal.rollcall/liveness': {
      status: entity.status,
      lastHeartbeat: entity.lastBeatMs === undefined ? null : isoTime(entity.lastBeatMs),
      asOf: isoTime(entity.asOfMs),
    },
  },
})
