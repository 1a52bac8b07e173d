/**
 * MCP servers in the format of the official MCP registry (API v0.1), for editors that accept its URL.
 */

import { AnyObject } from '@rollcall/answers'
import { entityInPath, field, inOpenQuery, inPath, jsonAnswer, type RouteDocs } from '@rollcall/http'
import type { RouteContext } from '@rollcall/module'
import { type Call, type Route, route } from '@rollcall/module'
import { declaredProtocols, fail, foldText, ok, quoteText, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { PAGE_CURSOR, SELECTION, selectorIn } from '../selection.ts'
import { deletedOf, hasVersion, listedOf, releasesOf, removedByName } from './releases.ts'
import type { LazyServerIndex } from './server-index.ts'
import { itemOf, serverOf } from './server-json.ts'
import { listServers } from './server-list.ts'

const LIMIT_DEFAULT = 50
const LIMIT_MAX = 100
const TEXT_CHARS_MAX = 200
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
  include_deleted: field.flag({ description: 'Also the servers that this node saw removed.' }),
}

const LIST_FIELDS = {
  search: field.text(TEXT_CHARS_MAX, { description: 'Any part of a name.' }),
  cursor: PAGE_CURSOR,
  limit: field.limit(LIMIT_DEFAULT, LIMIT_MAX),
  updated_since: field.convert(
    field.text(TEXT_CHARS_MAX, {
      description: 'Only servers that changed, became active or were deleted since. May return others too.',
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

export const mcpRegistryRoutes = (servers: LazyServerIndex): readonly Route[] => [
  route({
    id: 'listMcpServers',
    endpoint: 'GET /v0.1/servers',
    ...RULES,
    needsReady: true,
    query: inOpenQuery(LIST_FIELDS),
    docs: docsOf('List MCP servers, as the MCP registry does'),
    handler: async ({ context, request, reply, query }) => {
      const page = await listServers({ context, request }, await servers.get(), {
        ...query,
        selector: { ...selectorIn(query), version: undefined },
        sinceMs: query.updated_since,
        withDeleted: query.include_deleted || !Number.isNaN(query.updated_since),
      })
      return page.ok ? jsonAnswer(reply, page.value) : page
    },
  }),
  route({
    id: 'listMcpServerVersions',
    endpoint: 'GET /v0.1/servers/:name/versions',
    ...RULES,
    needsReady: true,
    params: inPath({ name: field.segment() }),
    query: inOpenQuery(DELETED),
    docs: docsOf('List the versions of an MCP server'),
    handler: async ({ context, reply, params, query }) => {
      const { releases, deleted } = await named(servers, context, { ...params, ...query })
      const listed = listedOf(releases)
      const shown = [...(listed.length > 0 ? listed : releases), ...deleted]
      const items = shown.map((one) => itemOf(one, context.settings.node.registryHost))
      return items.length === 0 ? notFound(reply) : ok({ servers: items, metadata: { count: items.length } })
    },
  }),
  route({
    id: 'getMcpServer',
    endpoint: 'GET /v0.1/servers/:name/versions/:version',
    ...RULES,
    needsReady: true,
    params: inPath({ name: field.segment(), version: field.segment() }),
    query: inOpenQuery(DELETED),
    docs: docsOf('Get an MCP server by name, also while it is down'),
    handler: async ({ context, reply, params, query }) => {
      const { releases, deleted } = await named(servers, context, { ...params, ...query })
      const release = [...releases, ...deleted].find((one) => hasVersion(one, params.version))
      return release === undefined ? notFound(reply) : ok(itemOf(release, context.settings.node.registryHost))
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
    handler: async ({ context, request, reply, params }) => {
      const found = await context.finder.entity({ context, request }, params.id)
      if (!found.ok) return found
      const { entity } = found.value
      if (!declaredProtocols(entity.record.profile).includes('mcp')) return notFound(reply)
      const [release] = releasesOf([entity], await servers.get())
      const card = { ...(release && serverOf(release, context.settings.node.registryHost)), $schema: CARD_SCHEMA }
      return jsonAnswer(reply, JSON.stringify(card), 'application/mcp-server-card+json')
    },
  }),
]

/** The format of the registry, not ours. */
const notFound = (reply: Call['reply']): Result<object> => {
  reply.code(404)
  return ok({ error: 'Server not found' })
}

const named = async (
  servers: LazyServerIndex,
  context: RouteContext,
  asked: { readonly name: string; readonly include_deleted: boolean },
) => {
  const [index, name] = [await servers.get(), foldText(asked.name)]
  const releases = releasesOf(index.entitiesOf(name), index)
  const removed = asked.include_deleted ? context.registry.tools.removedServers() : []
  return {
    releases,
    deleted: deletedOf(removedByName(removed, context.settings.node.registryHost).get(name) ?? [], releases),
  }
}
