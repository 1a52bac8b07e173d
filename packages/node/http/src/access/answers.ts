/** Fits the answer of a route to what its caller may read. */
import { ANONYMOUS, type Principal, scopeDenial } from '@rollcall/core'
import { ERRORS, type Failure, fail, type Result } from '@rollcall/protocol'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { sendFailure } from '../answers/errors.ts'
import { servicePathOf } from '../callers/login.ts'
import { registrationDenial } from '../callers/read-access.ts'
import type { HttpContext } from '../context.ts'
import { bodyText } from '../routing/input.ts'
import type { RouteRules } from '../routing/route.ts'
import { challengeOf } from './challenge.ts'
import { concealed } from './conceal.ts'
import { readDenial } from './gate.ts'

/** Lets `rollcall status` name a program that has not got its token yet. Returns the failure. */
export const noteRefusal = (
  { registry }: Pick<HttpContext, 'registry'>,
  address: string,
  principal: Principal,
  failure: Failure,
): Failure => {
  if (principal === ANONYMOUS && failure.details?.scope !== undefined) registry.cluster.noteTokenless(address)
  return failure
}

export const sendDenial = (
  shared: HttpContext,
  reply: FastifyReply,
  declared: RouteRules,
  denial: Failure,
): FastifyReply => {
  const { absentCode } = declared
  const { principal, callerAddress } = reply.request
  noteRefusal(shared, callerAddress, principal, denial)
  if (absentCode !== undefined && denial.details?.scope !== undefined && principal.rejection === undefined)
    return sendFailure(
      reply,
      fail(absentCode, `not registered, or hidden from this caller: ${denial.message}`, denial.details),
    )
  setChallenge(shared, reply, denial)
  return sendFailure(reply, withClaims(shared, reply, denial))
}

/** The holder of a login cannot see which of its claims have failed to give it a scope or a team. */
const withClaims = ({ login }: HttpContext, { request }: FastifyReply, failure: Failure): Failure => {
  const claims = failure.code === 'forbidden' ? login?.describeClaims(request.principal) : undefined
  return claims === undefined ? failure : { ...failure, message: `${failure.message}; ${claims}` }
}

const setChallenge = ({ login, info, settings }: HttpContext, reply: FastifyReply, denial: Failure): void => {
  const { principal, headers, declared, params } = reply.request
  const endpoint = declared?.endpoint ?? ''
  const path = endpoint.includes(' /mcp/') ? servicePathOf(params) : endpoint.endsWith(' /mcp') ? '/mcp' : ''
  const dialed = { headers, nodeUrl: info.url, path, trustProxy: settings.http.trustProxy } as const
  const challenge = challengeOf(denial, principal, login?.challengeParameters(dialed))
  if (challenge !== undefined) reply.header('www-authenticate', challenge)
}

export const shownToCaller = (shared: HttpContext, reply: FastifyReply, result: Result<unknown>): Result<unknown> => {
  const { request } = reply
  if (shared.readAccess.isPrivate && !reply.sent) {
    const rule = reply.getHeader('cache-control')
    // A proxy would give its copy to strangers: the request may have had no Authorization header.
    if (rule !== 'no-store') reply.header('cache-control', `private, ${rule}`)
  }
  const mayRead = readDenial(shared, request, request.declared?.view) === undefined
  const shown = mayRead
    ? result
    : concealed(
        forStranger(shared, request, result),
        [request.url, ...request.principal.teams, bodyText(request)].join(),
      )
  if (shown.ok) return shown
  if (shown.code === 'unauthenticated') setChallenge(shared, reply, shown)
  return withClaims(shared, reply, noteRefusal(shared, request.callerAddress, request.principal, shown))
}

/** With these, a signed write tells whether its target exists, and whose it is. */
const TELLING_STATUSES: readonly number[] = [401, 403, 404, 410]
/** A name is looked up before the body is read, so for a name even these depend on whether it exists. */
const TELLING_OF_NAMES: readonly number[] = [...TELLING_STATUSES, 400, 409, 422]

/** At a closed node, a write without a token fails in one way, so that nobody can try out which names exist (P2). */
const forStranger = (
  { registry }: HttpContext,
  { principal, declared }: FastifyRequest,
  result: Result<unknown>,
): Result<unknown> => {
  if (result.ok || principal.id !== ANONYMOUS.id || declared?.cost !== 'write') return result
  const isClosed = registry.cluster.policy.current.registration.needsToken
  const telling = declared.endpoint.includes('/:id') ? TELLING_STATUSES : TELLING_OF_NAMES
  if (!isClosed || !telling.includes(ERRORS[result.code].http)) return result
  if (declared.access === 'registrant') return registrationDenial(principal)
  return scopeDenial(
    principal,
    'register',
    "without one, this node accepts only an owner's change of what is registered",
  )
}
