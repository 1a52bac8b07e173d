/** Finds entities in this registry. */
import { type CatalogService, type EntityView, type FullName, isRouted, type SearchAnswer } from '@rollcall/core'
import { mapResult, readyOr503 } from '@rollcall/http'
import type { Finder, SearchInput } from '@rollcall/module'
import { type EntityId, ok, type Result } from '@rollcall/protocol'
import { anyInstance, noInstance } from '../api/instances.ts'
import { resolveName } from '../api/name-holder.ts'
import type { LocalContext } from '../context.ts'
import { withDeadline } from './deadline.ts'
import { findRoutes } from './routes.ts'

export const localFinder = (context: LocalContext): Finder => ({
  search(_, input) {
    context.hourly.searches.add()
    return withDeadline(context.clock, context.settings.search.timeoutMs, find(context, input))
  },
  routes: ({ request: { callerAddress } }, request, accepts) => findRoutes(context, callerAddress, request, accepts),
  entity: async (_, id, where) =>
    mapResult(await context.lookup.find(id, where?.consistency ?? 'local'), (entity) => ({ entity })),
  named(name) {
    const found = resolveName(name, context)
    if (!found.ok) return found
    const instance = anyInstance(context, found.value.entities())
    return instance === undefined ? noInstance(found.value.services[0] as CatalogService) : ok(instance)
  },
  hasLinks: () => false,
})

const find = async (context: LocalContext, input: SearchInput): Promise<Result<SearchAnswer>> => {
  if (input.kind === 'search') return context.registry.search.query(input.request)
  if (input.kind === 'name' && input.offset === 0) return findByName(context, input)
  if (input.kind === 'id' && input.offset === 0) return findById(context, input.id)
  const ready = readyOr503(context)
  return ready.ok ? ok(nothing(context)) : ready
}

const findByName = (context: LocalContext, name: FullName): Result<SearchAnswer> => {
  const ready = readyOr503(context)
  if (!ready.ok) return ready
  const { catalog } = context.registry
  const ofTeam = catalog.resolve(name)
  // The slash may belong to the name of an entity, as in those of many MCP servers.
  const { services, bound, entities } =
    ofTeam.services.length > 0 ? ofTeam : catalog.resolve(`${name.handle}/${name.name}`)
  // A name that its owner has declared or bound is found with any status.
  const isKept = bound !== undefined || services[0]?.declared !== undefined
  const found = anyInstance(context, isKept ? entities() : entities().filter(isRouted))
  if (found === undefined) return ok(nothing(context))
  context.activity.nameResolved(found)
  return ok(only(context, found))
}

const only = (context: LocalContext, entity: EntityView): SearchAnswer => ({
  ...nothing(context),
  hits: [{ entity, score: 1, breakdown: { text_relevance: 1 } }],
  totalFound: 1,
  asOfMs: entity.asOfMs,
})

const findById = async (context: LocalContext, id: EntityId): Promise<Result<SearchAnswer>> => {
  const found = await context.lookup.find(id, 'local')
  if (found.ok) return ok(only(context, found.value))
  const isUnknown = found.code === 'entity_not_found' || found.code === 'entity_deregistered'
  return isUnknown ? ok(nothing(context)) : found
}

const nothing = (context: LocalContext): SearchAnswer => ({
  hits: [],
  totalFound: 0,
  nextCursor: undefined,
  asOfMs: context.clock.wallMs(),
})
