/** Detects two processes that use the same entity key (L8a, L8b). */
import type { StepContext } from '../engine/step-context.ts'
import type { Liveness } from '../liveness/rules.ts'
import type { BeatEvent } from './beats.ts'

/**
 * Checks a beat before it is accepted. The newest session of an entity supersedes the previous one on this node. If an
 * older session continues, or one that was overtaken by a later beat from gossip, a second process uses the key.
 */
export const detectDuplicate = (context: StepContext, live: Liveness, event: BeatEvent): void => {
  const previous = live.accepted
  const { id, sessionId, address } = event
  if (previous !== undefined && previous.sessionId < sessionId)
    context.revoke.push({ id, reason: 'superseded', sessionId: previous.sessionId })
  const isOvertaken = live.overtakenSession === sessionId
  const isOlder = previous !== undefined && sessionId < previous.sessionId
  if (!isOvertaken && !isOlder) return
  live.overtakenSession = undefined
  live.duplicateMs = context.monotonicMs
  const other = isOlder ? previous.address : (live.home ?? 'unknown')
  context.notices.push({ type: 'duplicate_instance', id, address, other })
}

/**
 * Checks a beat whose time is already known. A client may repeat a beat after a reconnection, so one such beat proves
 * nothing. A second one from the same session with a different time proves a second process.
 */
export const detectRepeatedBeat = (
  context: StepContext,
  live: Liveness,
  { id, sessionId, address, beat }: BeatEvent,
): void => {
  const { accepted, echo } = live
  if (accepted === undefined || accepted.sessionId === sessionId) return
  live.echo = { sessionId, timeMs: beat.timeMs }
  if (echo?.sessionId !== sessionId || echo.timeMs === beat.timeMs) return
  live.duplicateMs = context.monotonicMs
  context.notices.push({ type: 'duplicate_instance', id, address, other: accepted.address })
}
