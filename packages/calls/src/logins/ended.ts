/** Tells watchers whose credentials to delete (R15). */
import type { Registry } from '@rollcall/core'
import { logoutKeyOf } from '@rollcall/protocol'

/** Returns when an admin last ended the logins of a person, or 0. The person may have logged in again since. */
export const logoutMsOf = ({ rules }: Registry, subject: string): number => rules.get(logoutKeyOf(subject))?.timeMs ?? 0

/** Returns the time of the end, by subject. A token never comes back, so the present time stands for its end. */
export const endsOf = (registry: Registry, subjects: readonly string[], nowMs: number): Record<string, number> => {
  const { tokens } = registry.cluster
  const expired = new Set(
    tokens.list().flatMap(({ id, expiresAtMs }) => (expiresAtMs && expiresAtMs <= nowMs ? id : [])),
  )
  const endOf = (subject: string): number => {
    const id = /^token:(.+)$/.exec(subject)?.[1]
    if (id === undefined) return logoutMsOf(registry, subject)
    return tokens.isRevoked(id) || expired.has(id) ? nowMs : 0
  }
  return Object.fromEntries(subjects.map((subject) => [subject, endOf(subject)] as const).filter(([, ms]) => ms > 0))
}
