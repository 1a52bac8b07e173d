import { type EntityId, recordIn } from '@rollcall/protocol'
import type { SuspicionNote } from '../engine/effects.ts'
import type { StepContext } from '../engine/step-context.ts'
import { isSuspect } from '../liveness/rules.ts'

/** Updates the set of suspects at the end of a step. A suspect that became inactive has not recovered, and gets no note. */
export const showSuspects = (
  { state, nodeMs }: Pick<StepContext, 'state' | 'nodeMs'>,
  ids: readonly EntityId[],
): SuspicionNote[] => {
  const notes: SuspicionNote[] = []
  for (const id of ids) {
    const entity = state.entities.get(id)
    const isNow = entity !== undefined && isSuspect(entity.live)
    if (isNow === state.suspects.has(id)) continue
    if (isNow) state.suspects.add(id)
    else state.suspects.delete(id)
    const record = recordIn(entity?.entry)
    if (record === undefined || entity?.shown !== 'active') continue
    const cause = entity.live.suspicion?.isRefuted === false ? 'connection_lost' : 'node_unreachable'
    notes.push({
      id,
      name: record.name,
      category: record.category,
      serviceId: record.service?.id,
      reason: isNow ? cause : undefined,
      atMs: nodeMs,
    })
  }
  return notes
}
