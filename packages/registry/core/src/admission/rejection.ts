/** Rejects correctly signed entries of peers that must not be merged. */
import type { EntryDelta } from '@rollcall/protocol'
import type { RejectionReason } from '../engine/effects.ts'
import type { StepContext } from '../engine/step-context.ts'
import { newestOperationMs } from '../kinds/index.ts'
import { contentsToFetch } from '../state/complete-contents.ts'
import { isBeyondCapacity } from './capacity.ts'
import { instanceRejection } from './instances.ts'
import { isVoid } from './removal.ts'
import { isExpired } from './unused.ts'

export const rejectionOf = (context: StepContext, delta: EntryDelta): RejectionReason | undefined => {
  if (isFuture(context, delta)) return 'from_future'
  if (isVoid(context.state, delta)) return 'removed'
  if (context.state.inherited.ends(delta.entry)) return 'deregistered'
  if (isExpired(context, delta)) return 'unused'
  const ended = instanceRejection(context, delta)
  if (ended !== undefined) return ended
  if (isBeyondCapacity(context.state, delta.entry)) return 'full'
  return contentsToFetch(context.state, delta.entry).length > 0 ? 'incomplete' : undefined
}

/**
 * Rejects operations more than two skews ahead (M6): the owner's clock may be one skew ahead of the accepting node, and
 * that node one skew ahead of this one.
 */
const isFuture = (context: StepContext, delta: EntryDelta): boolean =>
  newestOperationMs(delta.entry) > context.nodeMs + 2 * context.state.settings.skewMs
