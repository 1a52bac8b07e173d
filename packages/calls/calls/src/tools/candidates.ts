/** Turns the matches of the search for tools into tools of services that run. */
import { isShown, type NamedTool, seesEverything, type Viewer } from '@rollcall/access'
import { type CatalogService, type EntityView, isRouted, type Registry, type ToolMatch } from '@rollcall/core'
import { compareText, type EntityId, isForModels } from '@rollcall/protocol'
import { toolsOf } from '../services/tool-id.ts'

/** Tools of equal score among which the callable ones are preferred. */
export const CANDIDATES_MAX = 2_000

interface Running {
  readonly service: CatalogService
  readonly routed: readonly EntityView[]
}

export interface Candidate extends NamedTool, Running {
  readonly score: number
}

/** Yields each tool of a service once, with its best score at a routed instance. `routed` has the instances at which the viewer may see it. */
export function* candidatesOf(registry: Registry, viewer: Viewer, matches: Iterable<ToolMatch>): Generator<Candidate> {
  const servicesOf = serviceReader(registry)
  const seen = new Set<string>()
  const showsAll = seesEverything(registry, viewer)
  for (const { name, score, entityIds } of matches) {
    for (const { service, routed: all } of servicesOf(entityIds)) {
      const key = `${service.id} ${name}`
      if (seen.has(key)) continue
      const routed = showsAll
        ? all
        : all.filter((entity) => isShown(registry, viewer, entity, name) && has(all, entity, name))
      // A definition that the viewer may not see must not lend its score to one that it may.
      if (!showsAll && !routed.some(({ id }) => entityIds.includes(id))) continue
      if (!hides(routed[0], name)) yield { service, routed, name, score }
      seen.add(key)
    }
  }
}

/** With one instance, the match says that it has the tool, and its list need not be parsed. */
const has = (all: readonly EntityView[], entity: EntityView, name: string): boolean =>
  all.length === 1 || toolsOf(entity).has(name)

/** Few lists have such a tool, so the others need not be parsed. */
const hides = (entity: EntityView | undefined, name: string): boolean =>
  entity?.record.profile.tools?.text.includes('"visibility"') === true && !isForModels(toolsOf(entity).get(name) ?? {})

/** Returns a function that finds the services of the routed ones among some entities. It reads each service once. */
const serviceReader = ({ catalog }: Registry) => {
  const known = new Map<EntityId, Running | undefined>()
  const read = (id: EntityId): void => {
    const service = catalog.of(id)
    if (service === undefined) return
    const all = catalog.entities(service.id)
    const running = { service, routed: all.filter(isRouted) }
    for (const entity of all) known.set(entity.id, isRouted(entity) ? running : undefined)
  }
  const byList = new Map<readonly EntityId[], ReadonlySet<Running>>()
  return (ids: readonly EntityId[]): ReadonlySet<Running> => {
    const cached = byList.get(ids)
    if (cached !== undefined) return cached
    const services = new Set<Running>()
    for (const id of ids.toSorted(compareText)) {
      if (!known.has(id)) read(id)
      const running = known.get(id)
      if (running !== undefined && services.add(running).size === CANDIDATES_MAX) break
    }
    byList.set(ids, services)
    return services
  }
}
