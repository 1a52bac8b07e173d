/** `/v1/resolve`: the entity to which a name sends its caller (N3, O6, U1). */
import { type EntityView, routable, type ServiceView } from '@rollcall/core'
import { field, filtersInQuery, inPath, inQuery, warn } from '@rollcall/http'
import {
  compareText,
  fail,
  foldText,
  isSelected,
  LIMITS,
  ok,
  parseServiceId,
  quoteText,
  type Result,
  type Selector,
  slugOf,
} from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { ResolvedSchema } from '../views/naming-schemas.ts'
import { resolvedJson } from '../views/naming-view.ts'
import { inTurn, noInstance, titleOf } from './instances.ts'
import { holderInPath } from './name-holder.ts'
import { SELECTOR_FIELDS, selectorOf } from './selector.ts'

type Resolved = Result<ReturnType<typeof resolvedJson>>

const DOCS = { tag: 'developers', responses: { 200: ResolvedSchema } } as const
/** Entities without a service that share a name and take turns. */
const NAMESAKES_MAX = 5_000

export const resolveRoutes: readonly Route[] = [
  route({
    id: 'resolveName',
    endpoint: 'GET /v1/resolve/:handle/:name',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: holderInPath,
    query: inQuery(SELECTOR_FIELDS),
    docs: {
      summary: 'Resolve a name to its entity',
      description: 'The selected instances of a service answer in turn. A bound name has its entity with any status.',
      ...DOCS,
    },
    handler: ({ context, reply, params: { entity, service }, query }) => {
      const selector = selectorOf(query)
      if (service !== undefined) return ofService(context, service, selector)
      if (!isSelected(entity.record.profile, selector))
        warn(reply, ['the name is bound to one entity, which does not have this version, label or tag'])
      context.activity.nameResolved(entity)
      return ok(resolvedJson(entity, routable([entity])))
    },
  }),
  route({
    id: 'resolveBareName',
    endpoint: 'GET /v1/resolve/:name',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    params: inPath({ name: field.segment({ description: 'Name without a handle, or the id of a service.' }) }),
    query: filtersInQuery(SELECTOR_FIELDS),
    docs: {
      summary: 'Resolve a name without a handle',
      description:
        'Reaches the service that holds the name, or else the entities without a service that have it, in turn.',
      ...DOCS,
    },
    handler: ({ context, params: { name }, query }) => {
      const { services } = context.registry
      const id = parseServiceId(name)
      const service =
        id === undefined ? services.find({ name: foldText(name).replace(/[\s_]+/g, '-') }) : services.get(id)
      if (service !== undefined) return ofService(context, service, selectorOf(query))
      if (id !== undefined) return fail('service_not_found', `the service ${id} does not exist`)
      return ofNamesakes(context, name, selectorOf(query))
    },
  }),
]

const ofService = (context: GatewayContext, service: ServiceView, selector: Selector): Resolved => {
  const active = context.registry.services.instances(service.id).filter(({ status }) => status === 'active')
  if (active.length === 0) return noInstance(service)
  const why = `no active instance of ${titleOf(service)} has this version, these labels and these tags`
  return next(context, active, selector) ?? fail('not_found', why, { service_id: service.id, reason: 'none_selected' })
}

const ofNamesakes = async (context: GatewayContext, name: string, selector: Selector): Promise<Resolved> => {
  const unknown = fail('not_found', `no active entity has the name ${quoteText(name)}`, {
    reason: 'no_active_instance',
  })
  if ([...name].length > LIMITS.nameCharsMax) return unknown
  // Another spelling must not reach those that lost the name to a service.
  if (context.registry.services.find({ name: slugOf(name) }) !== undefined) return unknown
  // Grouped, so that the instances of a rival service do not fill the page.
  const request = { text: '', name, status: 'active', group: 'service', limit: NAMESAKES_MAX, offset: 0 } as const
  const found = await context.registry.search.query(request)
  if (!found.ok) return found
  const active = found.value.hits
    .map(({ entity }) => entity)
    .filter(({ record }) => record.service === undefined && slugOf(record.name) === slugOf(name))
    .sort((a, b) => compareText(a.id, b.id))
  if (active.length === 0) return unknown
  const why = `no active entity with the name ${quoteText(name)} has this version, these labels and these tags`
  return next(context, active, selector) ?? fail('not_found', why, { reason: 'none_selected' })
}

/** Returns undefined if the selector leaves none. */
const next = (context: GatewayContext, active: readonly EntityView[], selector: Selector): Resolved | undefined => {
  const routes = inTurn(
    context,
    routable(active.filter(({ record }) => isSelected(record.profile, selector))),
    'resolve',
  )
  const [chosen] = routes
  if (chosen === undefined) return undefined
  context.activity.nameResolved(chosen)
  return ok(resolvedJson(chosen, routes))
}
