import { type Change, type RegistryState, takenOverMsOf } from '@rollcall/core'
import { parseEntityId, recordIn } from '@rollcall/protocol'

/**
 * Returns true if the actor of this change is the one who keeps its entity registered. That is who registered it, until a
 * watcher writes its proof with another token. Nobody keeps one that was taken out of routing.
 */
export const keepsRegistered = (state: RegistryState, { action, subject }: Change, changedAtMs: number): boolean => {
  const id = parseEntityId(subject)
  const record = id && recordIn(state.entities.get(id)?.entry)
  if (record === undefined || state.unrouted.has(record)) return false
  const takenOverMs = takenOverMsOf(record)
  if (action === 'update') return changedAtMs === takenOverMs
  if (action !== 'register' || changedAtMs !== record.registeredAtMs) return false
  // Outside a managed team, an update needs no token, so the thief of one could hide entities by updating them.
  return takenOverMs === undefined || state.decisions.teams.get(record.developerId) === undefined
}
