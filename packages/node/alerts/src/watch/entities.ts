/** Decides when an entity is down, and when it is up again (W1, W2). */

import type { EntityId } from '@rollcall/protocol'
import { isOpen } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import type { Condition, Failing } from './conditions.ts'
import { closing, describeEntity, type Finding, instancesIn, recoveryMs, type Scene, type Verdict } from './finding.ts'

/** Time from the loss of a connection to its report (U2). */
const REPORT_MS = 2_000
/** Time for the cause of a failed check, which follows the goodbye as an update, and for what other observers see. */
const CAUSE_MS = 1_000
/** Time in which a watcher that returns checks all its entries. */
const ROUND_MS = 120_000
/** An instance that replaces a failed one and fails within this time is part of a crash loop. */
const SHORT_LIFE_MS = 60_000

export const judgeEntity = (scene: Scene, id: EntityId): Verdict => {
  const [condition, latest] = [scene.conditions.of(id), scene.ledger.latest(id)]
  if (latest === undefined || !isOpen(latest)) {
    if (!isNews(scene, condition, latest) || condition.record.id !== id) return undefined
    return isReportedByOther(scene, id) ? 'unclear' : down(scene, condition, latest)
  }
  if (condition.is === 'gone') return closing(latest, scene.upAfterMs)
  if (condition.is === 'stopped')
    return closing(latest, scene.upAfterMs, Math.max(condition.lastBeatMs, latest.lastBeatMs ?? 0))
  if (condition.is !== 'healthy') return undefined
  if (!hasReturned(condition, latest)) return 'unclear'
  const describe = () => ({ ...describeEntity(scene, condition.record), lastBeatMs: condition.lastBeatMs })
  return { type: 'entity.up', holdMs: recoveryMs(scene, id), evidence: [latest.id], describe }
}

/** The alert of an instance stays with the observer that it named first. */
const isReportedByOther = ({ registry, vitals, ledger }: Scene, id: EntityId): boolean =>
  vitals.entity(id)?.observed !== undefined &&
  (registry.catalog.instanceOf(id)?.entityIds ?? []).some((other) => isOpen(ledger.latest(other)))

/** A node that missed the failure also shows the entity as healthy, but it knows no later beat, or no later verdict on its calls. */
export const hasReturned = (condition: Condition, down: AlertEvent): boolean => {
  if (condition.is !== 'healthy' || isReadmitted(condition)) return false
  return (down.reason === 'calls_failed' ? condition.record.updatedAtMs : condition.lastBeatMs) > (down.lastBeatMs ?? 0)
}

/** It gets callers again, but nothing shows yet that it works (H9). */
export const isReadmitted = (condition: Condition): boolean =>
  condition.is === 'healthy' && condition.record.profile.verdict?.state === 'readmitted'

/** Returns true for a failure that is neither old nor explained by the latest event. */
export const isNews = (
  { floorMs }: Scene,
  condition: Condition,
  latest: AlertEvent | undefined,
): condition is Failing =>
  (condition.is === 'suspect' || condition.is === 'inactive') &&
  condition.endMs >= floorMs &&
  !(latest?.type === 'closed' && condition.lastBeatMs <= (latest.lastBeatMs ?? 0))

/**
 * Returns the time that has passed when a node counts as unreachable, from its first missing status. Nodes send three in
 * that time.
 */
export const unnoticedMs = ({ vitals }: Scene): number => (2 / 3) * vitals.times.suspectMs

const down = (scene: Scene, failing: Failing, latest: AlertEvent | undefined): Finding => ({
  type: 'entity.down',
  holdMs: holdMs(scene, failing, latest),
  evidence: [failing.evidenceMs],
  of: scene.vitals.entity(failing.record.id),
  describe: (seenMs) => {
    const { record, reason, cause, lastBeatMs } = failing
    const lateMs = reason === 'connection_lost' ? REPORT_MS : scene.vitals.times.suspectMs
    const endMs = failing.is === 'suspect' ? Math.max(lastBeatMs, Math.round(seenMs - lateMs)) : lastBeatMs
    const { sinceMs = endMs } = failing
    const isRepeat = sinceMs - record.registeredAtMs < SHORT_LIFE_MS && replacesFailed(scene, failing)
    return {
      ...describeEntity(scene, record),
      reason,
      ...(cause && { cause }),
      lastBeatMs,
      sinceMs,
      ...(isRepeat && { isRepeat }),
    }
  },
})

const holdMs = (scene: Scene, failing: Failing, latest: AlertEvent | undefined): number => {
  const { conditions, clock, vitals } = scene
  if (
    !failing.isReported &&
    (conditions.confirm(failing.record.id) === undefined || !scene.hadTimeToReturn(vitals.entity(failing.record.id)))
  )
    return Infinity
  if (failing.reason === 'calls_failed') return scene.downAfterMs
  if (failing.is === 'suspect') return scene.downAfterMs - (failing.isReported ? 0 : unnoticedMs(scene))
  // This node lacks a beat that a peer knows, and is about to get it.
  if (
    failing.reason === 'silence' &&
    clock.wallMs() < failing.lastBeatMs + vitals.times.thresholdMs - vitals.times.skewMs
  )
    return Infinity
  if (vitals.entity(failing.record.id)?.isNeglected === true) return ROUND_MS
  if (failing.lastBeatMs < (latest?.lastBeatMs ?? 0)) return scene.downAfterMs
  return failing.reason === 'check_failed' ? CAUSE_MS : 0
}

const replacesFailed = (scene: Scene, { record }: Failing): boolean => {
  const { ledger } = scene
  for (const other of record.service === undefined
    ? []
    : instancesIn(scene, record.service.id).flatMap(({ entityIds }) => entityIds)) {
    const event = ledger.latest(other)
    if (isOpen(event) && (event?.sinceMs ?? Infinity) < record.registeredAtMs) return true
  }
  return false
}
