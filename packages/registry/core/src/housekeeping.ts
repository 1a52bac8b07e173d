/** Periodic work of a node: expiry, clock checks and the flush to disk. */
import { isFullNow } from './admission/capacity.ts'
import { endInstances } from './admission/instances.ts'
import { purge } from './admission/purge.ts'
import { releaseIdle } from './admission/release.ts'
import { forgetNode, removeVoid } from './admission/removal.ts'
import { expireUnused } from './admission/unused.ts'
import { removeFuture } from './admission/withdraw.ts'
import { saveMember } from './cluster/save-member.ts'
import type { StepContext } from './engine/step-context.ts'
import { expire, gossipRenewals } from './heartbeats/beats.ts'
import { watchOrphans } from './heartbeats/orphans.ts'
import { putClock } from './state/rows.ts'

/** Maximum entities processed per tick, so that a step does not block the event loop for long. */
const WORK_PER_TICK_MAX = 32

export const tick = (context: StepContext): void => {
  checkCapacity(context)
  context.state.members.expireReports(context.monotonicMs)
  context.workDone += removeVoid(context, WORK_PER_TICK_MAX - context.workDone)
  if (context.state.removals.length > 0) context.isUnfinished = true
  detectClockStep(context)
  // A wrong clock cannot tell which leases, silences and timestamps are due (C6).
  if (checkClock(context)) return
  // Several ticks can share a step if the disk is slow.
  context.workDone += expire(context, WORK_PER_TICK_MAX - context.workDone)
  context.workDone += gossipRenewals(context, {
    beforeMs: context.monotonicMs,
    limit: WORK_PER_TICK_MAX - context.workDone,
  })
  context.workDone += endInstances(context, WORK_PER_TICK_MAX - context.workDone)
  context.workDone += watchOrphans(context, WORK_PER_TICK_MAX - context.workDone)
  context.workDone += removeFuture(context, WORK_PER_TICK_MAX - context.workDone)
  context.workDone += expireUnused(context, WORK_PER_TICK_MAX - context.workDone)
  context.workDone += releaseIdle(context, WORK_PER_TICK_MAX - context.workDone)
  if (context.workDone === WORK_PER_TICK_MAX) context.isUnfinished = true
  purge(context)
}

/**
 * Schedules the removal of data from the future after a step of the system clock (C7). Beats are removed first,
 * because they would block later ones. Operations cannot be recovered, and the new time may be the wrong one: machines
 * without a battery start with an old clock. They are removed only if the clock keeps the new time.
 */
const detectClockStep = ({ state, nodeMs, monotonicMs, notices }: StepContext): void => {
  const { skewMs, thresholdMs, intervalMs } = state.settings
  const originMs = nodeMs - monotonicMs
  const stepMs = state.clockOriginMs === undefined ? undefined : originMs - state.clockOriginMs
  if (stepMs !== undefined && Math.abs(stepMs) <= skewMs) return
  state.clockOriginMs = originMs
  if (stepMs !== undefined) {
    notices.push({ type: 'clock_step', stepMs })
    // No real time has passed for the entities. They get one interval to send a beat with the new time.
    state.holdLeases(monotonicMs + intervalMs)
    if (stepMs > 0) return
  }
  state.beatRemovalMs = monotonicMs
  state.operationRemovalMs = monotonicMs + thresholdMs
}

/** Returns true if the clock is wrong. Adds a notice when the result changes. */
const checkClock = (context: StepContext): boolean => {
  const { state, monotonicMs } = context
  endWrongClock(context)
  if (!context.isClockWrong()) return false
  if (state.clockWrongSinceMs === undefined) {
    state.clockWrongSinceMs = monotonicMs
    context.notices.push({ type: 'clock_wrong' })
  }
  return true
}

/**
 * Extends deadlines once the clock is right again. Runs before beats are accepted, because the deadlines that they set
 * must not be extended.
 */
export const endWrongClock = (context: StepContext): void => {
  const { state, monotonicMs } = context
  const sinceMs = state.clockWrongSinceMs
  if (sinceMs === undefined || context.isClockWrong()) return
  // Beats were rejected while the clock was wrong, so their absence does not prove silence.
  state.deadlines.extendAll(monotonicMs - sinceMs)
  state.clockWrongSinceMs = undefined
  // C7: the clock may only seem right because the members that contradicted it are gone.
  if (state.operationRemovalMs !== Number.POSITIVE_INFINITY)
    state.operationRemovalMs = monotonicMs + state.settings.thresholdMs
  // Leaves time to fetch the beats that were ignored (L7).
  state.holdLeases(monotonicMs + state.settings.intervalMs)
  context.notices.push({ type: 'clock_right' })
}

const checkCapacity = ({ state, notices }: StepContext): void => {
  const isFull = isFullNow(state)
  if (isFull !== state.isFull) notices.push({ type: isFull ? 'full' : 'not_full', units: state.units })
  state.isFull = isFull
}

/** Saves members and the clock to disk. Forgets nodes that were silent for too long. */
export const flush = (context: StepContext, { isLast }: { readonly isLast: boolean }): void => {
  const { state } = context
  // No tick follows that would gossip the waiting renewals.
  if (isLast) gossipRenewals(context, { beforeMs: Number.POSITIVE_INFINITY, limit: Number.POSITIVE_INFINITY })
  for (const member of state.members.all()) {
    // A node that forgot the members with a new key, or those for which it waits (S4e), would serve again, as a cluster of its own.
    const isGone = context.monotonicMs - member.heardMs >= state.settings.forgetMs
    if (isGone && !state.hasOldData && !state.members.withNewKey.has(member.id)) forgetNode(context, member.id)
    else saveMember(context, member)
  }
  context.store.push(putClock(Math.max(context.nodeMs, state.run)))
  // One durable batch syncs everything since the last flush, including beats: the store preserves the order of batches.
  context.durable = true
}
