import type { StepContext } from '../engine/step-context.ts'
import type { EntityState } from '../state/state.ts'
import { markNewestGossiped } from './rules.ts'

/** Gossips the newest beat of an entity at the end of the step. */
export const gossipBeat = (context: StepContext, { entry, live, shown }: EntityState): void => {
  const { self } = context.state
  const homeBefore = live.home
  const beat = markNewestGossiped(live, self)
  if (beat === undefined) return
  if (live.home === self && (homeBefore !== self || shown !== 'active')) context.arrivals.push(entry.id)
  context.gossip({ kind: 'beat', id: entry.id, beat })
  context.keepBeat(entry.id)
}
