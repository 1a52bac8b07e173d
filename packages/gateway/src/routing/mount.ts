/** Serves declared routes: availability → access → full node (F3a) → path, query, body → readiness → policy → handler. */

import { fail, ok, type Result } from '@rollcall/protocol'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { ContextOf, GatewayContext } from '../context.ts'
import type { Forwarder } from '../forward/forwarder.ts'
import { originFailure } from '../http/cors.ts'
import { sendFailure } from '../http/errors.ts'
import { denialOf } from './access.ts'
import { queryOf } from './input.ts'
import { readyOr503 } from './readiness.ts'
import { pathOfRoute, type Route } from './route.ts'
import { unknownNames, warn, withWarnings } from './warnings.ts'

export interface MountInit {
  readonly contextOf: ContextOf
  /** Present on edge nodes. */
  readonly forwarder: Forwarder | undefined
  readonly corsOrigins: readonly string[]
  /** False for routes in the format of another tool, which has no place for warnings. */
  readonly isNative: boolean
}

export const mountRoute = (app: FastifyInstance, declared: Route, init: MountInit): void => {
  const { endpoint, docs, headers, disabled, access, served } = declared
  const [success = '200'] = docs === 'unlisted' ? [] : Object.keys(docs.responses)
  const status = Number(success)
  const forwarder = served === 'forwarded' ? init.forwarder : undefined
  const send = declared.sendFailure ?? sendFailure
  const warningsFor = init.isNative && docs !== 'unlisted' ? unreadParts(declared) : undefined
  // The documents at other paths have a fixed form.
  const isExtensible = endpoint.includes(' /v1/')
  app.route({
    method: endpoint.slice(0, endpoint.indexOf(' ')),
    url: pathOfRoute(declared),
    exposeHeadRoute: declared.hasHead ?? true,
    config: { declared },
    handler: async (request, reply) => {
      if (headers !== undefined) reply.headers(headers)
      const rejection = disabled === undefined ? denialOf(access, request.principal) : fail('not_found', disabled)
      if (rejection !== undefined) return sendFailure(reply, rejection)
      const foreign = declared.checksOrigin && originFailure(request, init.corsOrigins)
      if (foreign !== undefined) return send(reply, foreign)
      if (forwarder !== undefined) return forwarder.forward(request, reply)
      if (warningsFor !== undefined) warn(reply, warningsFor(request))
      const result = await answer(declared, init.contextOf(request.principal), request, reply.code(status))
      if (!result.ok) return send(reply, result)
      return reply.sent ? reply : reply.send(isExtensible ? withWarnings(reply, result.value) : result.value)
    },
  })
}

/** Returns a function that warns of the parameters and members that a route does not read. */
const unreadParts = ({ query, body }: Route): ((request: FastifyRequest) => readonly string[]) => {
  let parameters: readonly string[] | undefined
  return (request) => {
    const members = body?.warnings?.(request) ?? []
    if (!request.url.includes('?')) return members
    parameters ??= Object.keys(query?.schema().properties ?? {})
    return [...unknownNames('parameter', queryOf(request), parameters), ...members]
  }
}

const NO_INPUT = ok(undefined)

const answer = (
  declared: Route,
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Result<unknown> | Promise<Result<unknown>> => {
  const params = declared.params?.read(request, context) ?? NO_INPUT
  if (!params.ok) return params
  const query = declared.query?.read(request, context) ?? NO_INPUT
  if (!query.ok) return query
  const body = declared.body?.read(request, context) ?? NO_INPUT
  if (!body.ok) return body
  const ready = declared.needsReady ? readyOr503(context) : NO_INPUT
  if (!ready.ok) return ready
  const call = { context, request, reply, params: params.value, query: query.value, body: body.value }
  if (declared.policy === undefined) return declared.handler(call)
  return Promise.resolve(declared.policy(call)).then((allowed) => (allowed.ok ? declared.handler(call) : allowed))
}
