/**
 * Suspects the entities that no node watches: their node is unreachable, or it restarted and they did not return (U5). No
 * report can arrive about them.
 */
import type { NodeId } from '@rollcall/protocol'
import type { StepContext } from '../engine/step-context.ts'
import type { Liveness } from '../liveness/rules.ts'
import type { Member } from '../state/members.ts'
import type { EntityState, RegistryState } from '../state/state.ts'
import { gossipBeat } from './gossip-beat.ts'
import { isConnected, reportSuspect } from './suspicion.ts'

/** A node that announced its stop may be away this many times as long as one that fails. */
const LEAVING_PATIENCE = 4
/** Changing one entity costs about as much as checking this many. */
const CHECKS_PER_CHANGE = 64
/** Time that we allow for a status to arrive. It is much shorter than the silence that makes a node unreachable. */
const STATUS_DELAY_MS = 2_000

/** Returns the node that accepted the newest beat. A beat in Zynd's forms does not name it. */
const attendantOf = ({ newest, gossiped, home }: Liveness): NodeId | undefined =>
  newest?.node ?? (newest?.timeMs === gossiped?.timeMs ? home : undefined)

const isUnreachable = ({ state, monotonicMs }: StepContext, { heardMs, isLeaving }: Member): boolean =>
  monotonicMs - heardMs >= state.settings.suspectMs * (isLeaving === true ? LEAVING_PATIENCE : 1)

/** Follows the reachability of members, and checks entities after each change. Returns the work done, at most `limit`. */
export const watchOrphans = (context: StepContext, limit: number): number => {
  const { state } = context
  const { orphans } = state
  if (hasChanged(context)) orphans.scan = state.entities.values()
  for (let work = 0; work < limit && orphans.scan !== undefined; work += 1 / CHECKS_PER_CHANGE) {
    const { done, value: entity } = orphans.scan.next()
    if (done === true) {
      orphans.scan = undefined
      return Math.floor(work)
    }
    if (entity.live.active && check(context, entity)) work++
  }
  return orphans.scan === undefined ? 0 : limit
}

const hasChanged = (context: StepContext): boolean => {
  const { orphans, members, settings, ready } = context.state
  let isChanged = false
  for (const member of members.all()) {
    if (isUnreachable(context, member) === orphans.unreachable.has(member.id)) continue
    if (!orphans.unreachable.delete(member.id)) orphans.unreachable.add(member.id)
    isChanged = true
  }
  for (const id of orphans.unreachable) if (members.get(id) === undefined) orphans.unreachable.delete(id)
  if (orphans.hasWaited || !ready) return isChanged
  // Clients that lost this node back off for up to an interval, and Zynd's send their first beat only then.
  orphans.returnByMs ??= context.monotonicMs + settings.intervalMs + settings.suspectMs
  orphans.hasWaited = context.monotonicMs >= orphans.returnByMs
  return isChanged || orphans.hasWaited
}

/** Returns true if it changed the entity or gossiped about it. */
const check = (context: StepContext, entity: EntityState): boolean => {
  const { state } = context
  const { live } = entity
  // Two processes share a key, and the other nodes know only the beat that came through the lost node (U5a).
  if (live.home !== undefined && state.orphans.unreachable.has(live.home) && isConnected(state, entity)) {
    gossipBeat(context, entity)
    return true
  }
  const attendant = attendantOf(live)
  if (attendant === state.self) {
    const isLost = live.accepted === undefined ? state.orphans.hasWaited : !live.accepted.isConnected
    if (!isLost || live.suspicion?.isRefuted === false) return false
    reportSuspect(context, entity)
    return true
  }
  return attendant !== undefined && setOrphan(context, entity, isStillOrphan(state, live, attendant))
}

/** A node that is back in a new process has lost its connections. One that was forgotten will not come back. */
const isStillOrphan = ({ orphans, members }: RegistryState, live: Liveness, attendant: NodeId): boolean =>
  orphans.unreachable.has(attendant) || (live.isOrphan === true && isOfEarlierProcess(live, members.get(attendant)))

/** The time in a beat is not enough, because the clock of its entity may be slow by up to one skew. */
const isOfEarlierProcess = ({ newest, acceptedByMs }: Liveness, member: Member | undefined): boolean => {
  if (member?.status === undefined) return true
  const { run, clockMs } = member.status
  const startedMs = member.heardMs - STATUS_DELAY_MS - (clockMs - run)
  return (newest?.timeMs ?? 0) < run && (acceptedByMs === undefined || acceptedByMs < startedMs)
}

/** Decides again after a later beat. `isHearsay` is false if the node that accepted the beat has just gossiped it. */
export const reviewOrphan = (context: StepContext, entity: EntityState, isHearsay: boolean): void => {
  const { live } = entity
  const ageMinMs = Math.max(0, context.nodeMs - (live.newest?.timeMs ?? 0) - context.state.settings.skewMs)
  // V8 stores a whole number without an object of its own.
  live.acceptedByMs = Math.floor(context.monotonicMs - ageMinMs)
  const attendant = isHearsay ? attendantOf(live) : undefined
  setOrphan(context, entity, attendant !== undefined && context.state.orphans.unreachable.has(attendant))
}

const setOrphan = (context: StepContext, { entry, live }: EntityState, isOrphan: boolean): boolean => {
  if (isOrphan === (live.isOrphan === true)) return false
  live.isOrphan = isOrphan
  context.checkSuspect(entry.id)
  return true
}
