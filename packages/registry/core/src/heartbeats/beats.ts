/** Applies the liveness rules to beats and silences, whether received from clients, by gossip or on request. */
import { type BeatDelta, type BeatOutcome, type EntityId, formatOf, type SilenceDelta } from '@rollcall/protocol'
import { noteUse } from '../admission/unused.ts'
import { removeFutureBeats } from '../admission/withdraw.ts'
import type { TransitionReason } from '../api/index.ts'
import type { RegistryInput } from '../engine/events.ts'
import type { StepContext } from '../engine/step-context.ts'
import {
  acceptBeat,
  applyGossipedBeat,
  applyRequestedBeat,
  applySilence,
  endActivity,
  isSuspect,
  type Liveness,
  newestMs,
} from '../liveness/rules.ts'
import type { EntityState } from '../state/state.ts'
import { detectDuplicate, detectRepeatedBeat } from './duplicates.ts'
import { gossipBeat } from './gossip-beat.ts'
import { reviewOrphan } from './orphans.ts'
import { repeatSuspicion, reviewSuspicion } from './suspicion.ts'

export type BeatEvent = Extract<RegistryInput, { type: 'beat' }>
type DeltasEvent = Extract<RegistryInput, { type: 'deltas' }>

/** Processes a verified beat and returns its outcome (L2, L3, L9). */
export const processBeat = (context: StepContext, event: BeatEvent): BeatOutcome => {
  const { state } = context
  const { id, beat } = event
  if (state.isNew || context.isClockWrong()) return 'storage_error'
  const entity = state.entities.get(id)
  if (entity === undefined) return 'not_found'
  if (!formatOf(entity.entry).hasBeats) return 'deregistered'
  if (beat.form !== 'native' && !state.settings.zyndSignatures) return 'signature_invalid'
  // A beat bound to another node is a replay (L10).
  if (beat.node !== undefined && beat.node !== state.self) return 'signature_invalid'
  if (Math.abs(beat.timeMs - context.nodeMs) > state.settings.skewMs) return 'skew'
  removeFutureBeats(context, entity)
  const { live } = entity
  if (beat.timeMs === newestMs(live)) {
    detectRepeatedBeat(context, live, event)
    return 'duplicate'
  }
  if (beat.timeMs < newestMs(live)) return 'stale'
  detectDuplicate(context, live, event)
  const isRenewal = live.active && beat.status === 'active'
  const isAwaited = isRenewal && isReturn(context, live, event)
  noteAcceptance(live, event, context.nodeMs)
  if (acceptBeat(live, beat, { id, settings: state.settings }) || isAwaited) {
    if (isRenewal && !isAwaited) state.renewals.add(id, context.monotonicMs)
    else gossipBeat(context, entity)
  }
  reviewOrphan(context, entity, false)
  updateState(context, entity, { reason: beat.status === 'active' ? 'beat' : 'goodbye', isAcceptedHere: true })
  return 'accepted'
}

/** A client that reconnects to the same node in a loop must not cost every node a message each time. */
const RECONNECT_PAUSE_MS = 1_000

/** Returns true for a beat that ends a suspicion (U3, U5a), or that prevents one as the first of a new connection (U4). */
const isReturn = ({ state }: StepContext, live: Liveness, { sessionId, beat }: BeatEvent): boolean => {
  if (isSuspect(live)) return true
  if (live.accepted === undefined) return true
  if (live.accepted.newestSessionId >= sessionId) return false
  return live.home !== state.self || beat.timeMs - (live.gossiped?.timeMs ?? 0) >= RECONNECT_PAUSE_MS
}

/** Changes the object in place: a new one for every beat would fragment the heap. */
const noteAcceptance = (live: Liveness, { sessionId, address, health }: BeatEvent, atMs: number): void => {
  const { accepted } = live
  if (accepted?.sessionId === sessionId) {
    accepted.atMs = atMs
    accepted.health = health ?? accepted.health
    accepted.isConnected = true
    return
  }
  const newestSessionId = Math.max(sessionId, accepted?.newestSessionId ?? 0)
  live.accepted = { atMs, sessionId, newestSessionId, address, health: health ?? accepted?.health, isConnected: true }
}

/** Processes a verified beat from a peer, received by gossip (L3) or in response to a request (L7). */
export const receiveBeat = (context: StepContext, { id, beat }: BeatDelta, { from, source }: DeltasEvent): void => {
  const { state } = context
  const entity = state.entities.get(id)
  if (entity === undefined || !formatOf(entity.entry).hasBeats) return
  // The owner's clock may be one skew ahead of the accepting node, whose clock may be one skew ahead of this one (M6).
  if (beat.timeMs > context.nodeMs + 2 * state.settings.skewMs) return
  removeFutureBeats(context, entity)
  const { live } = entity
  const now = { nodeMs: context.nodeMs, settings: state.settings }
  const reason = beat.status === 'active' ? 'beat' : 'goodbye'
  if (source === 'doubts') {
    if (beat.status === 'active' || !live.active || beat.timeMs <= newestMs(live)) return
    // A goodbye counts only by gossip, so that every node can answer it (L7a, U6).
    context.gossip({ kind: 'beat', id, beat })
  } else if (source !== 'gossip') {
    noteUse(context, entity.entry, beat)
    if (!applyRequestedBeat(live, beat, now)) return
    reviewOrphan(context, entity, true)
    return updateState(context, entity, { reason, isAcceptedHere: false })
  }
  const gossipedBeforeMs = live.gossiped?.timeMs
  const effect = applyGossipedBeat(live, beat, from, now)
  if (effect === 'answer') gossipBeat(context, entity)
  if (live.gossiped?.timeMs !== gossipedBeforeMs) {
    context.keepBeat(id)
    repeatSuspicion(context, entity)
  }
  // A restarted node may first be asked for a beat, and then gossip it.
  if (beat.timeMs >= newestMs(live)) reviewOrphan(context, entity, (beat.node ?? from) !== from)
  if (effect !== 'newer') return
  live.overtakenSession = live.accepted?.sessionId
  updateState(context, entity, { reason, isAcceptedHere: false })
}

/** Processes a silence received by gossip (L6). */
export const receiveSilence = (context: StepContext, { id, timeMs }: Omit<SilenceDelta, 'kind'>): void => {
  const { state } = context
  const entity = state.entities.get(id)
  if (entity === undefined || !formatOf(entity.entry).hasBeats) return
  const { live } = entity
  const wasActive = live.active
  const effect = applySilence(live, timeMs, { nodeMs: context.nodeMs, settings: state.settings })
  if (effect === 'early') state.earlySilences.set(id, live.earlySilenceMs ?? timeMs)
  else if (effect === 'answer') gossipBeat(context, entity)
  else if (effect === 'counts' && wasActive) {
    context.keepBeat(id)
    updateState(context, entity, { reason: 'silence', isAcceptedHere: false })
  }
}

/**
 * Processes at most `limit` due entities: passed thresholds (L5), early silences (L6) and ended leases (L4). Returns
 * their number.
 */
export const expire = (context: StepContext, limit: number): number => {
  const { state, nodeMs } = context
  let ended = 0
  for (const id of state.deadlines.expire(context.monotonicMs, limit)) {
    reportSilence(context, id)
    ended++
  }
  for (const id of state.earlySilences.takeUpTo(nodeMs - state.settings.thresholdMs, limit - ended)) {
    const timeMs = state.entities.get(id)?.live.earlySilenceMs
    if (timeMs !== undefined) receiveSilence(context, { id, timeMs })
    ended++
  }
  ended += state.doubts.takeUpTo(nodeMs - state.leaseMs, limit - ended).length
  if (context.monotonicMs < state.leasesHeldUntilMs) return ended
  for (const id of state.leases.takeUpTo(nodeMs - state.leaseMs, limit - ended)) {
    endLease(context, id)
    ended++
  }
  return ended
}

/** Gossips at most `limit` renewals whose delay ended before `beforeMs` (L3d). Returns their number. */
export const gossipRenewals = (
  context: StepContext,
  { beforeMs, limit }: { readonly beforeMs: number; readonly limit: number },
): number => {
  const { renewals, entities, deadlines } = context.state
  const ids = renewals.takeUpTo(beforeMs, limit)
  for (const id of ids) {
    const entity = entities.get(id)
    // Without a deadline, gossip already carried a later beat or the end of the activity.
    if (entity !== undefined && deadlines.deadlineMs(id) !== undefined) gossipBeat(context, entity)
  }
  return ids.length
}

const reportSilence = (context: StepContext, id: EntityId): void => {
  const entity = context.state.entities.get(id)
  if (entity === undefined || !entity.live.active) return
  context.gossip({ kind: 'silence', id, timeMs: endActivity(entity.live) })
  context.keepBeat(id)
  updateState(context, entity, { reason: 'silence', isAcceptedHere: false })
}

const endLease = (context: StepContext, id: EntityId): void => {
  const entity = context.state.entities.get(id)
  // After a stall, the deadline of an entity that beats on this node can be later than the end of its lease (L5).
  if (entity === undefined || context.state.deadlines.deadlineMs(id) !== undefined) return
  entity.live.active = false
  updateState(context, entity, { reason: 'lease_ended', isAcceptedHere: false })
}

/** Updates queues and the displayed status after a liveness rule changed an entity. */
const updateState = (
  context: StepContext,
  entity: EntityState,
  { reason, isAcceptedHere }: { readonly reason: TransitionReason; readonly isAcceptedHere: boolean },
): void => {
  const { state } = context
  const { live, entry } = entity
  if (live.active && live.newest !== undefined) state.leases.set(entry.id, live.newest.timeMs)
  else state.leases.delete(entry.id)
  if (live.active && isAcceptedHere) state.deadlines.grant(entry.id, context.monotonicMs + state.settings.thresholdMs)
  else state.deadlines.end(entry.id)
  reviewSuspicion(context, entity)
  if (!live.active && reason !== 'lease_ended') state.doubts.set(entry.id, context.nodeMs)
  // A beat that only renews an active entity changes nothing that is displayed.
  if (state.shownNow(entity) !== entity.shown) context.touch(entry.id, reason)
}
