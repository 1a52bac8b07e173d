/**
 * `/v1/developers`: developers, registered by themselves or derived from the proofs of their entities (zynd-wire.md
 * §4.3).
 */
import { developerOf, ok, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { bodyText } from '../http/body.ts'
import { LIST_LIMIT_MAX } from '../settings.ts'
import { stampOf } from '../views/deprecated.ts'
import { isoTime, listedEntityJson } from '../views/entity-view.ts'
import {
  DeveloperAnswerSchema,
  DeveloperEntitiesSchema,
  DeveloperGoneSchema,
  DeveloperRef,
} from '../views/naming-schemas.ts'
import { developerJson } from '../views/naming-view.ts'
import { responseSchemas } from '../views/schemas.ts'
import { developerOfPath, operationInBody, operationInHeader } from './developer-operations.ts'
import { withKeyLimit, withRegistrationLimits } from './entities.ts'
import { readListPage } from './list-page.ts'
import { parseListFilter, parsePage } from './parse-search.ts'
import { queryFields, readyOr503 } from './query.ts'
import { mayRegisterDeveloper } from './registration-policy.ts'
import { requestContext, sendResult } from './send-result.ts'

interface DeveloperRoute {
  Params: { readonly id: string }
  Querystring: Record<string, string | string[]>
}

const params = Type.Object({ id: Type.String({ description: 'Colons may be percent-encoded.' }) })
const anyBody = Type.Object({}, { additionalProperties: true })
const tags = ['developers']

export const developersRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  registerRoute(app, context)
  showRoute(app, context)
  updateRoute(app, context)
  deregisterRoute(app, context)
  entitiesRoutes(app, context)
}

const registerRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.post(
    '/v1/developers',
    {
      config: { limit: 'write' },
      schema: {
        summary: 'Register a developer',
        description:
          'Body: a native signed request, which can also claim a handle, or {name, public_key, github, profile_url, signature} as Zynd signs it. The Zynd signature does not cover a handle; claim it with POST /v1/handles.',
        tags,
        body: anyBody,
        response: responseSchemas({ 201: DeveloperAnswerSchema }),
      },
    },
    async (request, reply) => {
      const read = operationInBody(context, request, 'register_developer')
      if (!read.ok) return sendResult(reply, read, () => undefined)
      const { operation, body } = read.value
      const who = developerOf(body)
      if (!who.ok) return sendResult(reply, who, () => undefined)
      const { id } = who.value
      const allowed = await mayRegisterDeveloper(context, request, id)
      if (!allowed.ok) return sendResult(reply, allowed, () => undefined)
      const written = await withRegistrationLimits(context, request, id, () =>
        context.registry.developers.apply(id, operation, requestContext(request)),
      )
      const unsigned = operation.form === 'zynd' && typeof body.handle === 'string' && body.handle !== ''
      return sendResult(
        reply,
        written,
        (view) => ({
          ...developerJson(view, context.registry.cluster.nodeId),
          ...(view.handle === undefined ? {} : { handle: view.handle }),
          ...(unsigned ? { handle_error: UNSIGNED_HANDLE } : {}),
          message: 'registered',
        }),
        201,
      )
    },
  )
}

const UNSIGNED_HANDLE = 'unauthenticated: the signature does not cover the handle; claim it with POST /v1/handles'

const showRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.get<DeveloperRoute>(
    '/v1/developers/:id',
    { schema: { summary: 'Get a developer', tags, params, response: responseSchemas({ 200: DeveloperRef }) } },
    async (request, reply) => {
      const id = developerOfPath(request.params.id)
      return sendResult(reply, id.ok ? await context.registry.developers.get(id.value) : id, (view) =>
        developerJson(view, context.registry.cluster.nodeId),
      )
    },
  )
}

const updateRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.put<DeveloperRoute>(
    '/v1/developers/:id',
    {
      schema: {
        summary: 'Update a developer',
        description:
          'Fields: name, github, profile_url. Body: a native signed request, or plain JSON with a signature over its raw bytes in Authorization: Bearer.',
        tags,
        params,
        body: anyBody,
        response: responseSchemas({ 200: DeveloperRef }),
      },
    },
    async (request, reply) => {
      const id = developerOfPath(request.params.id)
      if (!id.ok) return sendResult(reply, id, () => undefined)
      const read = operationInHeader(context, request, { kind: 'update_developer', text: bodyText(request) })
      if (!read.ok) return sendResult(reply, read, () => undefined)
      const written = await withKeyLimit(context, id.value, () =>
        context.registry.developers.apply(id.value, read.value.operation, requestContext(request)),
      )
      return sendResult(reply, written, (view) => developerJson(view, context.registry.cluster.nodeId))
    },
  )
}

const deregisterRoute = (app: FastifyInstance, context: GatewayContext): void => {
  app.delete<DeveloperRoute>(
    '/v1/developers/:id',
    {
      schema: {
        summary: 'Deregister a developer',
        description:
          'Body: a native signed request, or Authorization: Bearer with a signature over the developer id. Releases the handle of the developer and keeps its entities.',
        tags,
        params,
        response: responseSchemas({ 200: DeveloperGoneSchema }),
      },
    },
    async (request, reply) => {
      const id = developerOfPath(request.params.id)
      if (!id.ok) return sendResult(reply, id, () => undefined)
      const read = operationInHeader(context, request, { kind: 'deregister_developer', text: '' })
      if (!read.ok) return sendResult(reply, read, () => undefined)
      const ended = await withKeyLimit(context, id.value, () =>
        context.registry.developers.deregister(id.value, read.value.operation, requestContext(request)),
      )
      return sendResult(reply, ended, ({ deregisteredAtMs }) => ({
        developer_id: id.value,
        message: 'deregistered',
        deregistered_at: isoTime(deregisteredAtMs),
        stamp: stampOf(deregisteredAtMs),
      }))
    },
  )
}

const entitiesRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  for (const what of ['entities', 'agents']) {
    app.get<DeveloperRoute>(
      `/v1/developers/:id/${what}`,
      {
        schema: {
          summary: 'List the entities of a developer, ordered by id',
          tags,
          params,
          querystring: Type.Object({
            after: Type.Optional(Type.String({ description: 'Last id of the previous page.' })),
            limit: Type.Optional(Type.Integer({ maximum: LIST_LIMIT_MAX })),
            offset: Type.Optional(Type.Integer()),
          }),
          response: responseSchemas({ 200: DeveloperEntitiesSchema }),
        },
      },
      async (request, reply) => {
        const found = await entitiesOf(context, request.params.id, request.query)
        reply.type('application/json; charset=utf-8')
        return sendResult(reply, found, (text) => text)
      },
    )
  }
}

const entitiesOf = async (
  context: GatewayContext,
  text: string,
  query: Readonly<Record<string, string | string[]>>,
): Promise<Result<string>> => {
  const id = developerOfPath(text)
  if (!id.ok) return id
  const page = parsePage(queryFields(query), { defaultLimit: LIST_LIMIT_MAX, maxLimit: LIST_LIMIT_MAX })
  if (!page.ok) return page
  const filter = parseListFilter(queryFields(query))
  if (!filter.ok) return filter
  const ready = readyOr503(context)
  if (!ready.ok) return ready
  const developer = await context.registry.developers.get(id.value)
  if (!developer.ok) return developer
  const options = { ttlSeconds: context.settings.inactiveThresholdSeconds, nodeId: context.registry.cluster.nodeId }
  const owned = { developerId: id.value, after: filter.value.after, ...page.value }
  const read = await readListPage(context.registry, owned, (view) => listedEntityJson(view, options))
  const { text: shown, count, total } = read
  const { offset } = page.value
  const rest = JSON.stringify({ developer_id: id.value, count, total, offset, has_more: offset + count < total })
  return ok(`{"entities":[${shown}],"agents":[${shown}],${rest.slice(1)}`)
}
