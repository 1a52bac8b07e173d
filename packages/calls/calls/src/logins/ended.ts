/** Tells watchers whose credentials to use, and whose to delete (R15). */
import { teamsOf } from '@rollcall/access'
import { hasExpired, type Principal, type Registry } from '@rollcall/core'
import type { CallEnvelope } from '@rollcall/protocol'
import { TOKEN_SUBJECT, tokenIdIn } from '@rollcall/protocol'

/** Returns when an admin last ended the logins of a person, or 0. The person may have logged in again since. */
export const logoutMsOf = ({ rules }: Registry, subject: string): number =>
  rules.get({ kind: 'ended_logins', subject })?.timeMs ?? 0

/** Returns the subject by which watchers know a caller. The successor of a token keeps it, and with it the connected accounts. */
export const lastingSubjectOf = ({ cluster }: Registry, { subject }: Principal): string => {
  const id = tokenIdIn(subject)
  const firstId = id && cluster.tokens.get(id)?.replaces?.firstId
  return firstId ? TOKEN_SUBJECT + firstId : subject
}

/** Returns the time of the end, by subject. A token never comes back, so the present time stands for its end. */
export const endsOf = (registry: Registry, subjects: readonly string[], nowMs: number): Record<string, number> => {
  const { tokens } = registry.cluster
  const [lines, live] = [new Set<string>(), new Set<string>()]
  for (const token of tokens.list()) {
    const firstId = token.replaces?.firstId ?? token.id
    lines.add(firstId)
    if (!hasExpired(token, nowMs)) live.add(firstId)
  }
  const endOf = (subject: string): number => {
    const id = tokenIdIn(subject)
    if (id === undefined) return logoutMsOf(registry, subject)
    const isKnown = lines.has(id) || tokens.isRevoked(id) || tokens.get(id) !== undefined
    return isKnown && !live.has(id) ? nowMs : 0
  }
  return Object.fromEntries(subjects.map((subject) => [subject, endOf(subject)] as const).filter(([, ms]) => ms > 0))
}

/** What a watcher learns about a caller. */
export const callerFields = (
  registry: Registry,
  caller: Principal,
): Pick<CallEnvelope, 'caller' | 'callerName' | 'teams'> => ({
  caller: lastingSubjectOf(registry, caller),
  callerName: caller.note,
  teams: teamsOf(registry, caller),
})
