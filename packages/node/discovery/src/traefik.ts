/** `GET /v1/discovery/traefik`: active entities as configuration of Traefik, one host name per service. */

import { Readable } from 'node:stream'
import { AnyObject } from '@rollcall/answers'
import { type EntityView, isRouted, type Registry, routable } from '@rollcall/core'
import {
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
} from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { type EntityId, foldText, isSelected } from '@rollcall/protocol'
import { domainOf } from './host.ts'
import { endpointOf } from './instances/address.ts'
import type { ServiceCatalog } from './instances/catalog.ts'
import { isOwnGroup } from './instances/groups.ts'
import type { InstanceIndex } from './instances/instance-index.ts'
import { SELECTION, selectorIn } from './selection.ts'

export const traefikRoutes = (instances: InstanceIndex): readonly Route[] => [
  route({
    id: 'getTraefikConfiguration',
    endpoint: 'GET /v1/discovery/traefik',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: filtersInQuery({ ...LIST_FILTERS, ...SELECTION }),
    docs: { summary: 'Get active entities as configuration of Traefik', tag: 'search', responses: { 200: AnyObject } },
    handler: async ({ context, request, reply, query }) => {
      const { registry, settings } = context
      const paid = payForList(context, request.callerAddress, countOf(registry))
      if (!paid.ok) return paid
      const catalog = await instances.catalog()
      const isListed = await acceptsActive(registry, listFilterOf(query))
      const selector = selectorIn(query)
      const accepts: Accepts = (entity) => isListed(entity) && isSelected(entity.record.profile, selector)
      const text = configuration(catalog, accepts, domainOf(settings.node.registryHost))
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
  const wanted = category === undefined ? undefined : foldText(category)
  return (entity) =>
    isRouted(entity) &&
    (!hasDeveloper || ids.has(entity.id)) &&
    (type === undefined || entity.record.profile.type === type) &&
    (wanted === undefined || foldText(entity.record.profile.category) === wanted)
}

/** A service with the JSON text of its servers. */
interface Routed {
  /** Key in the configuration. */
  readonly key: string
  readonly hosts: readonly string[]
  readonly servers: string
}

async function* configuration(catalog: ServiceCatalog, accepts: Accepts, domain: string): AsyncGenerator<string> {
  const routers: Omit<Routed, 'servers'>[] = []
  const services = jsonText('{}', routedOf(catalog, accepts), (page) =>
    page.map(({ servers, ...router }) => {
      routers.push(router)
      // An agent expects its own host name in requests.
      return `"${router.key}":{"loadBalancer":{"passHostHeader":false,"servers":[${servers}]}}`
    }),
  )
  let start = '{"http":{"services":'
  for await (const text of services) {
    // Traefik rejects empty objects at deeper levels.
    if (routers.length === 0) {
      yield '{}'
      return
    }
    yield start + text
    start = ''
  }
  yield ',"routers":'
  yield* jsonText('{}', pagesOf(routers), (page) =>
    page.map(({ key, hosts }) => {
      const rule = hosts.map((host) => `Host(\`${host}.${domain}\`)`).join(' || ')
      return `"${key}":{"rule":"${rule}","service":"${key}"}`
    }),
  )
  yield '}}'
}

async function* routedOf({ services, groups }: ServiceCatalog, accepts: Accepts): AsyncGenerator<readonly Routed[]> {
  let page: Routed[] = []
  let read = 0
  // Services and names can move meanwhile. Traefik rejects a configuration that has a key twice.
  const used = new Set<string>()
  for (const group of [...services.keys()]) {
    const accepted: EntityView[] = []
    for (const entity of services.get(group)?.entities.values() ?? []) {
      if (accepts(entity)) accepted.push(entity)
      if (++read % PAGE > 0) continue
      yield page
      page = []
      await nextIteration()
    }
    const servers: string[] = []
    for (const entity of routable(accepted)) {
      servers.push(JSON.stringify({ url: endpointOf(entity)?.origin }))
      if (servers.length % PAGE === 0) await nextIteration()
    }
    const names = groups.namesOf(group).filter((name) => !used.has(name))
    const [[name], [first]] = [names, accepted]
    if (name === undefined || first === undefined) continue
    for (const one of names) used.add(one)
    const hosts = name === group || !hasPermanentHost(first, group) ? names : [...names, group]
    page.push({ key: name.replace('.', '_'), hosts, servers: servers.join(',') })
  }
  yield page
}

/**
 * A name that its short label does not spell, such as `C# helper`, keeps its permanent label as a host, so that callers
 * can rely on it. For the other names that would double the rules that Traefik compares with each request.
 */
const hasPermanentHost = ({ record }: EntityView, group: string): boolean =>
  !isOwnGroup(group) && /[^a-z0-9 -]/i.test(record.name)
