/** Stores what this node knows of a member, and the heads of its audit chain that it has witnessed (A1b). */

import { encode, equalBytes, type NodeStatus } from '@rollcall/protocol'
import { keptHeadKey, keptHeadLayout } from '../audit/kept-heads.ts'
import type { StepContext } from '../engine/step-context.ts'
import type { Member } from '../state/members.ts'
import { putMember } from '../state/rows.ts'

export const saveMember = (
  { store, monotonicMs }: StepContext,
  { id, heardMs, auditHead, supported, name, hasOldKey, isEdge }: Member,
): void => {
  store.push(
    putMember(id, { silentMs: Math.max(0, monotonicMs - heardMs), auditHead, supported, name, hasOldKey, isEdge }),
  )
}

const HOUR_MS = 3_600_000

/** A member that keeps restarting must not fill the disks of the others. */
const PER_HOUR_MAX = 12

/**
 * Call it before `next` replaces the status of the member. Keeps the last head of each hour, and that before a restart or a silence.
 * Once a head that `next` contradicts is kept, the member's new chain takes its place as the latest.
 */
export const keepHead = (context: StepContext, member: Member, next: NodeStatus): void => {
  const { state, store, nodeMs, monotonicMs } = context
  const head = member.auditHead
  if (state.isEdge() || head === undefined) return
  const [hour, silentMs] = [Math.floor(nodeMs / HOUR_MS), monotonicMs - member.heardMs]
  const isContradicted = next.audit.number <= head.number && !equalBytes(next.audit.hash, head.hash)
  const wasAway = member.status?.run !== next.run || silentMs >= state.settings.suspectMs
  const count = member.kept?.hour === hour ? member.kept.count : 0
  const isKept = member.kept !== undefined && equalBytes(member.kept.hash, head.hash)
  const isDue = isContradicted || (!isKept && (count === 0 || wasAway))
  if (!isDue || count === PER_HOUR_MAX) return
  member.kept = { hash: head.hash, hour, count: count + 1 }
  const seenAtMs = Math.max(0, Math.round(nodeMs - silentMs))
  store.push({
    kind: 'put',
    table: 'head',
    key: keptHeadKey(member.id, seenAtMs),
    value: encode(keptHeadLayout({ head, seenAtMs })),
  })
  if (!isContradicted) return
  member.auditHead = next.audit.number > 0 ? next.audit : undefined
  saveMember(context, member)
}
