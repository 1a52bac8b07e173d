/** Applies decisions of the operator to entities and developers (C3). */
import {
  type Entry,
  type Failure,
  fail,
  isDeveloperId,
  type NodeId,
  parseEntryId,
  parseNodeId,
  type SignedDecision,
  type Subject,
  UNUSED,
} from '@rollcall/protocol'
import type { StepContext } from '../engine/step-context.ts'
import { developerOf } from '../kinds/index.ts'
import { standing } from '../merge/order.ts'
import { delMember } from '../state/rows.ts'
import type { RegistryState } from '../state/state.ts'
import { isUnused, type Used } from './unused.ts'

/** Returns the subject whose removal or ban invalidates the entry, or undefined if it is valid. */
const invalidatingSubject = (state: RegistryState, used: Used): Subject | undefined => {
  const { decisions } = state
  const { entry } = used
  if (decisions.aboutSubjects === 0) return undefined
  const developer = developerOf(entry)
  const subjects: readonly Subject[] = developer === undefined ? [entry.id] : [entry.id, developer]
  const { timeMs } = standing(entry)
  return (
    subjects.find((subject) => decisions.voids(subject, timeMs)) ??
    (decisions.voids(UNUSED, timeMs) && isUnused(state, used) ? UNUSED : undefined)
  )
}

export const isVoid = (state: RegistryState, used: Used): boolean => invalidatingSubject(state, used) !== undefined

/** Returns the error for a write that a decision of the operator forbids, or undefined. */
export const decisionProblem = (state: RegistryState, entry: Entry): Failure | undefined => {
  const subject = invalidatingSubject(state, { entry })
  if (subject === undefined) return undefined
  return state.decisions.isBanned(subject)
    ? fail('banned', `the operator of this registry banned ${subject}`)
    : fail(
        'removed',
        `the operator removed ${subject === UNUSED ? 'all unused instances' : subject} after this operation was signed`,
      )
}

/**
 * Queues the entries affected by a decision. They are removed in batches, since a developer can have many entities.
 * Nodes are removed immediately.
 */
export const queueRemovals = (context: StepContext, { subjects }: SignedDecision): void => {
  const { state } = context
  for (const subject of subjects) {
    if (subject === UNUSED) {
      for (const id of state.unused.ids()) state.removals.push(id)
      continue
    }
    const node = parseNodeId(subject)
    if (node !== undefined) forgetNode(context, node)
    const id = parseEntryId(subject)
    if (id === undefined) continue
    state.removals.push(id)
    if (!isDeveloperId(id)) continue
    for (const entity of state.owned.entities(id)) state.removals.push(entity)
    for (const service of state.services.all()) if (service.developerId === id) state.removals.push(service.id)
  }
}

/** Removes a node from the list of members, also on disk. */
export const forgetNode = ({ state, store }: StepContext, node: NodeId): void => {
  state.members.forget(node)
  store.push(delMember(node))
}

/** Queues all invalid entries after a start, because the process may have ended during a removal. */
export const queueVoid = (state: RegistryState): void => {
  if (state.decisions.aboutSubjects === 0) return
  for (const { entry } of state.entities.values()) if (isVoid(state, { entry })) state.removals.push(entry.id)
}

/** Removes invalid entries from the queue. Processes at most `limit` and returns their number. */
export const removeVoid = (context: StepContext, limit: number): number => {
  const { state } = context
  const due = state.removals.splice(-limit, limit)
  for (const id of due) {
    const entry = state.entities.get(id)?.entry
    if (entry === undefined || !isVoid(state, { entry })) continue
    context.remove(id, 'removed')
    context.revoke.push({ id, reason: 'removed' })
  }
  return due.length
}
