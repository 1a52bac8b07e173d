/** Removes registrations of entities that never sent a heartbeat (B2). */
import { type Beat, type Entry, type EntryDelta, formatOf } from '@rollcall/protocol'
import type { StepContext } from '../engine/step-context.ts'
import { putKeepsUntil } from '../inherited/inherited-row.ts'
import { KeptBeat } from '../liveness/kept-beat.ts'
import { beatOfUse } from '../liveness/rules.ts'
import { sameRegistration, standing } from '../merge/order.ts'
import { unusedIntervalMs } from '../settings.ts'
import { putEntry } from '../state/rows.ts'
import { deltaOf, type RegistryState } from '../state/state.ts'

/** An entry as a peer sent it or as this node holds it, and a heartbeat that proves its use. */
export interface Used {
  readonly entry: Entry
  readonly beat?: Beat | undefined
}

/** Returns true if a peer sent a record without any heartbeat that is older than the limit for unused ones. */
export const isExpired = ({ state, nodeMs }: StepContext, delta: EntryDelta): boolean => {
  // Peers keep such records up to one bucket interval longer.
  const { settings } = state
  const limitMs = settings.expireUnusedMs + unusedIntervalMs(settings)
  return (
    nodeMs - standing(delta.entry).timeMs > limitMs && isUnused(state, delta) && !state.inherited.keeps(delta.entry)
  )
}

/** Returns true if neither this node nor the sender of the entry knows a heartbeat of this registration. */
export const isUnused = (state: RegistryState, { entry, beat }: Used): boolean => {
  if (!formatOf(entry).hasBeats || beat !== undefined) return false
  const held = state.entities.get(entry.id)
  return held === undefined || !sameRegistration(held.entry, entry) || beatOfUse(held.live) === undefined
}

/** Stores the first heartbeat received with a record. */
export const noteUse = ({ state, store }: StepContext, entry: Entry, beat: Beat): void => {
  const held = state.entities.get(entry.id)
  if (held === undefined || !sameRegistration(held.entry, entry) || beatOfUse(held.live) !== undefined) return
  held.live.proofOfUse = new KeptBeat(beat)
  store.push(putEntry(deltaOf(held)))
}

/** Adopts from a member the time up to which registrations are from store format 1 and never expire. */
export const keepUntil = ({ state, store, nodeMs }: StepContext, reportedMs: number): void => {
  if (reportedMs <= state.inherited.keepsUntilMs || reportedMs > nodeMs + 2 * state.settings.skewMs) return
  state.inherited.keepsUntilMs = reportedMs
  store.push(putKeepsUntil(reportedMs))
}

/** Removes registrations that were never used, at most `limit`. Returns the number of checked ones. */
export const expireUnused = (context: StepContext, limit: number): number => {
  const { state, nodeMs } = context
  const due = state.unused.takeUpTo(nodeMs - state.settings.expireUnusedMs, limit)
  for (const id of due) {
    const held = state.entities.get(id)
    if (held === undefined || state.inherited.keeps(held.entry)) continue
    if (beatOfUse(held.live) === undefined) context.remove(id, 'unused')
  }
  return due.length
}
