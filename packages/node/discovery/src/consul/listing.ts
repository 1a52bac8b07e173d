/** Chooses the entries of Consul's lists. */
import { type EntityView, isFallback, isRouted, onePerInstance, preferHealthy } from '@rollcall/core'
import { PAGE, pagesOf } from '@rollcall/http'
import { foldText } from '@rollcall/protocol'
import { endpointOf } from '../instances/address.ts'
import type { Service, ServiceCatalog } from '../instances/catalog.ts'
import { type CheckState, nodeEntry, type Shown } from '../instances/consul-entry.ts'
import { isOwnGroup } from '../instances/groups.ts'
import { isIdLabel, tagsOf } from '../instances/labels.ts'

/** Tags listed per service. */
const TAGS_MAX = 1_000

export type Accepts = (shown: Shown) => boolean

/**
 * Returns the accepted instances of a service: passing ones first, critical ones last. Traefik combines
 * `/v1/catalog/service`, which has only the first, with `/v1/health/service` by position.
 */
export const instancesOf = async (found: Service | undefined, service: string, accepts: Accepts): Promise<Shown[]> => {
  const entities = [...(found?.entities.values() ?? [])]
  const inState = async (state: CheckState, fits: (entity: EntityView) => boolean): Promise<EntityView[]> => {
    const accepted: EntityView[] = []
    for await (const page of pagesOf(entities.filter(fits)))
      accepted.push(...page.filter((entity) => accepts({ entity, service, state })))
    return accepted
  }
  const passing = new Set(preferHealthy(await inState('passing', isRouted)))
  const warning = await inState('warning', (entity) => isFallback(entity) && !passing.has(entity))
  const critical = await inState('critical', (entity) => !isRouted(entity))
  return onePerInstance([...passing, ...warning, ...critical]).map((entity) => ({
    entity,
    service,
    state: passing.has(entity) ? 'passing' : isRouted(entity) ? 'warning' : 'critical',
  }))
}

/** Yields the instances of all services. Each appears once, under the shortest name of its service. */
export async function* allInstances({ services, groups }: ServiceCatalog): AsyncGenerator<readonly Shown[]> {
  for await (const page of pagesOf([...services]))
    for (const [group, service] of page) {
      if (isOwnGroup(group)) continue
      const instances = await instancesOf(service, groups.namesOf(group)[0] ?? group, () => true)
      if (instances.length < PAGE) yield instances
      else yield* pagesOf(instances)
    }
}

/** Yields the hosts of all instances. */
export async function* nodesOf(catalog: ServiceCatalog): AsyncGenerator<readonly object[]> {
  const hosts = new Set<string>()
  for await (const page of allInstances(catalog))
    for (const { entity } of page) hosts.add(endpointOf(entity)?.host ?? '')
  for await (const page of pagesOf([...hosts].sort())) yield page.map(nodeEntry)
}

/** Yields the services that have an accepted active instance, as members of a JSON object. */
export async function* servicesOf(
  { services, groups }: ServiceCatalog,
  accepts: Accepts | undefined,
): AsyncGenerator<readonly string[]> {
  // A name can move to another service meanwhile.
  const used = new Set<string>()
  for await (const page of pagesOf([...services])) {
    const members: string[] = []
    for (const [group, service] of page)
      for (const name of groups.namesOf(group)) {
        if (used.has(name) || (isOwnGroup(group) && isIdLabel(name))) continue
        const tags = accepts === undefined ? allTags(service) : await acceptedTags(service, name, accepts)
        if (tags === undefined) continue
        used.add(name)
        members.push(`${JSON.stringify(name)}:${JSON.stringify(tags)}`)
      }
    yield members
  }
}

const allTags = ({ tags }: Service): readonly string[] | undefined => {
  const shown: string[] = []
  for (const { text } of tags.values()) {
    if (shown.length === TAGS_MAX) break
    if (text !== '') shown.push(text)
  }
  return tags.size === 0 ? undefined : shown
}

const acceptedTags = async (
  service: Service,
  name: string,
  accepts: Accepts,
): Promise<readonly string[] | undefined> => {
  const instances = await instancesOf(service, name, (shown) => shown.state !== 'critical' && accepts(shown))
  const tags = new Map(instances.flatMap(({ entity }) => tagsOf(entity)).map((tag) => [foldText(tag), tag]))
  return instances.length === 0 ? undefined : [...tags.values()].slice(0, TAGS_MAX)
}
