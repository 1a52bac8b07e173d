/**
 * While nodes restart with a handover, the cluster has two sides that cannot talk to each other. Both count the nodes of the new side
 * in the same way, so the old side stops serving at the moment at which the new one can begin (C10f, C10g).
 */

import type { Member } from '../state/members.ts'
import type { RegistryState } from '../state/state.ts'

/** One node is never enough, because its operator could otherwise stop a cluster of two. */
const isEnough = (onNewSide: number, others: readonly Member[]): boolean =>
  onNewSide >= 2 && 2 * onNewSide > others.length

const otherFullMembers = (state: RegistryState): readonly Member[] =>
  [...state.members.all()].filter(({ isEdge }) => !isEdge)

/** Returns true if most other full members have shown this node a newer cluster key than its own. */
export const isLeftBehind = (state: RegistryState): boolean => {
  const { withNewKey } = state.members
  // Each request with a token asks this.
  if (withNewKey.size === 0) return false
  const others = otherFullMembers(state)
  return isEnough(others.filter(({ id }) => withNewKey.has(id)).length, others)
}

/** Returns true if this node has taken a handover, and too few others have followed it yet. */
export const isAhead = (state: RegistryState): boolean => {
  if (!state.members.all().some(({ hasOldKey }) => hasOldKey)) return false
  const others = otherFullMembers(state)
  const followers = others.filter(({ hasOldKey }) => !hasOldKey)
  return followers.length < others.length && !isEnough(1 + followers.length, others)
}
