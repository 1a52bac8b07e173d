/** `GET /v1/discovery/traefik`: active entities as configuration of Traefik, one host name per service. */

import { Readable } from 'node:stream'
import type { EntityView, Registry } from '@rollcall/core'
import {
  AnyObject,
  countOf,
  type EntityFilter,
  entityPages,
  filtersInQuery,
  jsonAnswer,
  jsonText,
  LIST_FILTERS,
  listFilterOf,
  nextIteration,
  PAGE,
  pagesOf,
  payForList,
  type Route,
  route,
} from '@rollcall/gateway'
import type { EntityId } from '@rollcall/protocol'
import { domainOf } from './host.ts'
import { endpointOf } from './instances/address.ts'
import type { Service } from './instances/catalog.ts'
import type { InstanceIndexes } from './instances/instance-index.ts'

export const traefikRoutes = (indexes: InstanceIndexes): readonly Route[] => [
  route({
    id: 'getTraefikConfiguration',
    endpoint: 'GET /v1/discovery/traefik',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: filtersInQuery(LIST_FILTERS),
    docs: { summary: 'Get active entities as configuration of Traefik', tag: 'search', responses: { 200: AnyObject } },
    handler: async ({ context, request, reply, query }) => {
      const { registry, settings } = context
      const paid = payForList(context, request.callerAddress, countOf(registry))
      if (!paid.ok) return paid
      const { services } = await indexes.of(registry).catalog()
      const accepts = await acceptsActive(registry, listFilterOf(query))
      const text = configuration(services, accepts, domainOf(settings.registryHost))
      return jsonAnswer(reply, Readable.from(text), 'application/json')
    },
  }),
]

type Accepts = (entity: EntityView) => boolean

const acceptsActive = async (registry: Registry, filter: EntityFilter): Promise<Accepts> => {
  const { type, category, developerId, developerHandle } = filter
  const ids = new Set<EntityId>()
  const hasDeveloper = developerId !== undefined || developerHandle !== undefined
  if (hasDeveloper)
    for (const page of entityPages(registry, filter)) {
      for (const { id } of page) ids.add(id)
      await nextIteration()
    }
  const wanted = category?.toLowerCase()
  return ({ id, status, record: { profile } }) =>
    status === 'active' &&
    (!hasDeveloper || ids.has(id)) &&
    (type === undefined || profile.type === type) &&
    (wanted === undefined || profile.category.toLowerCase() === wanted)
}

async function* configuration(
  services: ReadonlyMap<string, Service>,
  accepts: Accepts,
  domain: string,
): AsyncGenerator<string> {
  const names: string[] = []
  const servers = jsonText('{}', serversOf(services, accepts), (page) =>
    page.map(([name, texts]) => {
      names.push(name)
      // An agent expects its own host name in requests.
      return `"${name}":{"loadBalancer":{"passHostHeader":false,"servers":[${texts}]}}`
    }),
  )
  let start = '{"http":{"services":'
  for await (const text of servers) {
    // Traefik rejects empty objects at deeper levels.
    if (names.length === 0) {
      yield '{}'
      return
    }
    yield start + text
    start = ''
  }
  yield ',"routers":'
  yield* jsonText('{}', pagesOf(names), (page) =>
    page.map((name) => `"${name}":{"rule":"Host(\`${name}.${domain}\`)","service":"${name}"}`),
  )
  yield '}}'
}

/** Yields the names of services with the JSON text of their servers. */
async function* serversOf(
  services: ReadonlyMap<string, Service>,
  accepts: Accepts,
): AsyncGenerator<readonly (readonly [string, string])[]> {
  let page: (readonly [string, string])[] = []
  let read = 0
  // A service that ends and returns meanwhile moves to the end of the map. Traefik rejects a configuration that names it twice.
  for (const name of [...services.keys()]) {
    const servers: string[] = []
    for (const entity of services.get(name)?.entities.values() ?? []) {
      if (accepts(entity)) servers.push(JSON.stringify({ url: endpointOf(entity)?.url.origin }))
      if (++read % PAGE > 0) continue
      yield page
      page = []
      await nextIteration()
    }
    if (servers.length > 0) page.push([name, servers.join(',')])
  }
  yield page
}
