import type { StepContext } from '../engine/step-context.ts'
import { markNewestGossiped } from '../liveness/rules.ts'
import type { EntityState } from '../state/state.ts'

/** Gossips the newest beat of an entity at the end of the step. */
export const gossipBeat = (context: StepContext, { entry, live }: EntityState): void => {
  const { self } = context.state
  const beat = markNewestGossiped(live, self)
  if (beat === undefined) return
  context.gossip({ kind: 'beat', id: entry.id, beat })
  context.keepBeat(entry.id)
}
