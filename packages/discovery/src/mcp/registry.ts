/**
 * Active MCP servers in the format of the official MCP registry (API v0.1), for editors that accept its URL.
 */

import { type EntityView, routable } from '@rollcall/core'
import {
  AnyObject,
  type Call,
  entityInPath,
  field,
  filtersInQuery,
  type GatewayContext,
  inPath,
  jsonAnswer,
  protocolOf,
  type Route,
  type RouteDocs,
  route,
  type Values,
  warn,
  withoutEmpty,
} from '@rollcall/gateway'
import { fail, isSelected, ok, quoteText, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { find, PAGE_CURSOR } from '../find.ts'
import { SELECTION, selectorIn } from '../selection.ts'
import { hasVersion, isMcp, itemOf, type Release, releasesOf, serverOf, serversNamed } from './server-json.ts'

const LIMIT_DEFAULT = 50
const LIMIT_MAX = 100
const TEXT_CHARS_MAX = 200
/** Transitions after which an entity is new to the list or differs. */
const CHANGES: ReadonlySet<string> = new Set(['registered', 'updated', 'active'])
/** Transitions read for one request. Takes about 2 ms. */
const CHANGES_MAX = 10_000
const CARD_SCHEMA = 'https://static.modelcontextprotocol.io/schemas/v1/server-card.schema.json'

/** The format requires these headers in every response, not only after a preflight request. */
const HEADERS = {
  'access-control-allow-origin': '*',
  'access-control-allow-methods': 'GET, OPTIONS',
  'access-control-allow-headers': 'Authorization, Content-Type',
}
const RULES = { access: 'everyone', cost: 'read', served: 'forwarded', headers: HEADERS } as const

const docsOf = (summary: string): RouteDocs => ({
  summary,
  tag: 'search',
  responses: { 200: AnyObject },
  error: Type.Object({ error: Type.String() }),
})

const DELETED = {
  include_deleted: field.flag({ description: 'Not applied: the header X-Warning says so.' }),
}

const nameIgnored = ({ reply, query }: Call<unknown, Values<typeof DELETED>>): void => {
  if (query.include_deleted) warn(reply, ['include_deleted was ignored: only active servers are listed'])
}

const LIST_FIELDS = {
  search: field.text(TEXT_CHARS_MAX),
  cursor: PAGE_CURSOR,
  limit: field.limit(LIMIT_DEFAULT, LIMIT_MAX),
  updated_since: field.convert(
    field.text(TEXT_CHARS_MAX, {
      description: 'Only servers that changed or became active since. May return others too.',
    }),
    (text, name) => {
      // A plus sign that the client did not escape arrives as a space.
      const ms = /^\d{4}-/.test(text) ? Date.parse(text.replace(/ (?=\d\d:\d\d$)/, '+')) : Number.NaN
      if (text === '' || !Number.isNaN(ms)) return ok(ms)
      return fail('validation_failed', `invalid ${name}: expected an RFC 3339 time, got ${quoteText(text)}`)
    },
  ),
  ...DELETED,
  ...SELECTION,
}

export const mcpRegistryRoutes: readonly Route[] = [
  route({
    id: 'listMcpServers',
    endpoint: 'GET /v0.1/servers',
    ...RULES,
    query: filtersInQuery(LIST_FIELDS),
    docs: docsOf('List active MCP servers, as the MCP registry does'),
    handler: (call) => {
      nameIgnored(call)
      return servers(call.context, call.request.callerAddress, call.query)
    },
  }),
  route({
    id: 'listMcpServerVersions',
    endpoint: 'GET /v0.1/servers/:name/versions',
    ...RULES,
    needsReady: true,
    params: inPath({ name: field.segment() }),
    query: filtersInQuery(DELETED),
    docs: docsOf('List the versions of an MCP server'),
    handler: (call) => {
      const { context, reply, params } = call
      nameIgnored(call)
      const releases = releasesOf(serversNamed(context, params.name))
      const served = routable(releases.map(({ entity }) => entity))
      const items = releases
        .filter(({ entity }) => served.includes(entity))
        .map((one) => itemOf(one, context.settings.registryHost))
      return items.length === 0 ? notFound(reply) : ok({ servers: items, metadata: { count: items.length } })
    },
  }),
  route({
    id: 'getMcpServer',
    endpoint: 'GET /v0.1/servers/:name/versions/:version',
    ...RULES,
    needsReady: true,
    params: inPath({ name: field.segment(), version: field.segment() }),
    query: filtersInQuery(DELETED),
    docs: docsOf('Get an active MCP server by name'),
    handler: (call) => {
      const { context, reply, params } = call
      nameIgnored(call)
      const release = releasesOf(serversNamed(context, params.name)).find((one) => hasVersion(one, params.version))
      return release === undefined ? notFound(reply) : ok(itemOf(release, context.settings.registryHost))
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
      const card = {
        ...serverOf({ entity: entity.value, instances: [entity.value] }, context.settings.registryHost),
        $schema: CARD_SCHEMA,
      }
      return jsonAnswer(reply, JSON.stringify(card), 'application/mcp-server-card+json')
    },
  }),
]

/** The format of the registry, not ours. */
const notFound = (reply: Call['reply']): Result<object> => {
  reply.code(404)
  return ok({ error: 'Server not found' })
}

const servers = async (
  context: GatewayContext,
  caller: string,
  query: Values<typeof LIST_FIELDS>,
): Promise<Result<object>> => {
  const { search, cursor, limit, version } = query
  const isChanged = changedSince(context, query.updated_since)
  const selector = { ...selectorIn(query), version: undefined }
  const { labels, allTags } = selector
  const request = { text: search, tags: ['mcp'], limit, ...withoutEmpty({ cursor, labels, allTags }) }
  const isWanted = (entity: EntityView): boolean =>
    isMcp(entity, context.cards) && isSelected(entity.record.profile, selector)
  const known = new Map<string, readonly Release[]>()
  /** Returns the release that an entity describes, if it is asked for. Each is thus on one page only. */
  const releaseOf = (entity: EntityView): Release | undefined => {
    const service = entity.fqan === undefined ? undefined : entity.record.service?.id
    const releases =
      known.get(service ?? entity.id) ??
      releasesOf((service === undefined ? [entity] : context.registry.services.instances(service)).filter(isWanted))
    known.set(service ?? entity.id, releases)
    const release = releases.find((one) => one.entity.id === entity.id)
    return release?.instances.some(isChanged) && (version === '' || hasVersion(release, version)) ? release : undefined
  }
  const found = await find(context, caller, request, (entity) => releaseOf(entity) !== undefined)
  if (!found.ok) return found
  const { hits, next } = found.value
  return ok({
    servers: hits
      .flatMap(({ entity }) => releaseOf(entity) ?? [])
      .map((one) => itemOf(one, context.settings.registryHost)),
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
