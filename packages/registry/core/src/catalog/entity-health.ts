/** Gives `healthOf` what this node knows of an entity (H3). */
import {
  type Beat,
  type EntityId,
  goodbyeReasonOf,
  type Health,
  healthOf,
  isOfCalls,
  recordIn,
  type Signs,
} from '@rollcall/protocol'
import { beatOfUse, isSuspect } from '../liveness/rules.ts'
import type { EntityState, RegistryState } from '../state/state.ts'

const START_DEFAULT_MS = 30_000

/** @param beat a later one that a peer knows. */
export const inactiveReasonOf = (
  { unrouted }: RegistryState,
  { entry, live }: EntityState,
  beat: Beat | undefined = beatOfUse(live),
): Signs['inactiveReason'] => {
  if (unrouted.has(entry)) return 'revoked'
  return beat && (beat.status === 'active' ? 'silence' : (goodbyeReasonOf(beat) ?? 'goodbye'))
}

/** Returns false also if this node lacks the entity of the watcher. */
export const isWatcherGone = ({ entities, unrouted }: RegistryState, watcher: EntityId | undefined): boolean => {
  const entity = watcher && entities.get(watcher)
  if (entity === undefined) return false
  const { entry, live } = entity
  return unrouted.has(entry) || isSuspect(live) || (!live.active && beatOfUse(live) !== undefined)
}

export const isWatcherPresent = (state: RegistryState, watcher: EntityId | undefined): boolean =>
  watcher !== undefined && state.services.watches.watchers.has(watcher) && !isWatcherGone(state, watcher)

/**
 * A member that lacks the feature shows a failing instance as healthy, so all do until it is upgraded (V5). It does no other harm,
 * and may therefore also return later.
 */
export const showsFailing = ({ members }: RegistryState): boolean =>
  [...members.all()].every(({ supported }) => supported?.includes('failing') !== false)

/** Returns the time from which a failing check counts as a failure; 0 if it does at once. */
export const startEndMs = ({ settings, services }: RegistryState, { entry, live }: EntityState): number => {
  const { verdict, passedMs = 0 } = services.watches.get(entry.id) ?? {}
  const beat = beatOfUse(live)
  // The record of a recovery comes before its beat.
  if (beat?.status === 'inactive' && passedMs > beat.timeMs) return passedMs + START_DEFAULT_MS
  if (verdict?.state !== 'starting') return 0
  const { started_ms: startedMs = 0, start_seconds: seconds } = verdict
  const startMs = seconds === undefined ? (settings.startMs ?? START_DEFAULT_MS) : 1_000 * seconds
  return Math.max(recordIn(entry)?.registeredAtMs ?? 0, startedMs) + startMs
}

/** @param beat a later one that a peer knows. */
export const entityHealth = (state: RegistryState, entity: EntityState, nowMs: number, beat?: Beat): Health => {
  const { entry, live } = entity
  const watch = state.services.watches.get(entry.id)
  const isActive = state.shownNow(entity) === 'active' && beat?.status !== 'inactive'
  const suspect = isSuspect(live)
  return healthOf({
    isActive,
    isSuspect: suspect,
    inactiveReason: isActive ? undefined : inactiveReasonOf(state, entity, beat),
    isOrphan: suspect && live.suspicion?.isRefuted !== false,
    watcher: watch?.isObserved !== true ? undefined : isWatcherGone(state, watch.watcher) ? 'gone' : 'present',
    verdict: isOfCalls(watch?.verdict) && !showsFailing(state) ? undefined : watch?.verdict,
    mayStart: watch !== undefined && nowMs < startEndMs(state, entity),
  })
}

/** Time from the loss of a connection to its report (U2). */
const REPORT_MS = 2_000

/** Estimates when an entity that is not healthy stopped being so, or was registered if it never was. */
export const endMsOf = ({ settings, unrouted }: RegistryState, { entry, live }: EntityState): number => {
  const unroutedMs = unrouted.sinceMs(entry)
  if (unroutedMs !== undefined) return unroutedMs
  const beat = beatOfUse(live)
  if (beat === undefined) return recordIn(entry)?.registeredAtMs ?? 0
  if (beat.status === 'inactive') return beat.timeMs
  const lost = live.suspicion?.isRefuted === false ? live.suspicion : undefined
  const lastMs = Math.max(beat.timeMs, live.silenceMs, lost?.timeMs ?? 0)
  const reportedMs = lost?.seenMs === undefined ? Number.POSITIVE_INFINITY : lost.seenMs - REPORT_MS
  return Math.max(lastMs, Math.min(reportedMs, lastMs + settings.intervalMs))
}
