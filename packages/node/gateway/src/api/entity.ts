/** `GET`, `PUT` and `DELETE /v1/entities/{id}`: reads, updates and deregisters one entity. */

import { type EntityJson, EntityRef, ForeignSchema } from '@rollcall/answers'
import type { EntityView } from '@rollcall/core'
import {
  entityInPath,
  type Field,
  field,
  inQuery,
  isoTime,
  mapResult,
  payForEntity,
  REGISTRY_FIELD,
  readDenial,
  requestContext,
  warn,
} from '@rollcall/http'
import type { Where } from '@rollcall/module'
import {
  type EntityId,
  equalBytes,
  fieldUpdateTimes,
  followsFromKey,
  type Operation,
  ok,
  ownerOf,
  type Result,
} from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Call, type Route, route } from '../route.ts'
import { entityJson, withFields } from '../views/entity-view.ts'
import { foreignJson } from '../views/foreign-view.ts'
import { entityOperations, fieldWarnings, tryOperations } from './entity-operations.ts'
import { withKeyLimit } from './write-limits.ts'

const signedBody = 'Body: a native signed request {payload, signature}; or Authorization: Bearer with'
const DeregisteredSchema = Type.Object({
  entity_id: Type.String(),
  message: Type.String(),
  deregistered_at: Type.String({ format: 'date-time' }),
})

const CONSISTENCY: Field<'local' | 'fresh'> = {
  schema: Type.Optional(Type.String({ enum: ['local', 'fresh'] })),
  read: (value) => ok(value === 'local' ? 'local' : 'fresh'),
}

const FLAG = field.flag({
  description:
    'Also looks in linked registries. Default: only if a search of this node returned the entity to your address within ten minutes.',
})
const FEDERATED: Field<boolean | undefined> = {
  ...FLAG,
  read: (value, name) => (value === undefined ? ok(undefined) : FLAG.read(value, name)),
}

const FIELD_TIMES = field.flag({ description: 'Adds field_times for an entity of this registry.' })
const FieldTimesSchema = Type.Object({
  field_times: Type.Optional(
    Type.Record(Type.String(), Type.String({ format: 'date-time' }), {
      description: 'Time of the latest update of each field. Other fields are as registered.',
    }),
  ),
})

const fieldTimesJson = ({ record }: EntityView): Static<typeof FieldTimesSchema> => ({
  field_times: Object.fromEntries([...fieldUpdateTimes(record)].map(([name, timeMs]) => [name, isoTime(timeMs)])),
})

export const shownEntity = ({ settings, registry }: GatewayContext, view: EntityView): EntityJson =>
  entityJson(view, { ttlSeconds: settings.heartbeat.inactiveThresholdSeconds, nodeId: registry.cluster.nodeId })

export const entityRoutes: readonly Route[] = [
  route({
    id: 'getEntity',
    endpoint: 'GET /v1/entities/:id',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: entityInPath,
    query: inQuery({
      consistency: CONSISTENCY,
      federated: FEDERATED,
      registry: REGISTRY_FIELD,
      field_times: FIELD_TIMES,
    }),
    docs: {
      summary: 'Get an entity',
      description:
        'Requests the latest heartbeat from the home node. ?consistency=local reads the state of this node only.',
      tag: 'entities',
      responses: { 200: Type.Intersect([EntityRef, ForeignSchema, FieldTimesSchema]) },
    },
    absentCode: 'entity_not_found',
    isOwner: async ({ context, params: { id } }, key) => {
      if (followsFromKey(id, key)) return true
      const held = await context.registry.entities.get(id, 'local')
      const owner = held.ok ? ownerOf(held.value.record.profile) : undefined
      return owner !== undefined && equalBytes(owner.publicKey, key)
    },
    handler: async (call) => {
      const { context, request, params, query } = call
      const { consistency, registry } = query
      const shown = (view: EntityView): EntityJson =>
        query.field_times ? withFields(shownEntity(context, view), fieldTimesJson(view)) : shownEntity(context, view)
      // In a private registry, an owner gets here without the right to read.
      const mayLeave = readDenial(context, request) === undefined
      if (consistency === 'local' && !(mayLeave && (query.federated || registry !== '')))
        return mapResult(await context.registry.entities.get(params.id, 'local'), shown)
      // Clients register only if they get 404, so an entity that moves here must not be found in its old registry (X9).
      const federated = query.federated ?? 'if_shown'
      const where: Where = mayLeave ? { consistency, federated, registry } : { consistency }
      return mapResult(await context.finder.entity(call, params.id, where), ({ entity, origin }) =>
        origin === undefined ? shown(entity) : withFields(entityJson(entity, origin), foreignJson(entity, origin)),
      )
    },
  }),
  route({
    id: 'updateEntity',
    endpoint: 'PUT /v1/entities/:id',
    isOfZynd: true,
    access: 'signed',
    cost: 'write',
    served: 'forwarded',
    params: entityInPath,
    takesContents: true,
    body: entityOperations('update'),
    docs: {
      summary: 'Update an entity',
      description: `${signedBody} a signature over the raw body, by the entity or its developer.`,
      tag: 'entities',
      responses: { 200: EntityRef },
    },
    handler: async (call) => {
      const { context, request, reply, params } = call
      const written = await write(call, async (operation) => {
        const view = await context.registry.entities.update(params.id, operation, requestContext(request))
        if (view.ok) warn(reply, fieldWarnings(operation, view.value.record))
        return view
      })
      return mapResult(written, (view) => shownEntity(context, view))
    },
  }),
  route({
    id: 'deregisterEntity',
    endpoint: 'DELETE /v1/entities/:id',
    isOfZynd: true,
    access: 'signed',
    cost: 'write',
    served: 'forwarded',
    params: entityInPath,
    body: entityOperations('deregister'),
    docs: {
      summary: 'Deregister an entity',
      description: `${signedBody} a signature over the entity id, by the entity or its developer.`,
      tag: 'entities',
      responses: { 200: DeregisteredSchema },
    },
    handler: async (call) => {
      const { context, request, params } = call
      const ended = await write(call, (operation) =>
        context.registry.entities.deregister(params.id, operation, requestContext(request)),
      )
      return mapResult(ended, ({ id, deregisteredAtMs }) => ({
        entity_id: id,
        message: 'deregistered',
        deregistered_at: isoTime(deregisteredAtMs),
      }))
    },
  }),
]

const write = async <T>(
  { context, request, params: { id }, body }: Call<{ readonly id: EntityId }, undefined, readonly Operation[]>,
  attempt: (operation: Operation) => Promise<Result<T>>,
): Promise<Result<T>> => {
  const paid = await payForEntity(context, request.callerAddress, id, body[0])
  return paid.ok ? withKeyLimit(context, id, () => tryOperations(body, attempt)) : paid
}
