/** Lets an admin end the logins of one person, by their subject or their name. */
import type { RuleOutcomeJson } from '@rollcall/answers'
import { adminClient, adminToken, type Connection, reportRestriction } from '@rollcall/connection'
import { quoteText } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import { findPeople, type Person } from './find-people.ts'
import { requireNoInstances } from './instances-left.ts'
import type { RevokeOptions } from './token-instances.ts'

const NEW_LOGIN = 'the person can still start a new login; to prevent that, disable their account at the issuer'

const NOBODY = {
  message: 'no known login was ended',
  remedy:
    'Check the id of the person at the issuer. If it is right, nothing more is needed, and --no-strict accepts it.',
}

/** @param subject `ISSUER#SUB` or `ISSUER#NAME` */
export const endLogins = async (
  terminal: Terminal,
  connection: Connection,
  subject: string,
  options: RevokeOptions,
): Promise<number> => {
  const token = await adminToken(connection, 'Ending logins')
  const end = (one: string): Promise<RuleOutcomeJson> =>
    terminal.change(`ended any logins of ${one}`, adminClient(connection, token).endLogins(one, token))
  // It may be the subject of somebody who is in no log, and must not wait for the search.
  const literal = await end(subject)
  const { people, doubts } = await terminal.progress('looking for the person', findPeople(connection, subject, token))
  const person = people.length === 1 ? people[0] : undefined
  const meant = person?.subject ?? subject
  const answer = meant === subject ? literal : await end(meant)
  const ended = [...new Set([subject, meant])]
  if (terminal.quiet && person === undefined && options.strict === false) terminal.warn('no known login was ended')
  for (const doubt of doubts) terminal.warn(doubt)
  const code = reportRestriction(terminal, options, {
    spread: answer,
    unmatched: person ? undefined : NOBODY,
    json: { subject, revoked: true, ...answer, matched: person !== undefined, ended, people, doubts },
    quiet: [subject],
    human: person ? [`the existing logins of ${personText(person)} are refused`] : unmatchedLines(subject, people),
    notes: person ? [NEW_LOGIN] : [],
  })
  if (!options.keepInstances) await requireNoInstances(connection, meant, token)
  return code
}

const personText = ({ subject, note }: Person): string => (note === '' ? subject : `${subject} (${quoteText(note)})`)

const unmatchedLines = (subject: string, people: readonly Person[]): readonly string[] =>
  people.length === 0
    ? [
        'no known login was ended: found nobody with this id or name in the logs',
        `if somebody has the subject ${subject}, their existing logins are refused; check their id at the issuer`,
      ]
    : [
        `no known login was ended: ${people.length} people have this name; repeat the command with one of these subjects`,
        ...people.map((person) => `  ${personText(person)}`),
      ]
