/**
 * Services in the format of Consul, read only. An entity is an instance of the service that has its name.
 *
 * A request with the `index` of the last answer waits for another one (blocking query).
 */
import { Readable } from 'node:stream'
import type { EntityView } from '@rollcall/core'
import { slugOf } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { readyOr503 } from '../api/query.ts'
import type { GatewayContext } from '../context.ts'
import { sendFailure } from '../http/errors.ts'
import { payForList } from '../request-cost.ts'
import { responseSchemas } from '../views/schemas.ts'
import { BlockingQueries } from './blocking-queries.ts'
import { catalogEntry, healthEntry } from './consul-entry.ts'
import { type ConsulQuery, parseConsulQuery } from './consul-query.ts'
import { tagsOf } from './labels.ts'
import { jsonText, pagesOf } from './pages.ts'
import { ALL_SERVICES, type Service, type ServiceIndex } from './service-index.ts'

/** Tags listed per service. */
const TAGS_MAX = 1_000

const INSTANCE_ROUTES = [
  {
    path: '/v1/health/service/:service',
    summary: 'List the instances of a service with their status, as Consul does',
    entryOf: healthEntry,
    hasInactive: true,
  },
  {
    path: '/v1/catalog/service/:service',
    summary: 'List the active instances of a service, as Consul does',
    entryOf: catalogEntry,
    hasInactive: false,
  },
] as const

const tags = ['search']
const config = { endless: true, waitsWith: 'index' }
const anything = Type.Object({}, { additionalProperties: true })
const waiting = {
  index: Type.Optional(Type.String({ description: 'X-Consul-Index of the last answer: waits for another one.' })),
  wait: Type.Optional(Type.String({ description: 'Maximum time to wait, such as 30s. Default: 5m.' })),
}
const filters = {
  tag: Type.Optional(Type.Array(Type.String(), { description: 'Only instances with all of these tags.' })),
  passing: Type.Optional(Type.Boolean({ description: 'Only active instances.' })),
}

interface ListRoute {
  Querystring: Record<string, string | string[]>
}
interface ServiceRoute extends ListRoute {
  Params: { readonly service: string }
}

export const consulRoutes = (app: FastifyInstance, context: GatewayContext, index: ServiceIndex): void => {
  const queries = new BlockingQueries(context, index)
  app.addHook('preClose', async () => queries.end())

  /** Sends the text that `textOf` returns, after a change if the client waits for one. */
  const answer = async (
    request: FastifyRequest<ListRoute>,
    reply: FastifyReply,
    service: string,
    textOf: (query: ConsulQuery) => AsyncIterable<string>,
  ): Promise<FastifyReply> => {
    const query = parseConsulQuery(request.query)
    if (!query.ok) return sendFailure(reply, query)
    const ready = readyOr503(context)
    if (!ready.ok) return sendFailure(reply, ready)
    await index.ready()
    const { callerAddress: address } = request
    const paid = payForList(context, address, index.sizeOf(service))
    if (!paid.ok) return sendFailure(reply, paid)
    if (query.value.index > 0) {
      const rejection = await queries.wait({ ...query.value, service, address, response: reply.raw })
      if (rejection !== undefined) return sendFailure(reply, rejection)
      if (reply.raw.closed) return reply.hijack()
    }
    reply.header('x-consul-index', index.indexOf(service))
    reply.header('x-consul-knownleader', 'true')
    reply.header('x-consul-lastcontact', '0')
    return reply.type('application/json').send(Readable.from(textOf(query.value)))
  }

  app.get<ListRoute>(
    '/v1/catalog/services',
    {
      config,
      schema: {
        summary: 'List the names and tags of active services, as Consul does',
        tags,
        querystring: Type.Object(waiting),
        response: responseSchemas({ 200: Type.Record(Type.String(), Type.Array(Type.String())) }),
      },
    },
    (request, reply) =>
      answer(request, reply, ALL_SERVICES, () =>
        jsonText('{}', pagesOf(index.services), (page) => page.flatMap(listed)),
      ),
  )
  for (const { path, summary, entryOf, hasInactive } of INSTANCE_ROUTES) {
    const querystring = Type.Object({ ...waiting, ...filters })
    const schema = { summary, tags, querystring, response: responseSchemas({ 200: Type.Array(anything) }) }
    app.get<ServiceRoute>(path, { config, schema }, (request, reply) => {
      const service = slugOf(request.params.service) || request.params.service
      return answer(request, reply, service, (query) =>
        jsonText('[]', instancesOf(index.services.get(service), hasInactive && !query.isPassing), (page) =>
          page
            .filter((entity) => hasTags(entity, query.tags))
            .map((entity) => JSON.stringify(entryOf(entity, context.cards))),
        ),
      )
    })
  }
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
