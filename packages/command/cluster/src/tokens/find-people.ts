/** Nodes have no list of people. Only their logs show that somebody has a subject or a name. */
import { RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { foldText } from '@rollcall/protocol'
import { readCallSummary, readCalls, readChanges } from '../logs/changes.ts'

export interface Person {
  readonly subject: string
  /** Their name. */
  readonly note: string
}

export interface FoundPeople {
  readonly people: readonly Person[]
  /** The reasons why somebody may be missing. */
  readonly doubts: readonly string[]
}

/** The audit log has no filter by actor, and returns no more at once. */
const CHANGES_MAX = 1_000

/** @param given `ISSUER#SUB` or `ISSUER#NAME` */
export const findPeople = (connection: Connection, given: string, token: string): Promise<FoundPeople> =>
  searchLogs(connection, given, token).catch((error: unknown) => {
    if (!(error instanceof RollcallError)) throw error
    return { people: [], doubts: [`could not read the logs: ${error.message}`] }
  })

const searchLogs = async (connection: Connection, given: string, token: string): Promise<FoundPeople> => {
  const issuer = given.slice(0, given.indexOf('#') + 1)
  const name = given.slice(issuer.length)
  const [bySubject, byName, audit] = await Promise.all([
    readCalls(connection, { caller: given, limit: '1' }, token),
    readCallSummary(connection, { caller: name }, token),
    readChanges(connection, { limit: `${CHANGES_MAX}` }, token),
  ])
  const actors = [...byName.callers, ...[...bySubject.calls, ...audit.changes].flatMap(({ actor }) => actor ?? [])]
  // A subject comes before a name, which people can often choose themselves.
  const exact = actors.find(({ subject }) => subject === given)
  if (exact !== undefined) return { people: [{ subject: given, note: exact.note }], doubts: [] }
  const named = actors.filter(({ subject, note }) => subject.startsWith(issuer) && foldText(note) === foldText(name))
  const silent = new Set([bySubject, byName, audit].flatMap(({ unanswered }) => unanswered.map((node) => node.name)))
  return {
    people: [...new Map(named.map(({ subject, note }) => [subject, { subject, note }])).values()],
    doubts: [
      silent.size > 0 && `could not search the logs of ${[...silent].join(', ')}`,
      (bySubject.has_more || !byName.complete) && 'a node could not search all its calls in time',
      audit.has_more && 'only the latest changes of the audit log were searched',
    ].filter((doubt) => doubt !== false),
  }
}
