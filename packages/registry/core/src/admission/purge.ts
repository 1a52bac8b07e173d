/** Moves tombstones from memory to disk after the retention, and decides about entries of peers by them (T4, T5). */
import {
  type EntityId,
  type Entry,
  type Operation,
  operationContent,
  registrant,
  type Tombstone,
  tombstoneIn,
} from '@rollcall/protocol'
import { isRefused } from '../cluster/features.ts'
import { hashValue, wrapped } from '../dormant/dormant.ts'
import { delDormant, putDormant } from '../dormant/rows.ts'
import type { RegistryInput } from '../engine/events.ts'
import type { StepContext } from '../engine/step-context.ts'
import { itemHash } from '../merge/item.ts'
import { compareStandings } from '../merge/order.ts'
import { purgeIntervalMs } from '../settings.ts'
import type { RegistryState } from '../state/state.ts'

/** Tombstones purged in one step, which takes a few milliseconds. */
export const PURGED_PER_STEP_MAX = 128

/** Returns the ids whose dormant tombstones must be read before a step with these events. */
export const dormantIdsFor = (state: RegistryState, events: readonly RegistryInput[]): readonly EntityId[] => {
  const { cutoffMs, total } = state.dormant
  if (cutoffMs === 0 && total.count === 0) return []
  const isAbsent = (id: EntityId): boolean => !state.entities.has(id)
  const ids = events.flatMap((event): readonly EntityId[] => {
    switch (event.type) {
      case 'tick':
        return state.tombstones.upTo(cutoffMs, PURGED_PER_STEP_MAX)
      case 'deltas':
        return event.deltas.flatMap((delta) =>
          delta.kind === 'entry' && (wouldReplace(state, delta.entry) || isDue(state, delta.entry)) ? [delta.id] : [],
        )
      case 'register':
        return total.count === 0 ? [] : registeredIds(event.operation).filter(isAbsent)
      case 'developer':
        return [event.id].filter(isAbsent)
      case 'service':
        return [event.service.id].filter(isAbsent)
      case 'drop_dormant':
        return event.ids
      default:
        return []
    }
  })
  return [...new Set(ids)]
}

/**
 * True if this node has no entry with this id, or an earlier one. An entry in memory is normally later than its dormant tombstone.
 * But a clock that is behind can date it earlier (C7a), and then it no longer keeps out what that tombstone has ended.
 * A peer's tombstone for an entry in memory does not count, because it brings nothing back.
 */
const wouldReplace = (state: RegistryState, entry: Entry): boolean => {
  const held = state.entities.get(entry.id)?.entry
  return held === undefined || (tombstoneIn(entry) === undefined && compareStandings(entry, held) > 0)
}

const registeredIds = (operation: Operation): readonly EntityId[] => {
  const content = operationContent(operation)
  const entity = content.ok ? registrant(content.value.body) : content
  return entity.ok ? [entity.value.id] : []
}

const isDue = ({ dormant }: RegistryState, entry: Entry | undefined): entry is Tombstone =>
  (tombstoneIn(entry)?.deregisteredAtMs ?? Number.POSITIVE_INFINITY) < dormant.cutoffMs

/** Returns the cutoff that this node agrees to at the given time, or 0 if it cannot purge (T4a). */
export const dueCutoffMs = (state: RegistryState, nodeMs: number): number => {
  if (state.isEdge()) return 0
  const intervalMs = purgeIntervalMs(state.settings)
  return Math.max(0, Math.floor((nodeMs - state.settings.retentionMs) / intervalMs) * intervalMs)
}

/** Purges the due tombstones that were looked up for this step, and advances the cutoff. */
export const purge = (context: StepContext): void => {
  const { state } = context
  for (const id of state.tombstones.upTo(state.dormant.cutoffMs, PURGED_PER_STEP_MAX)) {
    const tombstone = tombstoneIn(state.entities.get(id)?.entry)
    // A step reports each entity once, so a deregistration must be reported before its tombstone leaves.
    if (tombstone === undefined || !context.dormant.has(id) || context.hasChanged(id)) continue
    keepDormant(context, tombstone)
    context.remove(id, 'purged')
  }
  const dueMs = dueCutoffMs(state, context.nodeMs)
  // The cutoff goes back only with the clock. Sync then returns the tombstones that other nodes still have in memory.
  const cutoffMs = Math.min(dueMs, Math.max(state.dormant.cutoffMs, agreedCutoffMs(state)))
  state.dormant.cutoffMs = cutoffMs
  if (state.tombstones.upTo(cutoffMs, 1).length === 0) state.dormant.purgedMs = cutoffMs
  else context.isUnfinished = true
}

/** Returns the earliest cutoff that the connected full nodes named, so that all purge the same tombstones. */
const agreedCutoffMs = (state: RegistryState): number => {
  const named = state.members
    .reporting()
    .filter(({ id }) => !state.isEdge(id) && !isRefused(state, id))
    .map(({ report }) => report.dueMs)
  // A node that has just started may not have heard the others yet.
  return named.length === 0 && !state.ready ? 0 : Math.min(...named)
}

/** Returns the dormant tombstone that ends a peer's entry which this node would otherwise take, if there is one (T5). */
export const dormantEnd = (context: StepContext, entry: Entry): Tombstone | undefined => {
  const dormant = wouldReplace(context.state, entry) ? context.dormant.get(entry.id) : undefined
  return dormant !== undefined && compareStandings(dormant, entry) > 0 ? dormant : undefined
}

/**
 * Stores a tombstone of a peer as dormant if it is due and changes nothing in memory. Returns false otherwise; one that ends
 * a record is merged as usual, and purged at the next tick.
 */
export const takeDormant = (context: StepContext, entry: Entry): boolean => {
  if (!isDue(context.state, entry) || !context.dormant.has(entry.id)) return false
  const held = context.state.entities.get(entry.id)?.entry
  if (held !== undefined && compareStandings(held, entry) <= 0) return false
  keepDormant(context, entry)
  return true
}

/** Keeps the later of `tombstone` and the dormant one of its entity. */
const keepDormant = (context: StepContext, tombstone: Tombstone): void => {
  const before = context.dormant.get(tombstone.id)
  if (before !== undefined && compareStandings(before, tombstone) >= 0) return
  dropDormant(context, tombstone.id)
  context.store.push(...putDormant(tombstone))
  context.dormant.set(tombstone.id, tombstone)
  count(context.state, tombstone, 1)
}

export const dropDormant = (context: StepContext, id: EntityId): void => {
  const tombstone = context.dormant.get(id)
  if (tombstone === undefined) return
  context.store.push(...delDormant(tombstone))
  context.dormant.set(id, undefined)
  count(context.state, tombstone, -1)
}

const count = ({ dormant }: RegistryState, tombstone: Tombstone, sign: 1 | -1): void => {
  const { total } = dormant
  dormant.total = { count: total.count + sign, sum: wrapped(total.sum + BigInt(sign) * hashValue(itemHash(tombstone))) }
}
