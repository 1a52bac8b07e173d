/** Restores the state of a node from its store. */
import { formatOf, type NodeId } from '@rollcall/protocol'
import { KeptBeat } from '../liveness/kept-beat.ts'
import { livenessFor, restoredLiveness } from '../liveness/rules.ts'
import type { BeatRow, MemberRow, StoredEntry } from './rows.ts'
import type { RegistryState } from './state.ts'

export interface RestoredEntry extends StoredEntry {
  readonly beat: BeatRow | undefined
}

/** Restores an entity. Its lease continues from the latest gossiped beat (L4). */
export const restoreEntry = (state: RegistryState, { delta, item, beat }: RestoredEntry, nodeMs: number): void => {
  const entry = state.inherited.apply(delta.entry)
  const hasBeat = beat !== undefined && formatOf(entry).hasBeats
  const live = hasBeat ? restoredLiveness(beat, { nodeMs, settings: state.settings }) : livenessFor(entry)
  if (delta.beat !== undefined) live.proofOfUse ??= new KeptBeat(delta.beat)
  const entity = state.add(entry, item, live)
  if (live.active && live.gossiped !== undefined) state.leases.set(entry.id, live.gossiped.timeMs)
  if (live.gossiped?.status === 'inactive' && live.gossiped.timeMs > nodeMs - state.leaseMs)
    state.doubts.set(entry.id, live.gossiped.timeMs)
  state.show(entity)
}

export const restoreMember = (state: RegistryState, id: NodeId, row: MemberRow, monotonicMs: number): void => {
  const member = state.members.add(id, monotonicMs - row.silentMs)
  member.auditHead = row.auditHead
  member.supported = row.supported
  member.name = row.name
  member.hasOldKey = row.hasOldKey
  member.isEdge = row.isEdge
}
