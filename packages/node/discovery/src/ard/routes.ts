/**
 * Active entities as a catalog that agents search (ARD 0.91): a manifest at a well-known address, which leads to the
 * search below `/ard`.
 */

import { AnyObject } from '@rollcall/answers'
import type { EntityView } from '@rollcall/core'
import {
  field,
  inBody,
  inOpenQuery,
  inPath,
  mapResult,
  type RouteDocs,
  type Values,
  withoutEmpty,
} from '@rollcall/http'
import type { RouteContext } from '@rollcall/module'
import { type Call, type Route, route } from '@rollcall/module'
import {
  ERRORS,
  fail,
  foldText,
  isJsonObject,
  isSelected,
  type Json,
  type JsonObject,
  ok,
  parseLabel,
  type Result,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { domainOf } from '../host.ts'
import { type Catalog, entryOf, idOfEntry } from './entry.ts'
import { CATALOG_EXPLORATION, CATALOG_LIST, CATALOG_SEARCH, textsOf, withInnerWarnings } from './query.ts'

const BUCKETS_MAX = 100
/** Best matches that facets count. Each takes about 30 µs. */
const EXPLORED_MAX = 200

/** Fields whose values compare without case, surrounding spaces and Unicode normalization. */
const FOLDED: ReadonlySet<string> = new Set(['displayName', 'tags', 'capabilities'])

/** Error codes of the ARD specification by HTTP status. */
const CODES: Readonly<Record<number, string>> = {
  400: 'INVALID_ARGUMENT',
  404: 'NOT_FOUND',
  422: 'INVALID_ARGUMENT',
  429: 'RATE_LIMIT_EXCEEDED',
}

const ArdError = Type.Object({ errorCode: Type.String(), message: Type.String() })

const sendArdFailure: NonNullable<Route['sendFailure']> = (reply, { code, message }) => {
  const status = ERRORS[code].http
  // The specification has no 422.
  return reply.code(status === 422 ? 400 : status).send({ errorCode: CODES[status] ?? 'INTERNAL_ERROR', message })
}

const RULES = { access: 'everyone', cost: 'read', served: 'forwarded', sendFailure: sendArdFailure } as const

const docsOf = (summary: string): RouteDocs => ({
  summary,
  tag: 'search',
  responses: { 200: AnyObject },
  error: ArdError,
})

const catalogOf = ({ info, settings, ports: { cards } }: RouteContext): Catalog => ({
  url: info.url.replace(/\/$/, ''),
  domain: domainOf(settings.node.registryHost),
  cards,
})

const IDENTIFIER = field.convert(field.segment(), (text) => {
  const id = idOfEntry(text)
  return id === undefined ? fail('malformed', 'invalid identifier: expected urn:air:…') : ok(id)
})

const manifestRoute = (id: string, endpoint: Route['endpoint']): Route =>
  route({
    id,
    endpoint,
    ...RULES,
    docs: docsOf('Get the catalog manifest (ARD)'),
    handler: ({ context, reply }) => {
      reply.header('cache-control', 'max-age=300')
      return ok(manifest(context.info.name, catalogOf(context)))
    },
  })

export const ardRoutes: readonly Route[] = [
  manifestRoute('getCatalogManifest', 'GET /.well-known/ard.json'),
  manifestRoute('getAiCatalogManifest', 'GET /.well-known/ai-catalog.json'),
  route({
    id: 'searchCatalog',
    endpoint: 'POST /ard/search',
    ...RULES,
    body: withInnerWarnings(inBody(CATALOG_SEARCH)),
    docs: docsOf('Search the catalog (ARD)'),
    handler: (call) => search(call),
  }),
  route({
    id: 'exploreCatalog',
    endpoint: 'POST /ard/explore',
    ...RULES,
    body: withInnerWarnings(inBody(CATALOG_EXPLORATION, 'empty')),
    docs: docsOf('Count the entries of the catalog by their fields (ARD)'),
    handler: (call) => explore(call),
  }),
  route({
    id: 'listCatalog',
    endpoint: 'GET /ard/agents',
    ...RULES,
    query: inOpenQuery(CATALOG_LIST),
    docs: docsOf('List the catalog (ARD)'),
    handler: async ({ context, request, query }) => {
      const catalog = catalogOf(context)
      if (!query.filter.ok) return query.filter
      const checks = query.filter.value.map((clause) =>
        typeof clause === 'function' ? clause : matches(clause, catalog),
      )
      const accepts = (entity: EntityView): boolean => checks.every((check) => check(entity))
      const found = await context.finder.routes({ context, request }, { text: '', ...pageOf(query) }, accepts)
      return mapResult(found, ({ hits, total, next }) => ({
        items: hits.map(({ entity }) => entryOf(entity, catalog)),
        ...(checks.length === 0 ? { total } : {}),
        ...tokenOf(next),
      }))
    },
  }),
  route({
    id: 'getCatalogEntry',
    endpoint: 'GET /ard/agents/:identifier',
    ...RULES,
    params: inPath({ identifier: IDENTIFIER }),
    docs: docsOf('Get an entry of the catalog (ARD)'),
    handler: async (call) =>
      mapResult(await call.context.finder.entity(call, call.params.identifier), ({ entity }) =>
        entryOf(entity, catalogOf(call.context)),
      ),
  }),
]

const manifest = (name: string, { url, domain }: Catalog) => ({
  specVersion: '1.0',
  host: { displayName: name },
  entries: [
    {
      identifier: `urn:air:${domain}:registry`,
      displayName: 'rollcall',
      type: 'application/ai-registry+json',
      url: `${url}/ard/`,
      description: 'Agents and services that are active now',
      representativeQueries: ['which agents are active', 'find an agent that can do this'],
    },
  ],
})

const search = async ({
  context,
  request,
  body,
}: Call<undefined, undefined, Values<typeof CATALOG_SEARCH>>): Promise<Result<object>> => {
  const catalog = catalogOf(context)
  const { query } = body
  const found = await context.finder.routes(
    { context, request },
    { ...query, ...pageOf(body) },
    matches(query.filter, catalog),
  )
  return mapResult(found, ({ hits, next }) => ({
    results: hits.map(({ entity, score }) => ({
      ...entryOf(entity, catalog),
      score: Math.min(100, Math.round(score * 100)),
      source: `${catalog.url}/ard/`,
    })),
    ...(body.federation === 'referrals' ? { referrals: [] } : {}),
    ...tokenOf(next),
  }))
}

const explore = async ({
  context,
  request,
  body: { query, resultType: facets },
}: Call<undefined, undefined, Values<typeof CATALOG_EXPLORATION>>): Promise<Result<object>> => {
  const catalog = catalogOf(context)
  const found = await context.finder.routes(
    { context, request },
    { ...query, limit: EXPLORED_MAX },
    matches(query.filter, catalog),
  )
  if (!found.ok) return found
  const entries = found.value.hits.map(({ entity }) => entryOf(entity, catalog))
  const buckets = [...facets].map(([name, facet]) => [name, bucketsOf(entries, name, facet)] as const)
  return ok({ resultType: 'facets', facets: Object.fromEntries(buckets) })
}

const pageOf = ({ pageSize: limit, pageToken: cursor }: { readonly pageSize: number; readonly pageToken: string }) => ({
  limit,
  ...withoutEmpty({ cursor }),
})

const bucketsOf = (entries: readonly JsonObject[], field: string, { limit, minCount }: JsonObject) => {
  const byKey = new Map<string, readonly [string, number]>()
  for (const entry of entries)
    for (const value of valuesAt(entry, field)) {
      const key = comparable(field, value)
      const [text, count] = byKey.get(key) ?? [value, 0]
      byKey.set(key, [text, count + 1])
    }
  const counts = byKey.values()
  const least = typeof minCount === 'number' ? minCount : 1
  const sorted = [...counts].filter(([, count]) => count >= least).sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1))
  const shown = sorted.slice(0, typeof limit === 'number' ? Math.max(0, Math.min(limit, BUCKETS_MAX)) : BUCKETS_MAX)
  const otherCount = sorted.slice(shown.length).reduce((sum, [, count]) => sum + count, 0)
  return { buckets: shown.map(([value, count]) => ({ value, count })), otherCount }
}

const tokenOf = (next: string | undefined) => (next === undefined ? {} : { pageToken: next })

/** Returns a check that an entry has one of the given values in every field of the filter. `allTags` and `label` need all. */
const matches =
  (filter: JsonObject, catalog: Catalog) =>
  (entity: EntityView): boolean => {
    const fields = Object.entries(filter)
    if (fields.length === 0) return true
    const entry = entryOf(entity, catalog)
    return fields.every(([name, wanted]) => {
      const { profile } = entity.record
      if (name === 'allTags') return isSelected(profile, { allTags: textsOf(wanted) })
      if (name === 'version') return textsOf(wanted).some((version) => isSelected(profile, { version }))
      if (name === 'label')
        return textsOf(wanted).every((text) => {
          const label = parseLabel(text)
          return label.ok && isSelected(profile, { labels: [label.value] })
        })
      const values = valuesAt(entry, name).map((value) => comparable(name, value))
      return textsOf(wanted).some((one) => values.includes(comparable(name, one)))
    })
  }

const comparable = (field: string, value: string): string =>
  // An older draft had another media type for MCP servers.
  FOLDED.has(field) ? foldText(value) : value.replace('mcp-server+json', 'mcp-server-card+json')

/** Returns the texts at a path such as `metadata.status`. `publisher` is the domain in the identifier. */
const valuesAt = (entry: JsonObject, path: string): readonly string[] => {
  if (path === 'publisher') return [String(entry.identifier).split(':')[2] ?? '']
  let value: Json | undefined = entry
  for (const key of path.split('.')) value = isJsonObject(value) && Object.hasOwn(value, key) ? value[key] : undefined
  return textsOf(value)
}
