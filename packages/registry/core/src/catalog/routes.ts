/** Decides to which entities callers are sent. Every surface asks here, after it has applied its own filters (U1, H2). */
import type { EntityView } from '../api/entities.ts'

/** Entities in the JSON of the API fit this too. They have their state as a text in place of `isFailing`. */
type Routable = Pick<EntityView, 'status' | 'suspect' | 'isFailing' | 'isOverruled' | 'coObservers'> &
  Partial<Pick<EntityView, 'id'>> & { readonly state?: unknown }

/** Returns true if callers may be sent to an entity, at least when no other is healthy. */
export const isRouted = ({ status, isOverruled }: Routable): boolean => status === 'active' && isOverruled !== true

/** Returns true for an entity that gets callers only if no other is healthy: it is suspect, its calls fail, or its watcher is gone. */
export const isFallback = (entity: Routable): boolean =>
  (entity.suspect === true || entity.isFailing === true || entity.state === 'failing') && isRouted(entity)

/** Sorts healthy entities first, then fallbacks, then those that get no callers. */
export const routeRankOf = (entity: Routable): number => (isRouted(entity) ? Number(isFallback(entity)) : 2)

/**
 * Leaves out the fallbacks if another entity is healthy. A false suspicion therefore never empties an answer.
 * @param serviceOf tells the services apart in a list that has several.
 */
export const preferHealthy = <T extends Routable>(
  entities: readonly T[],
  serviceOf: (entity: T) => unknown = () => undefined,
): readonly T[] => {
  if (!entities.some(isFallback)) return entities
  const healthy = new Set(entities.filter((entity) => routeRankOf(entity) === 0).map(serviceOf))
  return entities.filter((entity) => !isFallback(entity) || !healthy.has(serviceOf(entity)))
}

/** Keeps one entity of each instance that several watchers observe: the first by the catalog's order that gets callers. */
export const onePerInstance = <T extends Routable>(entities: readonly T[]): readonly T[] => {
  if (entities.every(({ coObservers }) => coObservers === undefined)) return entities
  const unread = new Map(entities.map((entity) => [entity.id, entity]))
  const others = new Set<T>()
  for (const { coObservers } of unread.values()) {
    const listed = (coObservers?.() ?? []).flatMap((id) => unread.get(id) ?? [])
    for (const { id } of listed) unread.delete(id)
    for (const other of listed.sort((a, b) => routeRankOf(a) - routeRankOf(b)).slice(1)) others.add(other)
  }
  return entities.filter((entity) => !others.has(entity))
}

/** Returns the instances to which callers are sent: the healthy ones, or else the fallbacks. */
export const routable = <T extends Routable>(entities: readonly T[]): readonly T[] =>
  onePerInstance(preferHealthy(entities.filter(isRouted)))

/** For answers that also describe a service that is down: its routes, or else all its instances. */
export const routableOrAll = <T extends Routable>(entities: readonly T[]): readonly T[] =>
  entities.some(isRouted) ? routable(entities) : onePerInstance(entities)
