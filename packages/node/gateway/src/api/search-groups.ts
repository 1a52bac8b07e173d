/** Adds their services to the hits of a grouped search. The index joins only the instances of declared services. */

import { HIT_INSTANCES_MAX } from '@rollcall/answers'
import { type Principal, routable, type SearchAnswerHit, serviceIdOfEntity } from '@rollcall/core'
import type { FoundHit } from '@rollcall/module'
import type { EntityId, ServiceId } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { routesJson } from '../views/instance-view.ts'
import { forCaller, readService } from '../views/service-view.ts'

/** An earlier hit stands for its service. */
export const REPEATED: object = {}

/** Returns the member `service` by the hit that gets it. */
export const groupsOf = async (
  context: GatewayContext,
  caller: Principal,
  hits: readonly FoundHit[],
  hasImplied: boolean,
): Promise<ReadonlyMap<SearchAnswerHit, object>> => {
  const groups = new Map<SearchAnswerHit, object>()
  const found = new Map<ServiceId, { readonly first: FoundHit; readonly matching: Set<EntityId> }>()
  for (const hit of hits) {
    const { id: entity, record } = hit.entity
    // Entities that only share a name may be strangers.
    const isWatched = hasImplied && hit.origin === undefined && record.profile.observedBy !== undefined
    const id = hit.instances !== undefined || isWatched ? serviceIdOfEntity(record) : undefined
    if (id === undefined) continue
    if (found.get(id)?.matching.add(entity)) groups.set(hit, REPEATED)
    else found.set(id, { first: hit, matching: new Set(hit.instances ?? [entity]) })
  }
  for (const [id, { first, matching }] of found) {
    const service = context.registry.catalog.get(id)
    const reading = service && (await readService(context, service))
    if (reading === undefined) continue
    const routes = routable(reading.entities.filter((instance) => matching.has(instance.id)))
    groups.set(first, {
      service: { ...forCaller(context, caller, reading.json), ...routesJson(routes, HIT_INSTANCES_MAX) },
    })
  }
  return groups
}
