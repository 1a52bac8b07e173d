/**
 * `/v1/handles`: short names of developers. Only the key of a developer can claim, release and verify its handle (N1).
 */

import { AnyObject } from '@rollcall/answers'
import type { DeveloperView } from '@rollcall/core'
import {
  bodyText,
  converted,
  field,
  HANDLE_SEGMENT,
  inPath,
  inQuery,
  mapResult,
  PAGE_OFFSET,
  pageLimit,
  readyOr503,
  requestContext,
} from '@rollcall/http'
import {
  cutText,
  developerIdOf,
  fail,
  foldHandle,
  handleProblem,
  LIMITS,
  ok,
  parseJsonObject,
  type Result,
  releaseText,
  utf8,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayContext, LocalContext } from '../context.ts'
import { type Call, type Route, route } from '../route.ts'
import { LIST_LIMIT_MAX } from '../settings.ts'
import { BindingRef, HandleAnswerSchema, HandleAvailableSchema, HandleSchema } from '../views/naming-schemas.ts'
import { handleJson } from '../views/naming-view.ts'
import { developerOfBody, signatureInHeader, signedInBody, signedInHeader } from './developer-operations.ts'
import { namesUnder } from './names-under.ts'
import { withKeyLimit } from './write-limits.ts'

const params = inPath({ handle: HANDLE_SEGMENT })
const tag = 'developers'

/** Returns the developer that holds a handle. */
export const holderOf = (context: LocalContext, handle: string): Result<DeveloperView> => {
  const ready = readyOr503(context)
  if (!ready.ok) return ready
  const holder = context.registry.names.holderOf(handle)
  return holder === undefined ? fail('not_found', `handle ${cutText(handle, 80)} is not claimed`) : ok(holder)
}

export const holdsHandle = ({ registry }: GatewayContext, handle: string, publicKey: Uint8Array): boolean =>
  registry.names.holderOf(handle)?.id === developerIdOf(publicKey)

const namesRoute = (id: string, what: 'entities' | 'agents'): Route =>
  route({
    id,
    endpoint: `GET /v1/handles/:handle/${what}`,
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params,
    query: inQuery({
      limit: pageLimit(LIST_LIMIT_MAX, LIST_LIMIT_MAX),
      offset: PAGE_OFFSET,
      after: field.text(LIMITS.nameCharsMax, { description: 'Last name of the previous page.' }),
    }),
    docs: { summary: 'List the names under a handle', tag, responses: { 200: Type.Array(BindingRef) } },
    handler: ({ context, params: { handle }, query }) =>
      mapResult(holderOf(context, handle), (holder) => namesUnder(context, holder, query)),
  })

export const handlesRoutes: readonly Route[] = [
  route({
    id: 'claimHandle',
    endpoint: 'POST /v1/handles',
    isOfZynd: true,
    access: 'signed_body',
    cost: 'write',
    served: 'forwarded',
    body: converted(signedInBody('claim_handle'), ({ operation, body }) =>
      mapResult(developerOfBody(body), (id) => ({ id, operation })),
    ),
    docs: {
      summary: 'Claim a handle',
      description:
        'Body: a native signed request with developer_id and handle, or {handle, developer_id, public_key, signature} as Zynd signs it. A developer has one handle. If two developers claim the same handle, every node assigns it to the older claim.',
      tag,
      responses: { 201: HandleAnswerSchema },
    },
    handler: async ({ context, request, body: { id, operation } }) => {
      const written = await withKeyLimit(context, id, () =>
        context.registry.developers.apply(id, operation, requestContext(request)),
      )
      return mapResult(written, (view) => ({ handle: view.handle, developer_id: view.id, message: 'claimed' }))
    },
  }),
  route({
    id: 'getHandle',
    endpoint: 'GET /v1/handles/:handle',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params,
    docs: { summary: 'Get the developer that holds a handle', tag, responses: { 200: HandleSchema } },
    // `rollcall token mint --handle` has the cluster key, and may have no token yet.
    isOwner: ({ context, params }, key) =>
      context.registry.cluster.isClusterKey(key) || holdsHandle(context, params.handle, key),
    handler: ({ context, params: { handle } }) =>
      mapResult(holderOf(context, handle), (holder) => handleJson(handle, holder)),
  }),
  route({
    id: 'checkHandle',
    endpoint: 'GET /v1/handles/:handle/available',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    // A claim must be in lowercase, so another spelling of a free handle is not available.
    params: inPath({ handle: field.segment() }),
    docs: { summary: 'Check if a handle can be claimed', tag, responses: { 200: HandleAvailableSchema } },
    handler: ({ context, params: { handle } }) => {
      const reason = heldReason(context.registry.names.holderOf(foldHandle(handle))) ?? handleProblem(handle)
      return ok({ handle, available: reason === undefined, ...(reason === undefined ? {} : { reason }) })
    },
  }),
  route({
    id: 'releaseHandle',
    endpoint: 'DELETE /v1/handles/:handle',
    isOfZynd: true,
    access: 'signed',
    cost: 'write',
    served: 'forwarded',
    params,
    body: signedInHeader('release_handle', (request, context) =>
      mapResult(params.read(request, context), ({ handle }) => releaseText(handle)),
    ),
    docs: {
      summary: 'Release a handle',
      description:
        'Body: a native signed request with developer_id and handle, or Authorization: Bearer with a signature over "release:" and the handle. The next claim then holds it.',
      tag,
      responses: { 200: HandleAnswerSchema },
    },
    handler: async ({ context, request, params: { handle }, body: { operation, body } }) => {
      if (body.handle !== handle)
        return fail('validation_failed', 'the handle in the body differs from the handle in the path')
      // A developer that lost the handle to an older claim can release its own claim too. Only the native form names
      // the developer.
      const id =
        operation.form === 'native' ? developerOfBody(body) : mapResult(holderOf(context, handle), ({ id }) => id)
      if (!id.ok) return id
      const written = await withKeyLimit(context, id.value, () =>
        context.registry.developers.apply(id.value, operation, requestContext(request)),
      )
      return mapResult(written, () => ({ handle, developer_id: id.value, message: 'released' }))
    },
  }),
  route({
    id: 'verifyHandle',
    endpoint: 'POST /v1/handles/:handle/verify',
    isOfZynd: true,
    access: 'zynd_signed',
    cost: 'write',
    served: 'forwarded',
    params: converted(params, ({ handle }, context: GatewayContext) => holderOf(context, handle)),
    body: { schema: () => AnyObject, read: (request, context) => signatureInHeader(context, request) },
    docs: {
      summary: 'Verify a handle by external evidence',
      description:
        'Body: {method, proof}, with the signature of the holder over its raw bytes in Authorization: Bearer. No verification method is supported yet, because nodes could disagree on the result. The response is validation_failed.',
      tag,
      responses: {},
    },
    handler: (call) => verify(call),
  }),
  namesRoute('listNamesOfHandle', 'entities'),
  namesRoute('listAgentNamesOfHandle', 'agents'),
]

const heldReason = (holder: DeveloperView | undefined): string | undefined =>
  holder === undefined ? undefined : `held by ${holder.id}`

/**
 * Authenticates the request, then rejects every method. A DNS or GitHub lookup by one node proves nothing to the others
 * (I3).
 */
const verify = async ({
  context,
  request,
  params: holder,
  body: signature,
}: Call<DeveloperView, undefined, Uint8Array>): Promise<Result<never>> => {
  const body = bodyText(request)
  const signed = await context.registry.developers.isSignedBy(holder.id, utf8(body), signature)
  if (!signed.ok) return signed
  if (!signed.value)
    return fail('signature_invalid', `invalid signature: expected one by ${holder.id}, which holds the handle`)
  const method = parseJsonObject(body)?.method
  const known = method === 'dns' || method === 'github'
  return fail(
    'validation_failed',
    known
      ? `verification by ${method} is not supported; the claim is already signed with the key of the developer`
      : 'invalid method: expected "dns" or "github"',
    { field: 'method' },
  )
}
