/** Serves declared routes: availability → access → full node (F3a) → path, query, body → readiness → policy → handler. */

import { fail, mayHaveRun, OPERATOR_PROOF_HEADER, ok, type Result } from '@rollcall/protocol'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { sendDenial, shownToCaller } from '../access/answers.ts'
import { replayDenial, routeDenial, watchAccess } from '../access/gate.ts'
import { isOwner, mayBeOwner, provenCaller } from '../access/owner.ts'
import { sendFailure } from '../answers/errors.ts'
import type { HttpContext } from '../context.ts'
import type { Forwarder } from '../forward/forwarder.ts'
import { queryOf } from '../routing/input.ts'
import { readyOr503 } from '../routing/readiness.ts'
import { type DeclaredRoute, pathOfRoute, type RouteCall } from '../routing/route.ts'
import { unknownNames, warn, withWarnings } from '../routing/warnings.ts'
import { originFailure } from '../server/cors.ts'

export interface MountInit<Context> {
  readonly shared: Context
  /** Present on edge nodes. */
  readonly forwarder: Forwarder | undefined
}

export const mountRoute = <Context extends HttpContext>(
  app: FastifyInstance,
  declared: DeclaredRoute<Context>,
  init: MountInit<Context>,
): void => {
  const { endpoint, docs, headers, disabled, served } = declared
  const { shared } = init
  const [success = '200'] = docs === 'unlisted' ? [] : Object.keys(docs.responses)
  const status = Number(success)
  const forwarder = served === 'forwarded' ? init.forwarder : undefined
  const send = declared.sendFailure ?? sendFailure
  const warningsFor = !declared.isForeign && docs !== 'unlisted' ? unreadParts(declared) : ownWarnings(declared)
  // The documents at other paths have a fixed form.
  const isExtensible = endpoint.includes(' /v1/')
  app.route({
    method: endpoint.slice(0, endpoint.indexOf(' ')),
    url: pathOfRoute(declared),
    exposeHeadRoute: declared.hasHead ?? true,
    config: { declared },
    handler: async (request, reply) => {
      if (headers !== undefined) reply.headers(headers)
      if (disabled !== undefined) return sendFailure(reply, fail('not_found', disabled))
      if (request.headers[OPERATOR_PROOF_HEADER] !== undefined) request.principal = await provenCaller(shared, request)
      const denial =
        routeDenial(shared, request, declared) ??
        replayDenial(shared, request, declared) ??
        (declared.endless === true ? shared.readAccess.streamDenial(request.principal) : undefined)
      if (denial !== undefined && !mayBeOwner(declared, request)) return sendDenial(shared, reply, declared, denial)
      const wasSure = shared.registry.cluster.policy.certainty === 'sure'
      const foreign = declared.checksOrigin && originFailure(request, shared.settings.security.corsOrigins)
      if (foreign !== undefined) return send(reply, foreign)
      if (declared.endless !== undefined)
        reply.raw.once(
          'close',
          watchAccess(shared, request, declared, () => reply.raw.destroy()),
        )
      if (forwarder !== undefined) return forwarder.forward(request, reply)
      warn(reply, warningsFor(request))
      const call = callOf(declared, shared, request, reply.code(status))
      if (denial !== undefined) {
        const owns = await isOwner(declared, call)
        if (!owns.ok) return sendFailure(reply, owns)
        if (!owns.value) return sendDenial(shared, reply, declared, denial)
      }
      const result = shownToCaller(shared, reply, call.ok ? await answer(declared, call.value) : call)
      // A joining node may have fetched the answer from its first peer, and learned of a policy meanwhile (P9).
      const lateDenial =
        wasSure || denial !== undefined || reply.sent ? undefined : routeDenial(shared, request, declared)
      if (lateDenial !== undefined)
        return sendDenial(shared, reply, declared, mayHaveRun(lateDenial.code, lateDenial.message, lateDenial.details))
      if (!result.ok) return send(reply, result)
      return reply.sent ? reply : reply.send(isExtensible ? withWarnings(reply, result.value) : result.value)
    },
  })
}

/** Returns a function that warns of the parameters and members that a route does not read. */
const unreadParts = ({ query, body }: DeclaredRoute<HttpContext>): ((request: FastifyRequest) => readonly string[]) => {
  let parameters: readonly string[] | undefined
  return (request) => {
    const members = body?.warnings?.(request) ?? []
    if (!request.url.includes('?')) return members
    parameters ??= Object.keys(query?.schema().properties ?? {})
    return [...unknownNames('parameter', queryOf(request), parameters), ...members]
  }
}

const NO_INPUT = ok(undefined)

const callOf = <Context extends HttpContext>(
  declared: DeclaredRoute<Context>,
  context: Context,
  request: FastifyRequest,
  reply: FastifyReply,
): Result<RouteCall<Context>> => {
  const params = declared.params?.read(request, context) ?? NO_INPUT
  if (!params.ok) return params
  const query = declared.query?.read(request, context) ?? NO_INPUT
  if (!query.ok) return query
  const body = declared.body?.read(request, context) ?? NO_INPUT
  if (!body.ok) return body
  const ready = declared.needsReady ? readyOr503(context) : NO_INPUT
  if (!ready.ok) return ready
  return ok({ context, request, reply, params: params.value, query: query.value, body: body.value })
}

const answer = <Context>(
  declared: DeclaredRoute<Context>,
  call: RouteCall<Context>,
): Result<unknown> | Promise<Result<unknown>> => {
  if (declared.policy === undefined) return declared.handler(call)
  return Promise.resolve(declared.policy(call)).then((allowed) => (allowed.ok ? declared.handler(call) : allowed))
}

/** Clients of other tools send parts that a route need not declare, so only its inputs name what they ignore. */
const ownWarnings =
  <Context extends HttpContext>({ query, body }: DeclaredRoute<Context>) =>
  (request: FastifyRequest): readonly string[] => [
    ...(query?.warnings?.(request) ?? []),
    ...(body?.warnings?.(request) ?? []),
  ]
