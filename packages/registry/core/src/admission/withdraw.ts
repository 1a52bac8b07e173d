/**
 * Removes data from the future (C7). It was written while the clock of this node was wrong, and peers with a correct
 * clock rejected it.
 */
import { type Entry, formatOf, type Operation, timedOperation } from '@rollcall/protocol'
import type { StepContext } from '../engine/step-context.ts'
import { newestOperationMs } from '../kinds/index.ts'
import { beatOfUse, initialLiveness, newestMs } from '../liveness/rules.ts'
import { completeEntry } from '../state/complete-contents.ts'
import { putEntry } from '../state/rows.ts'
import { deltaOf, type EntityState, type FutureScan } from '../state/state.ts'

/** Changing one entity costs about as much as checking this many. */
const CHECKS_PER_CHANGE = 64

/**
 * Removes data from the future if a removal is due: twice after a start and after each backward step of the clock. The scan
 * of all entities continues over many ticks, because a million take half a second. It may miss entities that are added meanwhile,
 * but their times were checked on arrival. Returns the work done, at most `limit`.
 */
export const removeFuture = (context: StepContext, limit: number): number => {
  const { state } = context
  const scan = dueScan(context)
  if (scan === undefined) return 0
  for (let work = 0; work < limit; work += 1 / CHECKS_PER_CHANGE) {
    const { done, value: entity } = scan.entities.next()
    if (done === true) {
      state.futureScan = undefined
      if (scan.includesOperations) state.operationRemovalMs = Number.POSITIVE_INFINITY
      if (scan.changedEntries > 0) context.notices.push({ type: 'future_removed', entries: scan.changedEntries })
      return Math.floor(work)
    }
    if (removeBeats(context, entity)) work++
    if (scan.includesOperations && removeOperations(context, entity.entry)) {
      scan.changedEntries++
      work++
    }
  }
  return limit
}

/** Returns the scan to continue. It starts again if the clock stepped back, or if operations became due or were postponed. */
const dueScan = ({ state, monotonicMs }: StepContext): FutureScan | undefined => {
  const includesOperations = monotonicMs >= state.operationRemovalMs
  const running = state.futureScan
  if (monotonicMs >= state.beatRemovalMs || includesOperations !== (running?.includesOperations ?? false)) {
    state.beatRemovalMs = Number.POSITIVE_INFINITY
    const changedEntries = running?.changedEntries ?? 0
    state.futureScan = { entities: state.entities.values(), includesOperations, changedEntries }
  }
  return state.futureScan
}

/** Checks an entity before the running scan reaches it. A stored beat from the future would make its new one look stale. */
export const removeFutureBeats = (context: StepContext, entity: EntityState): void => {
  if (context.state.futureScan !== undefined) removeBeats(context, entity)
}

/** Returns true if the entity had a beat from the future. */
const removeBeats = (context: StepContext, entity: EntityState): boolean => {
  const { entry, live } = entity
  const { state, nodeMs } = context
  if (live.accepted !== undefined && live.accepted.atMs > nodeMs) live.accepted = { ...live.accepted, atMs: nodeMs }
  const limitMs = nodeMs + 2 * state.settings.skewMs
  if (Math.max(newestMs(live), live.gossiped?.timeMs ?? -1) <= limitMs) return false
  // The time is wrong, but the beat still proves that the registration was used (B2).
  Object.assign(live, initialLiveness(), { proofOfUse: beatOfUse(live) })
  context.store.push(putEntry(deltaOf(entity)))
  state.leases.delete(entry.id)
  state.deadlines.end(entry.id)
  context.touch(entry.id, 'from_future')
  context.keepBeat(entry.id)
  return true
}

/**
 * Removes native operations from the future. Operations in Zynd's forms get the current time instead, because their
 * time was set by this node. Otherwise a wrong clock would delete acknowledged registrations.
 */
const removeOperations = (context: StepContext, entry: Entry): boolean => {
  const limitMs = context.nodeMs + 2 * context.state.settings.skewMs
  if (newestOperationMs(entry) <= limitMs) return false
  const kept = (operations: readonly Operation[]): Operation[] => {
    let newestMs = Math.floor(context.nodeMs) - 1
    return operations.flatMap((operation) => {
      const timed = timedOperation(operation)
      if (!timed.ok) return []
      const isAhead = timed.value.timeMs > limitMs
      if (isAhead && operation.form === 'native') return []
      newestMs = isAhead ? newestMs + 1 : Math.max(newestMs, timed.value.timeMs)
      return [isAhead ? { ...operation, acceptedAtMs: newestMs } : operation]
    })
  }
  const { operations, rebuild } = formatOf(entry)
  const left = rebuild(entry, kept(operations(entry)))
  // Without its registration, the rest is not a valid entry. A content that an update had replaced may be freed.
  if (left.ok && completeEntry(context.state, left.value, {}).length === 0)
    context.set(entry.id, left.value, 'from_future', { own: true })
  else context.remove(entry.id, 'from_future')
  return true
}
