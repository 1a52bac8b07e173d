/** Lets an admin end the logins of one person at all nodes, before they expire (Q7). */

import { changerDenial } from '@rollcall/access'
import { RuleOutcomeSchema } from '@rollcall/answers'
import type { RuleBook } from '@rollcall/core'
import { field, inBody, SUBJECT_CHARS_MAX } from '@rollcall/http'
import { changeRules, type Route, route } from '@rollcall/module'
import { type Failure, fail, ok, quoteText, setRule } from '@rollcall/protocol'
import { isOfEntra } from './providers.ts'
import type { Verified } from './verify.ts'

const NOT_CURRENT = fail('node_not_ready', 'this node has not yet learned which logins an admin has ended')
const ENDED = fail('unauthenticated', 'an admin has ended this login; sign out at the issuer, and log in again')

/** A renewed token has a new `iat`, and keeps the `auth_time` of its login. */
export const refusalOf = (rules: RuleBook, subject: string, { claims }: Verified): Failure | undefined => {
  if (!rules.isCurrent) return NOT_CURRENT
  if (rules.size === 0) return undefined
  // Entra gives a person another `sub` for each application, and shows admins only the `oid`.
  const subjects =
    isOfEntra(claims) && typeof claims.oid === 'string' ? [subject, `${claims.iss}#${claims.oid}`] : [subject]
  const beganAt = [claims.auth_time, claims.iat].find((time) => typeof time === 'number') ?? 0
  return subjects.some(
    (one) => 1_000 * beganAt <= (rules.get({ kind: 'ended_logins', subject: one })?.timeMs ?? Number.NEGATIVE_INFINITY),
  )
    ? ENDED
    : undefined
}

export const refusalRoute = (issuersNow: () => readonly string[]): Route =>
  route({
    id: 'endLogins',
    endpoint: 'POST /v1/login/refusals',
    access: 'admin',
    cost: 'write',
    served: 'local',
    body: inBody({ subject: field.text(SUBJECT_CHARS_MAX, { description: 'ISSUER#SUB, as the audit log shows it.' }) }),
    docs: {
      summary: 'Refuse the existing logins of a person, at all nodes',
      description: 'Requires a token or login of an admin of the cluster. Later logins work.',
      tag: 'node',
      responses: { 200: RuleOutcomeSchema },
    },
    handler: (call) => {
      const [{ subject }, issuers] = [call.body, issuersNow()]
      if (!issuers.some((issuer) => subject.startsWith(`${issuer}#`) && subject !== `${issuer}#`))
        return fail(
          'validation_failed',
          `invalid subject ${quoteText(subject, 200)}: expected ISSUER#SUB as \`rollcall audit log\` shows it; the issuers of this node are ${issuers.join(', ') || 'none'}`,
        )
      const plan = {
        drafts: [setRule({ kind: 'ended_logins', subject })],
        deeds: [{ action: 'end_logins', subject: 'login', detail: subject }],
      }
      return changeRules(call, () => changerDenial(call.context.registry, call.request.principal) ?? ok(plan))
    },
  })
