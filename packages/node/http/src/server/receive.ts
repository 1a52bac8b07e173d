/** Finds out who has sent a request, and answers it at once if it must not reach its route. */
import { ANONYMOUS, allows } from '@rollcall/core'
import { type Failure, fail } from '@rollcall/protocol'
import type { FastifyReply, FastifyRequest, HookHandlerDoneFunction } from 'fastify'
import { addressOf, limitKeyOf } from '../address.ts'
import { rateLimited, sendFailure } from '../answers/errors.ts'
import { CALLER_HEADER } from '../callers/forwarded-caller.ts'
import type { RouteRules } from '../routing/route.ts'
import { sendPreflight, setCommonHeaders } from './cors.ts'
import type { RequestKind } from './request-queue.ts'
import type { Transport } from './transport.ts'

type Cost = RouteRules['cost']

/** Calls `done` only if the request goes on. */
export const receive = (context: Transport, reply: FastifyReply, done: HookHandlerDoneFunction): void => {
  const { request } = reply
  const { settings } = context
  if (request.raw.socket.destroyed) return void reply.hijack()
  request.arrivedMs = context.clock.monotonicMs()
  request.callerAddress = addressOf(request.raw, settings.http.trustProxy)
  setCommonHeaders(request, reply, settings.security.corsOrigins)
  if (request.method === 'OPTIONS') return void sendPreflight(reply)
  const cost = request.declared?.cost ?? (request.method === 'PUT' || request.method === 'DELETE' ? 'write' : 'read')
  const limited = limitFailure(context, request, cost)
  if (limited !== undefined) return refuse(context, reply, limited)
  const goOn = (): void => {
    const overloaded = overloadFailure(context, request, cost)
    if (overloaded === undefined) done()
    else refuse(context, reply, overloaded)
  }
  const pending = identify(context, request, cost)
  if (pending === undefined) goOn()
  else pending.then(goOn).catch(done)
}

/** Says whose line a request waits in. */
export const callerKeyOf = (request: FastifyRequest): string =>
  request.principal.id === ANONYMOUS.id ? addressKeyOf(request) : request.principal.subject

/** The callers of an edge node keep their own addresses. */
const addressKeyOf = ({ forwarded, callerAddress }: FastifyRequest): string =>
  limitKeyOf(forwarded?.address || callerAddress)

const refuse = (context: Transport, reply: FastifyReply, failure: Failure): void => {
  if (context.isStopping()) sendFailure(reply, failure)
  else context.refusals.pass(addressKeyOf(reply.request), () => sendFailure(reply, failure))
}

const kindOf = (cost: Cost): RequestKind => (cost === 'write' ? 'writes' : 'reads')

const limitFailure = (context: Transport, request: FastifyRequest, cost: Cost): Failure | undefined => {
  if (cost === 'probe') return undefined
  if (context.isStopping()) return fail('node_not_ready', 'the node is stopping; the request was not executed')
  const kind = kindOf(cost)
  const waitSeconds = context.limits[kind].take(limitKeyOf(request.callerAddress))
  if (waitSeconds <= 0) return undefined
  context.metrics.count('dropped_total', { queue: 'http', reason: kind })
  return rateLimited(`too many ${kind} from your address`, waitSeconds)
}

/** Sets the principal of a request. Returns a promise if a signature must be verified for that. */
const identify = (context: Transport, request: FastifyRequest, cost: Cost): Promise<void> | undefined => {
  const statement = request.headers[CALLER_HEADER]
  if (typeof statement === 'string' && cost !== 'probe') return identifyForwarded(context, request, statement)
  const principal = context.authenticator.principalOf(request.raw)
  if (principal instanceof Promise)
    return principal.then((verified) => {
      request.principal = verified
    })
  request.principal = principal
  return undefined
}

const identifyForwarded = async (context: Transport, request: FastifyRequest, statement: string): Promise<void> => {
  request.forwarded = await context.callerIn(statement)
  request.principal = request.forwarded?.principal ?? (await context.authenticator.principalOf(request.raw))
}

const overloadFailure = (context: Transport, request: FastifyRequest, cost: Cost): Failure | undefined => {
  if (cost === 'probe') return undefined
  const [caller, kind] = [callerKeyOf(request), kindOf(cost)]
  // A token may begin a thousand calls at once (relay.caller_open_calls).
  const isFlood = kind === 'reads' && request.principal.id === ANONYMOUS.id && context.queue.isCrowded(caller)
  if (!isFlood && !context.queue.rejects(caller, kind)) return undefined
  // Operators need the dashboard and their requests most while a node is overloaded. A page without one of its files is empty.
  if (cost === 'page' || allows(request.principal, 'read')) return undefined
  context.metrics.count('dropped_total', { queue: 'http', reason: 'overload' })
  context.warnOfOverload(request)
  return fail('overloaded', 'this node has more requests than it can process; the request was not executed')
}
