/**
 * `/v1/developers`: developers, registered by themselves or derived from the proofs of their entities (zynd-wire.md
 * §4.3).
 */

import {
  AFTER_ENTITY,
  bodyText,
  converted,
  field,
  ID_SEGMENT,
  inPath,
  inQuery,
  isoTime,
  jsonAnswer,
  mapResult,
  PAGE_OFFSET,
  pageLimit,
  requestContext,
  warn,
  withWarnings,
} from '@rollcall/http'
import { developerIdOf, developerOf, developerWarnings, ok } from '@rollcall/protocol'
import { readListPage } from '../paging/list-page.ts'
import { type Route, route } from '../route.ts'
import { LIST_LIMIT_MAX } from '../settings.ts'
import {
  DeveloperAnswerSchema,
  DeveloperEntitiesSchema,
  DeveloperGoneSchema,
  DeveloperRef,
} from '../views/naming-schemas.ts'
import { developerJson } from '../views/naming-view.ts'
import { developerOfPath, signedInBody, signedInHeader } from './developer-operations.ts'
import { mayRegisterDeveloper } from './registration-policy.ts'
import { withKeyLimit, withRegistrationLimits } from './write-limits.ts'

const params = inPath({ id: field.convert(ID_SEGMENT, developerOfPath) })
const tag = 'developers'
const UNSIGNED_HANDLE = 'unauthenticated: the signature does not cover the handle; claim it with POST /v1/handles'

const listRoute = (id: string, what: 'entities' | 'agents'): Route =>
  route({
    id,
    endpoint: `GET /v1/developers/:id/${what}`,
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    params,
    query: inQuery({ limit: pageLimit(LIST_LIMIT_MAX, LIST_LIMIT_MAX), offset: PAGE_OFFSET, after: AFTER_ENTITY }),
    docs: {
      summary: 'List the entities of a developer, ordered by id',
      tag,
      responses: { 200: DeveloperEntitiesSchema },
    },
    handler: async ({ context, reply, params: { id: developerId }, query }) => {
      const developer = await context.registry.developers.get(developerId)
      if (!developer.ok) return developer
      const { text, count, total, hasMore } = await readListPage(context, { developerId, ...query })
      const { offset } = query
      const rest = JSON.stringify(
        withWarnings(reply, { developer_id: developerId, count, total, offset, has_more: hasMore }),
      )
      return jsonAnswer(reply, `{"entities":[${text}],"agents":[${text}],${rest.slice(1)}`)
    },
  })

export const developersRoutes: readonly Route[] = [
  route({
    id: 'registerDeveloper',
    endpoint: 'POST /v1/developers',
    isOfZynd: true,
    access: 'registrant',
    cost: 'write',
    served: 'forwarded',
    body: converted(signedInBody('register_developer'), (signed) =>
      mapResult(developerOf(signed.body), ({ id }) => ({ id, ...signed })),
    ),
    docs: {
      summary: 'Register a developer',
      description:
        'Body: a native signed request, which can also claim a handle, or {name, public_key, github, profile_url, signature} as Zynd signs it. The Zynd signature does not cover a handle; claim it with POST /v1/handles.',
      tag,
      responses: { 201: DeveloperAnswerSchema },
    },
    policy: ({ context, request, body }) => mayRegisterDeveloper(context, request.principal, body.id),
    handler: async ({ context, request, reply, body: { id, operation, body } }) => {
      const written = await withRegistrationLimits(context, request, id, () =>
        context.registry.developers.apply(id, operation, requestContext(request)),
      )
      if (written.ok) warn(reply, developerWarnings(body))
      const unsigned = operation.form === 'zynd' && typeof body.handle === 'string' && body.handle !== ''
      return mapResult(written, (view) => ({
        ...developerJson(view, context.registry.cluster.nodeId),
        ...(view.handle === undefined ? {} : { handle: view.handle }),
        ...(unsigned ? { handle_error: UNSIGNED_HANDLE } : {}),
        message: 'registered',
      }))
    },
  }),
  route({
    id: 'getDeveloper',
    endpoint: 'GET /v1/developers/:id',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params,
    docs: { summary: 'Get a developer', tag, responses: { 200: DeveloperRef } },
    absentCode: 'developer_not_found',
    isOwner: ({ params }, key) => params.id === developerIdOf(key),
    handler: async ({ context: { registry }, params: { id } }) =>
      mapResult(await registry.developers.get(id), (view) => developerJson(view, registry.cluster.nodeId)),
  }),
  route({
    id: 'updateDeveloper',
    endpoint: 'PUT /v1/developers/:id',
    isOfZynd: true,
    access: 'signed',
    cost: 'write',
    served: 'forwarded',
    params,
    body: signedInHeader('update_developer', (request) => ok(bodyText(request))),
    docs: {
      summary: 'Update a developer',
      description:
        'Fields: name, github, profile_url. Body: a native signed request, or plain JSON with a signature over its raw bytes in Authorization: Bearer.',
      tag,
      responses: { 200: DeveloperRef },
    },
    handler: async ({ context, request, reply, params: { id }, body }) => {
      const written = await withKeyLimit(context, id, () =>
        context.registry.developers.apply(id, body.operation, requestContext(request)),
      )
      if (written.ok) warn(reply, developerWarnings(body.body))
      return mapResult(written, (view) => developerJson(view, context.registry.cluster.nodeId))
    },
  }),
  route({
    id: 'deregisterDeveloper',
    endpoint: 'DELETE /v1/developers/:id',
    isOfZynd: true,
    access: 'signed',
    cost: 'write',
    served: 'forwarded',
    params,
    body: signedInHeader('deregister_developer', () => ok('')),
    docs: {
      summary: 'Deregister a developer',
      description:
        'Body: a native signed request, or Authorization: Bearer with a signature over the developer id. Releases the handle of the developer and keeps its entities.',
      tag,
      responses: { 200: DeveloperGoneSchema },
    },
    handler: async ({ context, request, params: { id }, body }) => {
      const ended = await withKeyLimit(context, id, () =>
        context.registry.developers.deregister(id, body.operation, requestContext(request)),
      )
      return mapResult(ended, ({ deregisteredAtMs }) => ({
        developer_id: id,
        message: 'deregistered',
        deregistered_at: isoTime(deregisteredAtMs),
      }))
    },
  }),
  listRoute('listEntitiesOfDeveloper', 'entities'),
  listRoute('listAgentsOfDeveloper', 'agents'),
]
