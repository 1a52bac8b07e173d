/** Finds what the statuses and reports of the members say about them. It also works for members that report no problems. */
import { hasFailingStore, isRefused, type Member, type ProblemFinding } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { addressProblems, isRemoved, type Sight } from './sight.ts'

export const SYNCING = 'is still syncing'
export const FETCHING_REMOVALS = 'is still fetching the records of old removals'

/** Returns why this node cannot connect to a member. */
const causeAt = (sight: Sight, id: NodeId | undefined): string =>
  addressProblems(sight)
    .flatMap(({ peer, text }) => (peer === id ? text : []))
    .join('; ')

export const missingMembers = (sight: Sight): readonly ProblemFinding[] => {
  const { state, alive, now } = sight
  const silent = [...state.members.all()].filter(({ id }) => !alive.has(id))
  const unheard = state.members.unheardOf().filter((id) => !isRemoved(state, id))
  // Without a peer to ask, addresses are the only sign of members that an old store does not list.
  const unlisted = alive.size > 0 ? [] : addressProblems(sight).map(({ peer }) => peer)
  // An address without an id most likely belongs to one of the silent members.
  const unnamed = unlisted.filter((id) => id !== undefined || silent.length === 0)
  return [...new Set([...silent.map(({ id }) => id), ...unheard, ...unnamed])].map((id) => {
    const member = id && state.members.get(id)
    return {
      kind: 'member_missing',
      nodes: id === undefined ? [] : [id],
      detail: causeAt(sight, id) || causeAt(sight, undefined),
      ...(member && { sinceMs: now.wallMs - (now.monotonicMs - member.heardMs) }),
    }
  })
}

/** Returns the first reason for which the entries of a member cannot be compared with those of this node. */
export const obstacleAt = (sight: Sight, member: Member): ProblemFinding | undefined => {
  const { id, status, report } = member
  const nodes = [id]
  if (isRefused(sight.state, id))
    return {
      kind: 'node_refused',
      nodes,
      detail: status === undefined ? 'its version' : `its version ${status.version}`,
    }
  if (sight.state.members.state(member, sight.now.monotonicMs) === 'dead') return undefined
  if (status === undefined) {
    const cause = causeAt(sight, id)
    return { kind: 'node_syncing', nodes, detail: `has sent no status yet${cause && ` (${cause})`}` }
  }
  if (hasFailingStore(member)) return { kind: 'store_failing', nodes }
  if (!status.ready) return { kind: 'node_syncing', nodes, detail: SYNCING }
  if (report?.lacksDormant === true) return { kind: 'node_syncing', nodes, detail: FETCHING_REMOVALS }
  return status.full ? { kind: 'node_full', nodes } : undefined
}

/** A process does not hear its twin, so it learns of it from its peers (C8). */
export const duplicateNodes = ({ state: { members }, now }: Sight): readonly ProblemFinding[] => {
  const reported = members.reporting().flatMap(({ report }) => report.duplicates)
  return [...members.duplicates(now.monotonicMs), ...reported].map((id) => ({ kind: 'duplicate_node', nodes: [id] }))
}
