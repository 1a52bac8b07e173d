/** `POST /v1/entities` registers an entity. `GET /v1/entities` lists entities. */

import { EntityRef } from '@rollcall/answers'
import {
  AFTER_ENTITY,
  bodyText,
  FILTER_CHARS_MAX,
  field,
  inQuery,
  jsonAnswer,
  LIST_FILTERS,
  listFilterOf,
  mapResult,
  PAGE_OFFSET,
  pageLimit,
  payForOperation,
  requestContext,
  sendFailure,
  warn,
  withoutEmpty,
  withWarnings,
} from '@rollcall/http'
import {
  type EntityId,
  ERRORS,
  isSignedRequest,
  type Operation,
  operationContent,
  parseSignedRequest,
  type Result,
  registrant,
  serviceEvidenceJson,
  zyndRegistration,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyReply } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { readListPage } from '../paging/list-page.ts'
import { type Route, route } from '../route.ts'
import { LIST_LIMIT_MAX } from '../settings.ts'
import { withFields } from '../views/entity-view.ts'
import { shownEntity } from './entity.ts'
import { fieldWarnings, zyndSignaturesDisabled } from './entity-operations.ts'
import { mayRegister } from './registration-policy.ts'
import { signedInput } from './signed-input.ts'
import { withRegistrationLimits } from './write-limits.ts'

const WarningsSchema = Type.Optional(
  Type.Array(Type.String(), { description: 'Parts of the request that had no effect.' }),
)
const ServiceKeysSchema = Type.Optional(
  Type.Object(
    { kind: Type.String(), payload: Type.String(), signature: Type.String() },
    { description: 'For an instance: the operation by which the owner set the keys of its service.' },
  ),
)
const RegisteredSchema = Type.Intersect([
  EntityRef,
  Type.Object({ message: Type.String(), service_keys: ServiceKeysSchema, warnings: WarningsSchema }),
])
const ListSchema = Type.Object({
  entities: Type.Array(EntityRef),
  count: Type.Integer({ description: 'Number of entities in this response.' }),
  total: Type.Integer(),
  offset: Type.Integer(),
  has_more: Type.Boolean(),
  warnings: WarningsSchema,
})

const registration = signedInput('register', (request, { settings }) => {
  const body = bodyText(request)
  if (isSignedRequest(body)) return parseSignedRequest('register', body)
  return settings.security.zyndSignatures ? zyndRegistration(body) : zyndSignaturesDisabled('this form of registration')
})

const { entity_type: ENTITY_TYPE, ...OTHER_FILTERS } = LIST_FILTERS

export const entitiesRoutes = ({ settings }: GatewayContext): readonly Route[] => [
  route({
    id: 'registerEntity',
    endpoint: 'POST /v1/entities',
    isOfZynd: true,
    access: 'registrant',
    cost: 'write',
    served: 'forwarded',
    takesContents: true,
    body: registration,
    docs: {
      summary: 'Register an entity',
      description: 'Body: a native signed request {payload, signature}, or a registration as Zynd signs it.',
      tag: 'entities',
      responses: { 201: RegisteredSchema },
    },
    sendFailure: (reply, failure) => {
      // Only native clients register instances, and they need the time in the details (O8).
      const isVerbatim = ERRORS[failure.code].http === 409 || failure.code === 'service_not_found'
      return sendFailure(isVerbatim ? reply : withoutConflictText(reply), failure)
    },
    policy: ({ context, request, body }) => mayRegister(context, request.principal, body),
    handler: async ({ context, request, reply, body: operation }) => {
      const id = idOfOperation(operation)
      if (!id.ok) return id
      const paid = payForOperation(context, request.callerAddress, operation)
      if (!paid.ok) return paid
      const written = await withRegistrationLimits(context, request, id.value, () =>
        context.registry.entities.register(operation, requestContext(request)),
      )
      return mapResult(written, (view) => {
        warn(reply, fieldWarnings(operation, view.record))
        const service = view.record.service && context.registry.catalog.get(view.record.service.id)?.declared
        const service_keys = service && serviceEvidenceJson(service.record)
        return withFields(shownEntity(context, view), { message: 'registered', service_keys })
      })
    },
  }),
  route({
    id: 'listEntities',
    endpoint: 'GET /v1/entities',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: inQuery({
      limit: pageLimit(settings.search.defaultLimit, LIST_LIMIT_MAX),
      offset: PAGE_OFFSET,
      type: field.alias(ENTITY_TYPE, 'entity_type'),
      id_prefix: field.text(FILTER_CHARS_MAX, { description: 'Start of the id, for example zns:e97f.' }),
      after: AFTER_ENTITY,
      ...OTHER_FILTERS,
    }),
    docs: { summary: 'List registered entities, ordered by id', tag: 'entities', responses: { 200: ListSchema } },
    handler: async ({ context, reply, query: { limit, offset, after, type, id_prefix: idPrefix, ...filters } }) => {
      const filter = { ...listFilterOf({ ...filters, entity_type: type }), ...withoutEmpty({ idPrefix, after }) }
      const { text, count, total, hasMore } = await readListPage(context, { ...filter, limit, offset })
      const rest = JSON.stringify(withWarnings(reply, { count, total, offset, has_more: hasMore }))
      return jsonAnswer(reply, `{"entities":[${text}],${rest.slice(1)}`)
    },
  }),
]

const idOfOperation = (operation: Operation): Result<EntityId> => {
  const content = operationContent(operation)
  if (!content.ok) return content
  const who = registrant(content.value.body)
  return who.ok ? { ok: true, value: who.value.id } : who
}

/**
 * Writes the digits "409" in an answer with a JSON escape, and leaves out numbers that have them. An id or a size in a
 * message can contain them, and Zynd's Python SDK treats any failed registration with "409" as a conflict (zynd-wire.md
 * §4.1).
 */
const withoutConflictText = (reply: FastifyReply): FastifyReply =>
  reply
    .type('application/json; charset=utf-8')
    .serializer((body: unknown) =>
      JSON.stringify(body, (_, value: unknown) =>
        typeof value === 'number' && String(value).includes('409') ? undefined : value,
      ).replaceAll('409', '40\\u0039'),
    )
