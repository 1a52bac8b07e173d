/** `/v1/names` and `/v1/resolve`: fully qualified names of entities under their developers (N3). */
import type { EntityView } from '@rollcall/core'
import {
  type EntityId,
  fail,
  type JsonObject,
  nameProblem,
  ok,
  parseEntityId,
  type Result,
  releaseText,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { payForEntity } from '../request-cost.ts'
import {
  BindingAnswerSchema,
  BindingRef,
  NameAvailableSchema,
  NameReleasedSchema,
  ResolvedSchema,
  VersionSchema,
} from '../views/naming-schemas.ts'
import { bindingJson, resolvedJson, versionsJson } from '../views/naming-view.ts'
import { responseSchemas } from '../views/schemas.ts'
import { operationInBody, operationInHeader } from './developer-operations.ts'
import { withKeyLimit } from './entities.ts'
import { holderOf } from './handles.ts'
import { requestContext, sendResult } from './send-result.ts'

interface NameRoute {
  Params: { readonly handle: string; readonly name: string }
}

const params = Type.Object({ handle: Type.String(), name: Type.String() })
const anyBody = Type.Object({}, { additionalProperties: true })
const NAME_DIFFERS = fail('validation_failed', 'the name in the body differs from the name in the path')
const tags = ['developers']
const SIGNED_BINDING =
  'Body: a native signed request, or {developer_handle, entity_name, entity_id, version, capability_tags, signature} as Zynd signs it. The signer must be the developer in the proof of the entity.'

export const namesRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  bindRoutes(app, context)
  showRoutes(app, context)
  availableRoute(app, context)
  releaseRoute(app, context)
}

const bindRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  app.post(
    '/v1/names',
    {
      config: { limit: 'write' },
      schema: {
        summary: 'Bind a name to an entity',
        description: `${SIGNED_BINDING} Idempotent. A new version is appended to the list of versions.`,
        tags,
        body: anyBody,
        response: responseSchemas({ 201: BindingAnswerSchema }),
      },
    },
    async (request, reply) => sendResult(reply, await bind(context, request, () => undefined), boundJson, 201),
  )
  app.put<NameRoute>(
    '/v1/names/:handle/:name',
    {
      schema: {
        summary: 'Bind a new version of a name',
        description: SIGNED_BINDING,
        tags,
        params,
        body: anyBody,
        response: responseSchemas({ 200: BindingAnswerSchema }),
      },
    },
    async (request, reply) => {
      const held = entityOfPath(context, request.params)
      if (!held.ok) return sendResult(reply, held, () => undefined)
      const { handle, name } = request.params
      const isMismatch = (body: JsonObject) =>
        body.entity_name !== name || (body.developer_handle !== undefined && body.developer_handle !== handle)
      const bound = await bind(context, request, (body) => (isMismatch(body) ? NAME_DIFFERS : undefined))
      return sendResult(reply, bound, boundJson)
    },
  )
}

const boundJson = (view: EntityView) => ({ ...bindingJson(view), message: 'bound' })

const bind = async (
  context: GatewayContext,
  request: FastifyRequest,
  check: (body: JsonObject) => ReturnType<typeof fail> | undefined,
): Promise<Result<EntityView>> => {
  const read = operationInBody(context, request, 'bind_name')
  if (!read.ok) return read
  const { operation, body } = read.value
  const mismatch = check(body)
  if (mismatch !== undefined) return mismatch
  const id = entityOf(body)
  if (!id.ok) return id
  const paid = await payForEntity(context, request.callerAddress, id.value)
  if (!paid.ok) return paid
  const bound = await withKeyLimit(context, id.value, () =>
    context.registry.names.apply(id.value, operation, requestContext(request)),
  )
  if (!bound.ok || bound.value.fqan !== undefined) return bound
  // The developer got and lost its handle while the request was served, so there is no full name to answer with.
  return bound.value.nameProblem ?? fail('conflict_duplicate_name', 'the name is no longer held by this entity')
}

const entityOf = (body: JsonObject): Result<EntityId> => {
  const text = typeof body.entity_id === 'string' ? body.entity_id : ''
  const id = parseEntityId(text)
  return id === undefined ? fail('entity_not_found', `${text.slice(0, 80)} is not a valid entity id`) : ok(id)
}

/** Returns the entity that holds the name in the path. */
export const entityOfPath = (context: GatewayContext, of: NameRoute['Params']): Result<EntityView> => {
  const holder = holderOf(context, of.handle)
  if (!holder.ok) return holder
  const view = context.registry.names.resolve(of)
  return view?.fqan === undefined
    ? fail('not_found', `name ${`${of.handle}/${of.name}`.slice(0, 100)} is not bound`)
    : ok(view)
}

const showRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  const routes = [
    { url: '/v1/names/:handle/:name', summary: 'Get the binding of a name', schema: BindingRef, show: bindingJson },
    {
      url: '/v1/names/:handle/:name/versions',
      summary: 'List the versions of a name, newest first',
      schema: Type.Array(VersionSchema),
      show: versionsJson,
    },
    {
      url: '/v1/resolve/:handle/:name',
      summary: 'Resolve a name to its entity',
      schema: ResolvedSchema,
      show: (view: EntityView) => {
        context.activity.nameResolved(view)
        return resolvedJson(view)
      },
    },
  ]
  for (const { url, summary, schema, show } of routes) {
    app.get<NameRoute>(
      url,
      { schema: { summary, tags, params, response: responseSchemas({ 200: schema }) } },
      async (request, reply) => sendResult<EntityView>(reply, entityOfPath(context, request.params), show),
    )
  }
}

const availableRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.get<NameRoute>(
    '/v1/names/:handle/:name/available',
    {
      schema: {
        summary: 'Check if a name can be bound under a handle',
        tags,
        params,
        response: responseSchemas({ 200: NameAvailableSchema }),
      },
    },
    async (request, reply) => {
      const { handle, name } = request.params
      const fields = { developer: handle, entity_name: name }
      const problem = nameProblem(name)
      if (problem !== undefined) return { ...fields, available: false, reason: problem }
      const holder = holderOf(context, handle)
      if (!holder.ok && holder.code !== 'not_found') return sendResult(reply, holder, () => undefined)
      if (!holder.ok) return { ...fields, available: false, reason: holder.message }
      const existing = context.registry.names.resolve({ handle, name })
      if (existing === undefined) return { ...fields, available: true }
      return { ...fields, available: false, reason: `held by ${existing.id}`, existing_entity_id: existing.id }
    },
  )
}

const releaseRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.delete<NameRoute>(
    '/v1/names/:handle/:name',
    {
      schema: {
        summary: 'Release a name',
        description:
          'Body: a native signed request with entity_id and entity_name, or Authorization: Bearer with a signature over "release:" and the fully qualified name.',
        tags,
        params,
        response: responseSchemas({ 200: NameReleasedSchema }),
      },
    },
    async (request, reply) => {
      const held = entityOfPath(context, request.params)
      if (!held.ok) return sendResult(reply, held, () => undefined)
      const { id, fqan = '' } = held.value
      const read = operationInHeader(context, request, { kind: 'release_name', text: releaseText(fqan) })
      if (!read.ok) return sendResult(reply, read, () => undefined)
      if (read.value.operation.form === 'native' && read.value.body.entity_name !== request.params.name) {
        return sendResult(reply, NAME_DIFFERS, () => undefined)
      }
      const released = await withKeyLimit(context, id, () =>
        context.registry.names.apply(id, read.value.operation, requestContext(request)),
      )
      return sendResult(reply, released, () => ({ fqan, entity_id: id, message: 'released' }))
    },
  )
}
