/** Limits on the state of a node, so that clients and peers cannot exhaust its memory (B3). */
import { type EntityId, type Entry, type Failure, fail, recordIn } from '@rollcall/protocol'
import { unitsOf } from '../kinds/index.ts'
import type { RegistryState } from '../state/state.ts'
import { decisionProblem } from './removal.ts'

/**
 * Fraction of the capacity available to registrations at this node. The rest is reserved for entries from other nodes.
 */
const CLIENT_SHARE = 15 / 16
/** A node that is full accepts registrations again below this fraction. */
const FREE_SHARE = 7 / 8

/** Returns true if `entry` would exceed the capacity. An entry that does not grow always fits. */
export const isBeyondCapacity = (state: RegistryState, entry: Entry, share = 1): boolean => {
  const held = state.entities.get(entry.id)?.entry
  const contents = state.isEdge() ? 0 : state.contents.growth(entry, 'node') - state.contents.freedBy(held, entry)
  const more = unitsOf(entry) - (held === undefined ? 0 : unitsOf(held)) + contents
  return more > 0 && state.units + more > share * state.settings.entitiesMax
}

const registryFull = (): Failure =>
  fail('registry_full', 'this node has reached its limit of entries (limits.entities); the request was not applied')

/** Returns the reason for rejecting every new registration, or undefined. */
export const registrationProblem = (state: RegistryState, id: EntityId): Failure | undefined =>
  state.isFull && !state.entities.has(id) ? registryFull() : undefined

/** Returns the reason for rejecting a write by an owner, or undefined. */
export const writeProblem = (state: RegistryState, entry: Entry): Failure | undefined => {
  const decided = decisionProblem(state, entry)
  if (decided !== undefined) return decided
  if (state.inherited.isLocal(entry)) {
    return fail('form_mismatch', 'this registration is from an earlier release and cannot be changed; register again')
  }
  const isNew = state.entities.get(entry.id)?.entry.kind !== entry.kind
  if (isBeyondCapacity(state, entry, isNew ? CLIENT_SHARE : 1)) return registryFull()
  const developer = recordIn(entry)?.developerId
  if (developer === undefined) return undefined
  const owned = state.owned.entities(developer)
  const { entitiesPerDeveloperMax } = state.settings
  const held = state.entities.get(entry.id)?.entry
  const more =
    Number(!owned.has(entry.id)) + state.contents.growth(entry, 'developer') - state.contents.freedBy(held, entry)
  const contents = state.contents.unitsOf(developer)
  if (more <= 0 || owned.size + contents + more <= entitiesPerDeveloperMax) return undefined
  const used = `${owned.size} instances${contents === 0 ? '' : ` and ${contents} times 4 KiB of tools and long texts`}`
  const limit =
    contents === 0 && more === 1 ? 'the maximum' : `and this request would exceed ${entitiesPerDeveloperMax} in all`
  return fail('quota_exceeded', `this team or key has ${used}, ${limit} (limits.entities_per_developer)`)
}

/** Decides whether the node reports itself as full. Different thresholds for both directions prevent flapping. */
export const isFullNow = ({ units, isFull, settings }: RegistryState): boolean =>
  units >= Math.floor((isFull ? FREE_SHARE : CLIENT_SHARE) * settings.entitiesMax)
