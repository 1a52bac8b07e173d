/** `GET`, `PUT` and `DELETE /v1/entities/{id}`: reads, updates and deregisters one entity. */
import type { EntityView } from '@rollcall/core'
import type { EntityId, Operation, Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { bodyText } from '../http/body.ts'
import { payForEntity } from '../request-cost.ts'
import { stampOf, stampSchema } from '../views/deprecated.ts'
import { entityJson, isoTime } from '../views/entity-view.ts'
import { type EntityJson, EntityRef, responseSchemas } from '../views/schemas.ts'
import { operationsOfCall, tryOperations } from './authorization.ts'
import { withKeyLimit } from './entities.ts'
import { idOfPath, requestContext, sendResult } from './send-result.ts'

interface EntityRoute {
  Params: { readonly id: string }
  Querystring: { readonly consistency?: string }
}

type Show = (view: EntityView) => EntityJson

const params = Type.Object({ id: Type.String({ description: 'Colons may be percent-encoded.' }) })
const signedBody = 'Body: a native signed request {payload, signature}; or Authorization: Bearer with'
const DeregisteredSchema = Type.Object({
  entity_id: Type.String(),
  message: Type.String(),
  deregistered_at: Type.String({ format: 'date-time' }),
  stamp: stampSchema('deregistered_at'),
})

export const entityRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  const { inactiveThresholdSeconds: ttlSeconds } = context.settings
  const show = (view: EntityView): EntityJson =>
    entityJson(view, { ttlSeconds, nodeId: context.registry.cluster.nodeId })
  showRoute(app, context, show)
  updateRoute(app, context, show)
  deregisterRoute(app, context)
}

const showRoute = (app: FastifyInstance, context: GatewayContext, show: Show): void => {
  app.get<EntityRoute>(
    '/v1/entities/:id',
    {
      schema: {
        summary: 'Get an entity',
        description:
          'Requests the latest heartbeat from the home node. ?consistency=local reads the state of this node only.',
        tags: ['entities'],
        params,
        querystring: Type.Object({ consistency: Type.Optional(Type.String({ enum: ['local', 'fresh'] })) }),
        response: responseSchemas({ 200: EntityRef }),
      },
    },
    async (request, reply) => {
      const id = idOfPath(request.params.id)
      if (!id.ok) return sendResult(reply, id, () => undefined)
      const isLocal = request.query.consistency === 'local'
      const found = isLocal
        ? await context.registry.entities.get(id.value, 'local')
        : await context.lookup.find(id.value, 'fresh')
      return sendResult(reply, found, show)
    },
  )
}

const updateRoute = (app: FastifyInstance, context: GatewayContext, show: Show): void => {
  app.put<EntityRoute>(
    '/v1/entities/:id',
    {
      schema: {
        summary: 'Update an entity',
        description: `${signedBody} a signature over the raw body, by the entity or its developer.`,
        tags: ['entities'],
        params,
        body: Type.Object({}, { additionalProperties: true }),
        response: responseSchemas({ 200: EntityRef }),
      },
    },
    async (request, reply) =>
      sendResult(
        reply,
        await signedCall(context, request, 'update', (id, operation) =>
          context.registry.entities.update(id, operation, requestContext(request)),
        ),
        show,
      ),
  )
}

const deregisterRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.delete<EntityRoute>(
    '/v1/entities/:id',
    {
      schema: {
        summary: 'Deregister an entity',
        description: `${signedBody} a signature over the entity id, by the entity or its developer.`,
        tags: ['entities'],
        params,
        response: responseSchemas({ 200: DeregisteredSchema }),
      },
    },
    async (request, reply) =>
      sendResult(
        reply,
        await signedCall(context, request, 'deregister', (id, operation) =>
          context.registry.entities.deregister(id, operation, requestContext(request)),
        ),
        ({ id, deregisteredAtMs }) => ({
          entity_id: id,
          message: 'deregistered',
          deregistered_at: isoTime(deregisteredAtMs),
          stamp: stampOf(deregisteredAtMs),
        }),
      ),
  )
}

const signedCall = async <T>(
  context: GatewayContext,
  request: FastifyRequest<EntityRoute>,
  kind: 'update' | 'deregister',
  call: (id: EntityId, operation: Operation) => Promise<Result<T>>,
): Promise<Result<T>> => {
  const id = idOfPath(request.params.id)
  if (!id.ok) return id
  const { zyndSignatures } = context.settings
  const { authorization } = request.headers
  const operations = operationsOfCall({ kind, body: bodyText(request), authorization, zyndSignatures })
  if (!operations.ok) return operations
  const paid = await payForEntity(context, request.callerAddress, id.value)
  if (!paid.ok) return paid
  return withKeyLimit(context, id.value, () =>
    tryOperations(operations.value, (operation) => call(id.value, operation)),
  )
}
