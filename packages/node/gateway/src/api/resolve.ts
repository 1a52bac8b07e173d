/** `/v1/resolve`: the entity to which a name sends its caller (N3, O6, U1). */
import { type EntityView, isRouted, type Resolved, routable, titleOf } from '@rollcall/core'
import {
  field,
  filtersInQuery,
  inPath,
  inQuery,
  nameInPath,
  payForList,
  SELECTOR_FIELDS,
  selectorOf,
  warn,
} from '@rollcall/http'
import { fail, isSelected, ok, parseServiceId, quoteText, type Result, type Selector } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { ResolvedSchema } from '../views/naming-schemas.ts'
import { resolvedJson } from '../views/naming-view.ts'
import { inTurn, noInstance } from './instances.ts'
import { resolveName } from './name-holder.ts'

type Answer = Result<ReturnType<typeof resolvedJson>>

const DOCS = { tag: 'developers', responses: { 200: ResolvedSchema } } as const
/** Further entities of a name count against the limit of the caller. */
const UNPAID_MAX = 5_000

export const resolveRoutes: readonly Route[] = [
  route({
    id: 'resolveName',
    endpoint: 'GET /v1/resolve/:handle/:name',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: nameInPath,
    query: inQuery(SELECTOR_FIELDS),
    docs: {
      summary: 'Resolve a name to its entity',
      description: 'The selected instances of a service answer in turn. A bound name has its entity with any status.',
      ...DOCS,
    },
    handler: ({ context, request, reply, params, query }) => {
      const [name, selector] = [`${params.handle}/${params.name}`, selectorOf(query)]
      const found = resolveName(params, context)
      // If no team has the first part, the slash may belong to the name of a developer's entity.
      const reached = found.ok ? found.value : context.registry.catalog.resolve(name)
      if (!found.ok && reached.services.every(({ developerId }) => developerId === undefined)) return found
      const entity = reached.bound
      if (entity === undefined) return ofServices(context, request.callerAddress, name, reached, selector)
      if (!isSelected(entity.record.profile, selector))
        warn(reply, ['the name is bound to one instance, which does not have this version, label or tag'])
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
    handler: ({ context, request, params: { name }, query }) => {
      const reached = context.registry.catalog.resolve(name)
      if (reached.services.length === 0 && parseServiceId(name) !== undefined)
        return fail('service_not_found', `the service ${name} does not exist`)
      return ofServices(context, request.callerAddress, name, reached, selectorOf(query))
    },
  }),
]

const ofServices = (
  context: GatewayContext,
  caller: string,
  name: string,
  { services, entities }: Resolved,
  selector: Selector,
): Answer => {
  const declared = services.find((service) => service.declared !== undefined)
  const all = entities()
  const active = all.filter(isRouted)
  const paid = all.length > UNPAID_MAX ? payForList(context, caller, all.length - UNPAID_MAX) : undefined
  if (paid?.ok === false) return paid
  if (active.length === 0)
    return declared === undefined
      ? fail('not_found', `no running instance has the name ${quoteText(name)}`, { reason: 'no_active_instance' })
      : noInstance(declared)
  const which =
    declared === undefined
      ? `instance with the name ${quoteText(name)}`
      : `instance of the service ${titleOf(declared)}`
  const why = `no running ${which} has this version, these labels and these tags`
  const details = { ...(declared && { service_id: declared.id }), reason: 'none_selected' }
  return next(context, active, selector) ?? fail('not_found', why, details)
}

/** Returns undefined if the selector leaves none. */
const next = (context: GatewayContext, active: readonly EntityView[], selector: Selector): Answer | undefined => {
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
