/** Fits the answer of a route to what its caller may read. */
import { type Failure, fail, type Result } from '@rollcall/protocol'
import type { FastifyReply } from 'fastify'
import type { HttpContext } from '../context.ts'
import type { RouteRules } from '../routing/route.ts'
import { bodyText } from '../server/body.ts'
import { sendFailure } from '../server/errors.ts'
import { challengeOf } from './challenge.ts'
import { concealed } from './conceal.ts'
import { readDenial } from './gate.ts'
import { servicePathOf } from './login.ts'

export const sendDenial = (
  shared: HttpContext,
  reply: FastifyReply,
  declared: RouteRules,
  denial: Failure,
): FastifyReply => {
  const { absentCode } = declared
  if (absentCode !== undefined && denial.code !== 'node_not_ready' && reply.request.principal.rejection === undefined)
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
  const path = endpoint.includes(' /mcp/') ? servicePathOf(params) : endpoint === 'POST /mcp' ? '/mcp' : ''
  const dialed = { headers, nodeUrl: info.url, path, trustProxy: settings.http.trustProxy } as const
  const challenge = challengeOf(denial, principal, login?.challengeParameters(dialed))
  if (challenge !== undefined) reply.header('www-authenticate', challenge)
}

export const shownToCaller = (shared: HttpContext, reply: FastifyReply, result: Result<unknown>): Result<unknown> => {
  const { request } = reply
  if (!result.ok && result.code === 'unauthenticated') setChallenge(shared, reply, result)
  if (shared.readAccess.isPrivate && !reply.sent) {
    const rule = reply.getHeader('cache-control')
    // A proxy would give its copy to strangers: the request may have had no Authorization header.
    if (rule !== 'no-store') reply.header('cache-control', `private, ${rule}`)
  }
  const mayRead = readDenial(shared, request, request.declared?.view) === undefined
  const shown = mayRead
    ? result
    : concealed(result, [request.url, ...request.principal.teams, bodyText(request)].join())
  return shown.ok ? shown : withClaims(shared, reply, shown)
}
