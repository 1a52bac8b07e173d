/**
 * Marks active entities whose connection is lost (U1 to U4). A suspicion changes no status: it only moves an entity to the
 * end of the line when callers ask for an address.
 */
import { type BeatDelta, type EntityId, formatOf, SUSPICION_COUNT_MAX, type SuspicionDelta } from '@rollcall/protocol'
import type { RegistryInput } from '../engine/events.ts'
import type { StepContext } from '../engine/step-context.ts'
import { knowsUngossipedBeat, type Liveness, type Suspicion } from '../liveness/rules.ts'
import type { EntityState, RegistryState } from '../state/state.ts'
import { gossipBeat } from './gossip-beat.ts'

const beatMs = ({ newest }: Liveness): number => newest?.timeMs ?? -1

/** Returns true if the newest beat came over a session of this node that still answers. */
export const isConnected = (state: RegistryState, { entry, live }: EntityState): boolean =>
  live.accepted?.isConnected === true && state.deadlines.deadlineMs(entry.id) !== undefined

/** Processes the loss or the return of the sessions that carried the beats of entities (U2). */
export const changeConnections = (
  context: StepContext,
  { changes }: Extract<RegistryInput, { type: 'connections' }>,
): void => {
  const { state } = context
  for (const { id, sessionId, isConnected } of changes) {
    const entity = state.entities.get(id)
    const accepted = entity?.live.accepted
    if (entity === undefined || accepted?.sessionId !== sessionId) continue
    accepted.isConnected = isConnected
    // Without a deadline, the entity said goodbye or has moved to another node.
    if (state.deadlines.deadlineMs(id) === undefined) continue
    if (isConnected) refuteIfConnected(context, entity)
    else reportSuspect(context, entity)
  }
}

/** Tells all nodes that no connection carries the beats of an entity. */
export const reportSuspect = (context: StepContext, entity: EntityState): void => {
  const { suspicion } = entity.live
  if (suspicion?.isRefuted === false) return
  const timeMs = Math.max(beatMs(entity.live), suspicion?.timeMs ?? 0)
  const count = Math.min(SUSPICION_COUNT_MAX, (suspicion?.count ?? 0) + 1)
  publish(context, entity, { timeMs, count, isRefuted: false })
}

const refuteIfConnected = (context: StepContext, entity: EntityState): void => {
  const { suspicion } = entity.live
  if (suspicion?.isRefuted === false && isConnected(context.state, entity))
    publish(context, entity, { ...suspicion, isRefuted: true })
}

const publish = (context: StepContext, entity: EntityState, suspicion: Suspicion): void => {
  adopt(context, entity, suspicion)
  context.gossip(deltaOf(entity.entry.id, suspicion))
}

const deltaOf = (id: EntityId, { timeMs, count, isRefuted }: Suspicion): SuspicionDelta => ({
  kind: 'suspicion',
  id,
  timeMs,
  count,
  isRefuted,
})

const adopt = (context: StepContext, { entry, live }: EntityState, { timeMs, count, isRefuted }: Suspicion): void => {
  live.suspicion = { timeMs, count, isRefuted, seenMs: context.nodeMs }
  context.state.doubts.set(entry.id, context.nodeMs)
  context.checkSuspect(entry.id)
}

/** Processes a report or a refutation of a member, and refutes a report if this node knows better (U3). */
export const receiveSuspicion = (
  context: StepContext,
  delta: SuspicionDelta,
  source: Extract<RegistryInput, { type: 'deltas' }>['source'],
): void => {
  if (source !== 'gossip' && source !== 'doubts') return
  const { state } = context
  const entity = state.entities.get(delta.id)
  if (entity === undefined || !formatOf(entity.entry).hasBeats) return
  if (delta.timeMs > context.nodeMs + 2 * state.settings.skewMs) return
  const { live } = entity
  if (beatMs(live) > delta.timeMs) {
    if (!delta.isRefuted && knowsUngossipedBeat(live, delta.timeMs)) gossipBeat(context, entity)
    return
  }
  if (live.suspicion !== undefined && compareSuspicions(delta, live.suspicion) <= 0) {
    // A node that has missed the refutation, as during a restart, believes this report (U3b).
    if (source === 'gossip' && !delta.isRefuted && live.suspicion.isRefuted && isConnected(state, entity))
      context.gossip(deltaOf(delta.id, live.suspicion))
    return
  }
  // What one member says in private, the node with the connection could not refute (U6).
  if (source === 'doubts' && !delta.isRefuted) publish(context, entity, delta)
  else adopt(context, entity, delta)
  refuteIfConnected(context, entity)
}

/** A refutation outranks the report that it answers. */
const compareSuspicions = (a: Suspicion, b: Suspicion): number =>
  a.timeMs - b.timeMs || a.count - b.count || Number(a.isRefuted) - Number(b.isRefuted)

/** Ends a suspicion that the newest beat has overtaken. Call it after each later beat. */
export const reviewSuspicion = (context: StepContext, entity: EntityState): void => {
  const { live } = entity
  if (live.suspicion === undefined) return
  if (beatMs(live) > live.suspicion.timeMs) live.suspicion = undefined
  // A false report can name a time in the future.
  else refuteIfConnected(context, entity)
  context.checkSuspect(entity.entry.id)
}

/**
 * Repeats a report that a newly gossiped beat has not ended, because it names a later time. The node that has the connection may
 * have missed the report, and no other node can refute it (U3a).
 */
export const repeatSuspicion = (context: StepContext, { entry, live }: EntityState): void => {
  const { active, suspicion } = live
  if (active && suspicion?.isRefuted === false && suspicion.timeMs > beatMs(live))
    context.gossip(deltaOf(entry.id, suspicion))
}

/** Returns what a node that missed gossip must learn about an entity, apart from the beats that keep it active (U6). */
export const doubtAbout = (state: RegistryState, id: EntityId): BeatDelta | SuspicionDelta | undefined => {
  const live = state.entities.get(id)?.live
  if (live === undefined) return undefined
  if (live.newest?.status === 'inactive') return { kind: 'beat', id, beat: live.newest.copy() }
  if (live.suspicion !== undefined) return deltaOf(id, live.suspicion)
  return live.active || live.silenceMs < 0
    ? undefined
    : { kind: 'suspicion', id, timeMs: live.silenceMs, count: 0, isRefuted: false }
}
