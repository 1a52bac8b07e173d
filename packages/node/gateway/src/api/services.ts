/** `/v1/services`: declared and implied services, and their instances (O1, H1). */

import {
  ConfirmationSchema,
  ServiceDetailSchema,
  type ServiceJson,
  ServiceListSchema,
  ServiceSchema,
} from '@rollcall/answers'
import type { CatalogService, ServiceView } from '@rollcall/core'
import {
  bodyText,
  field,
  filtersInQuery,
  inPath,
  isoTime,
  mapResult,
  payForLookup,
  requestContext,
  type Values,
  warn,
} from '@rollcall/http'
import { confirmationJson, namesakeWarning } from '@rollcall/module'
import {
  developerIdOf,
  fail,
  type Operation,
  ok,
  operationContent,
  parseServiceId,
  parseSignedRequest,
  type Result,
  type ServiceIdentity,
  serviceOf,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Call, type Input, type Route, route } from '../route.ts'
import { readService } from '../views/service-view.ts'
import { holdsHandle } from './handles.ts'
import { mayCreateService } from './registration-policy.ts'
import { DETAIL_FIELDS, serviceDetail } from './service-detail.ts'
import { LIST_FIELDS, listServices } from './service-list.ts'
import { signedInput } from './signed-input.ts'
import { withKeyLimit, withRegistrationLimits } from './write-limits.ts'

const WAITS = 'The answer waits up to 2 s for the other full nodes.'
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
      return written(context, await withRegistrationLimits(context, request, service.id, write))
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
    handler: async ({ context, request, query, reply }) =>
      ok(await listServices(context, request.principal, query, (text) => warn(reply, [text]))),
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
      return view.ok && view.value.developerId === developerIdOf(key)
    },
    handler: async (call) => {
      const found = await byIdOrName(call)
      const warning =
        found.ok && namesakeWarning(call.context.registry, call.request.principal, call.params.id, found.value)
      if (warning) warn(call.reply, [warning])
      return detail(call, found)
    },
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
    handler: (call) => detail(call, call.context.registry.catalog.find(`${call.params.handle}/${call.params.name}`)),
  }),
  route({
    id: 'updateService',
    endpoint: 'PUT /v1/services/:id',
    access: 'signed_body',
    cost: 'write',
    served: 'forwarded',
    params: idInPath,
    body: signedByOwner('update_service'),
    docs: {
      summary: 'Replace the keys of a service, or the time of expiry',
      description: WAITS,
      tag,
      responses: { 200: Type.Object({ ...ServiceSchema.properties, ...ConfirmationSchema.properties }) },
    },
    handler: async (call) => {
      const { context, request, body } = call
      const write = () => context.registry.services.apply(body.operation, requestContext(request))
      return confirmed(call, await written(context, await change(call, write)))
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
      description: WAITS,
      tag,
      responses: {
        200: Type.Object({
          service_id: Type.String(),
          removed_at: Type.String({ format: 'date-time' }),
          ...ConfirmationSchema.properties,
        }),
      },
    },
    handler: async (call) => {
      const write = () => call.context.registry.services.remove(call.body.operation, requestContext(call.request))
      const removed = mapResult(await change(call, write), ({ id, deregisteredAtMs }) => ({
        service_id: id,
        removed_at: isoTime(deregisteredAtMs),
      }))
      return confirmed(call, removed)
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

/** A rotation or a removal takes access away, so its sender must learn how far it has spread. */
const confirmed = async <T extends object>(
  { context, body }: Call<{ readonly id: string }, undefined, SignedByOwner>,
  answer: Result<T>,
): Promise<Result<T>> =>
  answer.ok
    ? ok({ ...answer.value, ...confirmationJson(await context.registry.services.confirmation(body.service.id)) })
    : answer

const written = async (context: GatewayContext, view: Result<ServiceView>): Promise<Result<ServiceJson>> => {
  if (!view.ok) return view
  const service = context.registry.catalog.get(view.value.id)
  const reading = service && (await readService(context, service))
  return reading === undefined ? fail('service_not_found', 'the service was removed meanwhile') : ok(reading.json)
}

const byIdOrName = async ({
  context,
  request,
  params,
}: Call<{ readonly id: string }>): Promise<Result<CatalogService>> => {
  const { catalog, services } = context.registry
  const [found, id] = [catalog.find(params.id), parseServiceId(params.id)]
  if (found.ok || id === undefined) return found
  const paid = payForLookup(context, request.callerAddress)
  const located = paid.ok ? await services.locate(id) : paid
  return located.ok ? catalog.find(id) : located
}

const detail = (
  { context, request, query }: Call<unknown, Values<typeof DETAIL_FIELDS>>,
  found: Result<CatalogService>,
) => (found.ok ? serviceDetail(context, request.principal, found.value, query) : found)
