/** Releases the entities that no longer send heartbeats to this edge node (F3). */

import { isServiceId } from '@rollcall/protocol'
import type { StepContext } from '../engine/step-context.ts'
import type { EntityState } from '../state/state.ts'

/** Entities checked per tick, which takes about a millisecond. The next tick continues the scan. */
const CHECKS_MAX = 2_048

/**
 * Removes at most `limit` entities that sent this edge node no heartbeat for one threshold. The full nodes keep them.
 * Returns their number.
 */
export const releaseIdle = (context: StepContext, limit: number): number => {
  const { state, monotonicMs } = context
  if (!state.isEdge()) return 0
  // Anyone can make an edge node fetch entries. They must not take the room of agents for long (B3).
  if (monotonicMs < state.releaseMs && !state.isFull && state.releaseScan === undefined) return 0
  state.releaseScan ??= state.entities.values()
  let released = 0
  for (let checks = 0; checks < CHECKS_MAX && released < limit; checks++) {
    const { done, value: entity } = state.releaseScan.next()
    if (done === true) {
      state.releaseScan = undefined
      state.releaseMs = monotonicMs + state.settings.intervalMs
      break
    }
    if (!isIdle(context, entity)) continue
    context.remove(entity.entry.id, 'released')
    released++
  }
  return released
}

const isIdle = ({ state, nodeMs }: StepContext, { entry, live }: EntityState): boolean =>
  // A service tells when the keys of its instances end (O3).
  !(isServiceId(entry.id) && state.services.instances(entry.id).size > 0) &&
  // A deadline can be extended after a stall (L5).
  state.deadlines.deadlineMs(entry.id) === undefined &&
  (live.accepted === undefined || live.accepted.atMs <= nodeMs - state.settings.thresholdMs)
