/** `/v1/services`: services with an owner, and their instances (O1). */
import type { ServiceView } from '@rollcall/core'
import { bodyText, field, filtersInQuery, inPath, mapResult, type Values } from '@rollcall/http'
import {
  developerIdOf,
  type Failure,
  fail,
  isSelected,
  type Operation,
  ok,
  operationContent,
  parseServiceId,
  parseSignedRequest,
  quoteText,
  type Result,
  type ServiceIdentity,
  serviceOf,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { payForLookup } from '../request-cost.ts'
import { type Call, type Input, type Route, route } from '../route.ts'
import { isoTime, listedEntityJson } from '../views/entity-view.ts'
import {
  INSTANCE_STATES,
  type InstanceState,
  ServiceDetailSchema,
  ServiceSchema,
  serviceJson,
  stateOf,
} from '../views/service-view.ts'
import { holdsHandle } from './handles.ts'
import { mayCreateService } from './registration-policy.ts'
import { requestContext } from './request-parts.ts'
import { SELECTOR_FIELDS, selectorOf } from './selector.ts'
import { LIST_FIELDS, listServices, ServiceListSchema, summary } from './service-list.ts'
import { signedInput } from './signed-input.ts'
import { withKeyLimit, withRegistrationLimits } from './write-limits.ts'

const tag = 'entities'

interface SignedByOwner {
  readonly operation: Operation
  readonly service: ServiceIdentity
}

const signedByOwner = (kind: Operation['kind']): Input<SignedByOwner> =>
  signedInput(kind, (request) => {
    const operation = parseSignedRequest(kind, bodyText(request))
    if (!operation.ok) return operation
    const content = operationContent(operation.value)
    const named = content.ok ? serviceOf(content.value.body) : content
    return mapResult(named, (service) => ({ operation: { ...operation.value, by: 'developer' }, service }))
  })

const idInPath = inPath({ id: field.segment({ description: 'Id of the service.' }) })

const ORDER = field.choice<readonly InstanceState[]>(
  { '': INSTANCE_STATES, best: INSTANCE_STATES, worst: ['suspect', 'failed', 'healthy', 'stopped'] },
  { description: 'best (default): healthy instances first. worst: suspect and failed ones first.' },
)
const DETAIL_FIELDS = { ...SELECTOR_FIELDS, order: ORDER, limit: field.limit(200, 1_000), offset: field.count() }
const DETAIL_DOCS = { tag, responses: { 200: ServiceDetailSchema } } as const

export const serviceRoutes: readonly Route[] = [
  route({
    id: 'createService',
    endpoint: 'POST /v1/services',
    access: 'registrant',
    cost: 'write',
    served: 'forwarded',
    body: signedByOwner('create_service'),
    docs: { summary: 'Create a service', tag, responses: { 201: ServiceSchema } },
    policy: ({ context, request, body }) =>
      mayCreateService(context, request.principal, developerIdOf(body.service.publicKey)),
    handler: async ({ context, request, body: { operation, service } }) => {
      const write = () => context.registry.services.apply(operation, requestContext(request))
      return mapResult(await withRegistrationLimits(context, request, service.id, write), (view) =>
        summary(context, view),
      )
    },
  }),
  route({
    id: 'listServices',
    endpoint: 'GET /v1/services',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: filtersInQuery(LIST_FIELDS),
    docs: { summary: 'List services', tag, responses: { 200: ServiceListSchema } },
    handler: async ({ context, query }) => ok(await listServices(context, query)),
  }),
  route({
    id: 'getService',
    endpoint: 'GET /v1/services/:id',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    params: inPath({ id: field.segment({ description: 'Id of the service, or a name without a handle.' }) }),
    query: filtersInQuery(DETAIL_FIELDS),
    docs: { summary: 'Get a service and its instances', ...DETAIL_DOCS },
    absentCode: 'service_not_found',
    isOwner: async (call, key) => {
      const view = await byIdOrName(call)
      return view.ok && view.value.record.developerId === developerIdOf(key)
    },
    handler: async (call) => mapResult(await byIdOrName(call), (view) => detail(call, view)),
  }),
  route({
    id: 'getServiceByName',
    endpoint: 'GET /v1/services/:handle/:name',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    params: inPath({ handle: field.segment(), name: field.segment() }),
    query: filtersInQuery(DETAIL_FIELDS),
    docs: { summary: 'Get the service of a developer and its instances', ...DETAIL_DOCS },
    isOwner: ({ context, params }, key) => holdsHandle(context, params.handle, key),
    handler: (call) => {
      const view = call.context.registry.services.find(call.params)
      return view === undefined ? unknown(`${call.params.handle}/${call.params.name}`) : ok(detail(call, view))
    },
  }),
  route({
    id: 'updateService',
    endpoint: 'PUT /v1/services/:id',
    access: 'signed_body',
    cost: 'write',
    served: 'forwarded',
    params: idInPath,
    body: signedByOwner('update_service'),
    docs: { summary: 'Replace the keys of a service, or the time of expiry', tag, responses: { 200: ServiceSchema } },
    handler: async (call) => {
      const { context, request, body } = call
      const write = () => context.registry.services.apply(body.operation, requestContext(request))
      return mapResult(await change(call, write), (view) => summary(context, view))
    },
  }),
  route({
    id: 'removeService',
    endpoint: 'DELETE /v1/services/:id',
    access: 'signed_body',
    cost: 'write',
    served: 'forwarded',
    params: idInPath,
    body: signedByOwner('remove_service'),
    docs: {
      summary: 'Remove a service and its instances',
      tag,
      responses: { 200: Type.Object({ service_id: Type.String(), removed_at: Type.String({ format: 'date-time' }) }) },
    },
    handler: async (call) => {
      const write = () => call.context.registry.services.remove(call.body.operation, requestContext(call.request))
      return mapResult(await change(call, write), ({ id, deregisteredAtMs }) => ({
        service_id: id,
        removed_at: isoTime(deregisteredAtMs),
      }))
    },
  }),
]

const change = async <T>(
  { context, params, body: { service } }: Call<{ readonly id: string }, undefined, SignedByOwner>,
  write: () => Promise<Result<T>>,
): Promise<Result<T>> =>
  params.id === service.id
    ? withKeyLimit(context, service.id, write)
    : fail('forbidden', `only its owner can change this service; the request is signed for ${service.id}`)

const unknown = (name: string): Failure => fail('service_not_found', `no service has the name ${quoteText(name)}`)

const byIdOrName = async ({
  context,
  request,
  params,
}: Call<{ readonly id: string }>): Promise<Result<ServiceView>> => {
  const { services } = context.registry
  const id = parseServiceId(params.id)
  const known = id === undefined ? services.find({ name: params.id }) : services.get(id)
  if (known !== undefined) return ok(known)
  if (id === undefined) {
    const [other] = services.list({ name: params.id, limit: 1, offset: 0 }).services
    if (other === undefined) return unknown(params.id)
    const instead = other.developerHandle === undefined ? other.id : `${other.developerHandle}/${other.record.name}`
    return fail('service_not_found', `entities without a service hold the name ${other.record.name}; use ${instead}`)
  }
  const paid = payForLookup(context, request.callerAddress)
  return paid.ok ? services.locate(id) : paid
}

const detail = ({ context, query }: Call<unknown, Values<typeof DETAIL_FIELDS>>, view: ServiceView) => {
  const { registry, settings } = context
  const all = registry.services.instances(view.id)
  const selector = selectorOf(query)
  const selected = all.filter(({ record }) => isSelected(record.profile, selector))
  const ordered = query.order.flatMap((state) => selected.filter((instance) => stateOf(instance) === state))
  const options = { ttlSeconds: settings.heartbeat.inactiveThresholdSeconds, nodeId: registry.cluster.nodeId }
  return {
    ...serviceJson(view, all, registry.history.summary(view.id)),
    instances: ordered.slice(query.offset, query.offset + query.limit).map((one) => listedEntityJson(one, options)),
    instances_total: selected.length,
  }
}
