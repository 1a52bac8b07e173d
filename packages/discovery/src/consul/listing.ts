/** Chooses the entries of Consul's lists. */
import { type EntityView, isRouted, mergeObserved } from '@rollcall/core'
import { nextIteration, PAGE, pagesOf } from '@rollcall/http'
import { foldText } from '@rollcall/protocol'
import { endpointOf } from '../instances/address.ts'
import type { Service, ServiceCatalog } from '../instances/catalog.ts'
import { isOwnGroup } from '../instances/groups.ts'
import { isIdLabel, tagsOf } from '../instances/labels.ts'
import { nodeEntry, type Shown } from './entry.ts'

/** Tags listed per service. */
const TAGS_MAX = 1_000

export type Accepts = (shown: Shown) => boolean

/**
 * Returns the accepted instances of a service: passing ones first, critical ones last. Traefik combines
 * `/v1/catalog/service`, which has only the first, with `/v1/health/service` by position.
 */
export const instancesOf = async (found: Service | undefined, service: string, accepts: Accepts): Promise<Shown[]> => {
  const healthy: Shown[] = []
  const inactive: Shown[] = []
  const suspects: EntityView[] = []
  let read = 0
  for (const entity of found?.entities.values() ?? []) {
    const isActive = isRouted(entity)
    const shown: Shown = { entity, service, state: isActive ? 'passing' : 'critical' }
    if (isActive && entity.suspect) suspects.push(entity)
    else if (accepts(shown)) (isActive ? healthy : inactive).push(shown)
    if (++read % PAGE === 0) await nextIteration()
  }
  // A false suspicion must never empty a service.
  const states = healthy.length === 0 ? (['passing', 'warning'] as const) : (['warning'] as const)
  const doubtful: Shown[] = []
  for await (const page of pagesOf(suspects))
    doubtful.push(...page.flatMap((entity) => states.map((state) => ({ entity, service, state })).find(accepts) ?? []))
  const all = [...healthy, ...doubtful, ...inactive]
  const kept = new Set(mergeObserved(all.map(({ entity }) => entity)))
  return all.filter(({ entity }) => kept.has(entity))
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
