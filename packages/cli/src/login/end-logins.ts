/** Lets an admin end the logins of one person, and helps to notice a wrong subject. */
import { RollcallError } from '@rollcall/client'
import { quoteText } from '@rollcall/protocol'
import { adminClient, adminToken } from '../credentials/admin-token.ts'
import type { Context } from '../program/context.ts'
import { readCalls, warnOfUnanswered } from '../remote/changes.ts'
import { warnOfUnconfirmed } from '../remote/rules.ts'

const NO_CALL =
  'found no call of this person, which is normal if they have not called a tool lately; check that the text after # is their id at the issuer, and not their user name'

/** @param subject `ISSUER#SUB` */
export const endLogins = async (context: Context, subject: string): Promise<undefined> => {
  const token = await adminToken(context, 'Ending logins')
  const answer = await context.progress('revoking', adminClient(context, token).endLogins(subject, token))
  context.result({
    json: { subject, revoked: true, ...answer },
    quiet: [subject],
    human: [`the existing logins of ${subject} are refused`],
    notes: ['the person can still start a new login; to prevent that, disable their account at the issuer'],
  })
  warnOfUnconfirmed(context, answer)
  if (!context.json) await showLastCall(context, subject, token)
}

/** Nodes have no list of people, so they accept any subject. Only a logged call shows that somebody has it. */
const showLastCall = async (context: Context, subject: string, token: string): Promise<void> => {
  try {
    const page = await context.progress(
      'looking for their calls',
      readCalls(context, { caller: subject, limit: '1' }, token),
    )
    const [call] = page.calls
    if (call === undefined) context.warn(NO_CALL)
    else context.note(`they called a tool at ${call.at}, under the name ${quoteText(call.actor?.note || subject)}`)
    warnOfUnanswered(context, page.unanswered)
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    context.warn(`could not look for calls of this person: ${error.message}`)
  }
}
