import { Readable } from 'node:stream'
import type { EntityView } from '@rollcall/core'
import {
  AnyObject,
  type Call,
  field,
  inPath,
  inQuery,
  jsonAnswer,
  jsonText,
  pagesOf,
  payForList,
  type Route,
  route,
  type Values,
} from '@rollcall/gateway'
import { ok, type Result, slugOf } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { ALL_SERVICES, type Service, type ServiceCatalog } from '../instances/catalog.ts'
import type { InstanceIndexes } from '../instances/instance-index.ts'
import { tagsOf } from '../instances/labels.ts'
import type { BlockingQueries } from './blocking-queries.ts'
import { catalogEntry, healthEntry } from './entry.ts'
import { INSTANCE_FILTERS, WAITING } from './query.ts'

/** Tags listed per service. */
const TAGS_MAX = 1_000

const INSTANCE_ROUTES = [
  {
    id: 'listConsulInstances',
    endpoint: 'GET /v1/health/service/:service',
    summary: 'List the instances of a service with their status, as Consul does',
    entryOf: healthEntry,
    hasInactive: true,
  },
  {
    id: 'listConsulCatalog',
    endpoint: 'GET /v1/catalog/service/:service',
    summary: 'List the active instances of a service, as Consul does',
    entryOf: catalogEntry,
    hasInactive: false,
  },
] as const

const RULES = {
  access: 'everyone',
  cost: 'read',
  served: 'forwarded',
  needsReady: true,
  endless: { with: 'index' },
} as const

export const consulRoutes = (indexes: InstanceIndexes, queries: BlockingQueries): readonly Route[] => {
  /** Sends the text that `textOf` returns, after a change if the client waits for one. */
  const answer = async (
    { context, request, reply, query }: Call<unknown, Values<typeof WAITING>>,
    service: string,
    textOf: (catalog: ServiceCatalog) => AsyncIterable<string>,
  ): Promise<Result<unknown>> => {
    const catalog = await indexes.of(context.registry).catalog()
    const { callerAddress: address } = request
    const paid = payForList(context, address, catalog.sizeOf(service))
    if (!paid.ok) return paid
    const { index, wait: waitMs } = query
    if (index > 0) {
      const rejection = await queries.wait({ catalog, service, index, waitMs, address, response: reply.raw })
      if (rejection !== undefined) return rejection
      if (reply.raw.closed) {
        reply.hijack()
        return ok(undefined)
      }
    }
    reply.header('x-consul-index', catalog.indexOf(service))
    reply.header('x-consul-knownleader', 'true')
    reply.header('x-consul-lastcontact', '0')
    return jsonAnswer(reply, Readable.from(textOf(catalog)), 'application/json')
  }
  const services = route({
    id: 'listConsulServices',
    endpoint: 'GET /v1/catalog/services',
    ...RULES,
    query: inQuery(WAITING),
    docs: {
      summary: 'List the names and tags of active services, as Consul does',
      tag: 'search',
      responses: { 200: Type.Record(Type.String(), Type.Array(Type.String())) },
    },
    handler: (call) =>
      answer(call, ALL_SERVICES, (catalog) =>
        jsonText('{}', pagesOf(catalog.services), (page) => page.flatMap(listed)),
      ),
  })
  const instances = INSTANCE_ROUTES.map(({ id, endpoint, summary, entryOf, hasInactive }) =>
    route({
      id,
      endpoint,
      ...RULES,
      params: inPath({ service: field.convert(field.segment(), (name) => ok(slugOf(name) || name)) }),
      query: inQuery({ ...WAITING, ...INSTANCE_FILTERS }),
      docs: { summary, tag: 'search', responses: { 200: Type.Array(AnyObject) } },
      handler: (call) => {
        const { context, params, query } = call
        return answer(call, params.service, (catalog) =>
          jsonText('[]', instancesOf(catalog.services.get(params.service), hasInactive && !query.passing), (page) =>
            page
              .filter((entity) => hasTags(entity, query.tag))
              .map((entity) => JSON.stringify(entryOf(entity, context.cards))),
          ),
        )
      },
    }),
  )
  return [services, ...instances]
}

/** Returns an active service as a member of a JSON object. */
const listed = ([name, service]: readonly [string, Service]): readonly string[] => {
  if (service.tags.size === 0) return []
  const shown: string[] = []
  for (const tag of service.tags.keys()) {
    if (shown.length === TAGS_MAX) break
    if (tag !== '') shown.push(tag)
  }
  return [`${JSON.stringify(name)}:${JSON.stringify(shown)}`]
}

/**
 * Yields the active instances, then the inactive ones. Traefik combines `/v1/catalog/service`, which has only the first,
 * with `/v1/health/service` by position.
 */
async function* instancesOf(service: Service | undefined, hasInactive: boolean): AsyncGenerator<readonly EntityView[]> {
  if (service === undefined) return
  for (const status of hasInactive ? ['active', 'inactive'] : ['active'])
    for await (const page of pagesOf(service.entities.values())) yield page.filter((entity) => entity.status === status)
}

const hasTags = (entity: EntityView, wanted: readonly string[]): boolean => {
  if (wanted.length === 0) return true
  const own = new Set(tagsOf(entity).map((tag) => tag.toLowerCase()))
  return wanted.every((tag) => own.has(tag))
}
