/** `/v1/names`: fully qualified names of entities and services under their developers (N3, O6). */

import type { EntityView } from '@rollcall/core'
import { isRouted } from '@rollcall/core'
import { converted, field, HANDLE_SEGMENT, inPath, mapResult, payForEntity, requestContext, warn } from '@rollcall/http'
import {
  cutText,
  type EntityId,
  fail,
  foldHandle,
  type JsonObject,
  LIMITS,
  nameProblem,
  ok,
  parseEntityId,
  quoteText,
  type Result,
  releaseText,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Call, type Route, route } from '../route.ts'
import {
  BindingAnswerSchema,
  BindingRef,
  NameAvailableSchema,
  NameReleasedSchema,
  VersionSchema,
} from '../views/naming-schemas.ts'
import { bindingJson, serviceBindingJson, serviceVersionsJson, versionsJson } from '../views/naming-view.ts'
import { type ParsedOperation, signedInBody, signedInHeader } from './developer-operations.ts'
import { holderOf, holdsHandle } from './handles.ts'
import { firstInstance } from './instances.ts'
import { holderInPath } from './name-holder.ts'
import { resolveRoutes } from './resolve.ts'
import { withKeyLimit } from './write-limits.ts'

const tag = 'developers'
const NAME_DIFFERS = fail('validation_failed', 'the name in the body differs from the name in the path')
const SIGNED_BINDING =
  'Body: a native signed request, or {developer_handle, entity_name, entity_id, version, capability_tags, signature} as Zynd signs it. The signer must be the developer in the proof of the entity.'

/** Adds the entity that has bound the name in the path. */
const boundEntityInPath = converted(holderInPath, (named) => {
  if (named.service === undefined) return ok(named)
  const why = `${named.handle}/${named.name} is the name of a service; it goes when the service is removed`
  return fail('conflict_duplicate_name', why, { holder: named.service.id })
})

export const namesRoutes: readonly Route[] = [
  route({
    id: 'bindName',
    endpoint: 'POST /v1/names',
    isOfZynd: true,
    access: 'signed_body',
    cost: 'write',
    served: 'forwarded',
    body: signedInBody('bind_name'),
    docs: {
      summary: 'Bind a name to an entity',
      description: `${SIGNED_BINDING} Idempotent. A new version is appended to the list of versions. \`warnings\` names the versions that are dropped for it.`,
      tag,
      responses: { 201: BindingAnswerSchema },
    },
    handler: async (call) => mapResult(await bind(call), boundJson),
  }),
  route({
    id: 'bindNameVersion',
    endpoint: 'PUT /v1/names/:handle/:name',
    isOfZynd: true,
    access: 'signed_body',
    cost: 'write',
    served: 'forwarded',
    params: boundEntityInPath,
    body: signedInBody('bind_name'),
    docs: {
      summary: 'Bind a new version of a name',
      description: SIGNED_BINDING,
      tag,
      responses: { 200: BindingAnswerSchema },
    },
    handler: async (call) => {
      const { entity_name: name, developer_handle: handle = call.params.handle } = call.body.body
      if (name !== call.params.name || typeof handle !== 'string' || foldHandle(handle) !== call.params.handle)
        return NAME_DIFFERS
      return mapResult(await bind(call), boundJson)
    },
  }),
  route({
    id: 'getName',
    endpoint: 'GET /v1/names/:handle/:name',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: holderInPath,
    docs: { summary: 'Get the binding of a name', tag, responses: { 200: BindingRef } },
    isOwner: ({ context, params: { entity, service } }, key) =>
      holdsHandle(context, (service ?? entity).developerHandle ?? '', key),
    handler: ({ context, params: { entity, service } }) =>
      ok(service === undefined ? bindingJson(entity) : serviceBindingJson(service, firstInstance(context, service))),
  }),
  route({
    id: 'listNameVersions',
    endpoint: 'GET /v1/names/:handle/:name/versions',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: holderInPath,
    docs: { summary: 'List the versions of a name, newest first', tag, responses: { 200: Type.Array(VersionSchema) } },
    handler: ({ context, params: { entity, service } }) => {
      if (service === undefined) return ok(versionsJson(entity))
      return ok(serviceVersionsJson(context.registry.catalog.entities(service.id).filter(isRouted)))
    },
  }),
  ...resolveRoutes,
  route({
    id: 'checkName',
    endpoint: 'GET /v1/names/:handle/:name/available',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    // A binding must be in lowercase, so another spelling of a free name is not available.
    params: inPath({ handle: HANDLE_SEGMENT, name: field.segment() }),
    docs: { summary: 'Check if a name can be bound under a handle', tag, responses: { 200: NameAvailableSchema } },
    handler: ({ context, params: { handle, name } }) => {
      const fields = { developer: handle, entity_name: name }
      const holder = holderOf(context, handle)
      const { services, bound: existing } = context.registry.catalog.resolve({ handle, name })
      const service = services[0]?.declared
      if (service !== undefined)
        return ok({
          ...fields,
          available: false,
          reason: `held by the service ${service.id}`,
          existing_service_id: service.id,
        })
      const problem = existing === undefined ? nameProblem(name) : undefined
      if (problem !== undefined) return ok({ ...fields, available: false, reason: problem })
      if (!holder.ok)
        return holder.code === 'not_found' ? ok({ ...fields, available: false, reason: holder.message }) : holder
      if (existing === undefined) return ok({ ...fields, available: true })
      return ok({ ...fields, available: false, reason: `held by ${existing.id}`, existing_entity_id: existing.id })
    },
  }),
  route({
    id: 'releaseName',
    endpoint: 'DELETE /v1/names/:handle/:name',
    isOfZynd: true,
    access: 'signed',
    cost: 'write',
    served: 'forwarded',
    params: boundEntityInPath,
    body: signedInHeader('release_name', (request, context) =>
      mapResult(boundEntityInPath.read(request, context), ({ fqan }) => releaseText(fqan)),
    ),
    docs: {
      summary: 'Release a name',
      description:
        'Body: a native signed request with entity_id and entity_name, or Authorization: Bearer with a signature over "release:" and the fully qualified name.',
      tag,
      responses: { 200: NameReleasedSchema },
    },
    handler: async ({ context, request, reply, params: { name, entity, fqan }, body: { operation, body } }) => {
      if (operation.form === 'native' && body.entity_name !== name) return NAME_DIFFERS
      const released = await withKeyLimit(context, entity.id, () =>
        context.registry.names.apply(entity.id, operation, requestContext(request)),
      )
      if (released.ok) warn(reply, droppedVersions(entity, released.value))
      return mapResult(released, () => ({ fqan, entity_id: entity.id, message: 'released' }))
    },
  }),
]

const boundJson = (view: EntityView) => ({ ...bindingJson(view), message: 'bound' })

const bind = async ({
  context,
  request,
  reply,
  body: { operation, body },
}: Call<unknown, undefined, ParsedOperation>): Promise<Result<EntityView>> => {
  const id = entityOf(body)
  if (!id.ok) return id
  const paid = await payForEntity(context, request.callerAddress, id.value)
  if (!paid.ok) return paid
  const before = await context.registry.entities.get(id.value, 'local')
  const bound = await withKeyLimit(context, id.value, () =>
    context.registry.names.apply(id.value, operation, requestContext(request)),
  )
  if (before.ok && bound.ok) warn(reply, droppedVersions(before.value, bound.value))
  if (!bound.ok || bound.value.fqan !== undefined) return bound
  // The developer got and lost its handle while the request was served, so there is no full name to answer with.
  return bound.value.nameProblem ?? fail('conflict_duplicate_name', 'the name is no longer held by this entity')
}

/** Returns a warning for each version that a write pushed out of the record. */
const droppedVersions = (before: EntityView, after: EntityView): string[] =>
  after.record.bindings.flatMap(({ name, versions }) =>
    (before.record.bindings.find((other) => other.name === name)?.versions ?? [])
      .filter(({ version }) => versions.every((kept) => kept.version !== version))
      .map(
        ({ version }) =>
          `version ${quoteText(version)} of ${name} was dropped: an entity keeps its latest ${LIMITS.nameVersionsMax} versions and releases of names`,
      ),
  )

const entityOf = (body: JsonObject): Result<EntityId> => {
  const text = typeof body.entity_id === 'string' ? body.entity_id : ''
  const id = parseEntityId(text)
  return id === undefined ? fail('entity_not_found', `${cutText(text, 80)} is not a valid entity id`) : ok(id)
}
