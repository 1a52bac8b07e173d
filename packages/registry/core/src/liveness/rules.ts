/**
 * Rules that make an entity active or inactive because of heartbeats, silences and leases (L1 to L8). Each function
 * changes only the `Liveness` of one entity. The caller updates queues, messages and the store.
 */
import {
  type Beat,
  type EntityId,
  type Entry,
  formatOf,
  goodbyeReasonOf,
  type JsonObject,
  type NodeId,
} from '@rollcall/protocol'
import { type CoreSettings, leaseMs, renewalPeriodMs } from '../settings.ts'
import { KeptBeat, keepBeat } from './kept-beat.ts'

/** Heartbeat state of one entity on this node. Tombstones and developers have only `active` and `silenceMs`. */
export interface Liveness {
  /** True if the entity is displayed as active (L1). */
  active: boolean
  /** Valid beat with the latest time received by this node. */
  newest?: KeptBeat | undefined
  /** Latest beat sent or received by gossip. All nodes know only this one (L3). Can be the same object as `newest`. */
  gossiped?: KeptBeat | undefined
  /**
   * Heartbeat received with the record. It proves that the registration was used (B2), but not that the entity is
   * active.
   */
  proofOfUse?: KeptBeat | undefined
  /** Node that gossiped the newest beat. Used only for display and routing. */
  home?: NodeId | undefined
  /** Time of the latest effective silence, or -1. Beats up to this time do not make the entity active. */
  silenceMs: number
  /** Time of a silence that is not due yet (L6). */
  earlySilenceMs?: number | undefined
  /** Latest beat accepted by this node. */
  accepted?: Acceptance | undefined
  /** Session that was active when gossip brought a later beat. If it continues, two processes share the key (L8a). */
  overtakenSession?: number | undefined
  /**
   * Latest beat that repeated the time of another session. If the same session does so again, it is not a retry (L8b).
   */
  echo?: { readonly sessionId: number; readonly timeMs: number } | undefined
  /** Monotonic time of the last detected use of the key by two processes. */
  duplicateMs?: number | undefined
  /** Latest report or refutation that no later beat has overtaken (U2, U3). */
  suspicion?: Suspicion | undefined
  /** The node that accepted the newest beat is unreachable from this one (U5). */
  isOrphan?: boolean
  /** Latest monotonic time at which a node can have accepted the newest beat. Undefined for a beat from the store. */
  acceptedByMs?: number | undefined
}

export interface Suspicion {
  /** Time of the newest beat that the reporting node knew. */
  readonly timeMs: number
  readonly count: number
  readonly isRefuted: boolean
  /** Time at which this node learned of it. */
  readonly seenMs?: number
}

/** Returns true if an active entity is probably dead (U1). */
export const isSuspect = ({ active, suspicion, isOrphan }: Liveness): boolean =>
  active && (isOrphan === true || suspicion?.isRefuted === false)

export interface Acceptance {
  /** Time of this node's clock. */
  atMs: number
  readonly sessionId: number
  /** Greatest id of the sessions that carried beats. Two processes with one key take turns, and neither is new. */
  readonly newestSessionId: number
  readonly address: string
  health: JsonObject | undefined
  /** False once the session is lost or stops answering. */
  isConnected: boolean
}

/**
 * Creates the initial state. After a re-registration, `silenceMs` is the time of the last known beat, so that a replay
 * cannot activate the new registration.
 */
export const initialLiveness = (silenceMs = -1): Required<Liveness> => ({
  active: false,
  newest: undefined,
  gossiped: undefined,
  proofOfUse: undefined,
  home: undefined,
  silenceMs,
  earlySilenceMs: undefined,
  accepted: undefined,
  overtakenSession: undefined,
  echo: undefined,
  duplicateMs: undefined,
  suspicion: undefined,
  isOrphan: false,
  acceptedByMs: undefined,
})

/** Creates the initial state for this kind of entry. A node can keep a million tombstones, so theirs is small. */
export const livenessFor = (entry: Entry, silenceMs = -1): Liveness =>
  formatOf(entry).hasBeats ? initialLiveness(silenceMs) : { active: false, silenceMs }

/** Restores the state from the store. The lease continues from the time in the beat (L4). */
export const restoredLiveness = (
  {
    gossiped,
    home,
    silenceMs,
  }: { readonly gossiped: Beat; readonly home: NodeId | undefined; readonly silenceMs: number },
  now: Now,
): Liveness => {
  // The beat was stored while the clock of this node was wrong. No peer accepted it.
  const kept = new KeptBeat(gossiped)
  if (gossiped.timeMs > now.nodeMs + 2 * now.settings.skewMs) return { ...initialLiveness(), proofOfUse: kept }
  const live = { ...initialLiveness(silenceMs), gossiped: kept, home }
  renew(live, kept, now)
  return live
}

/** Returns the time up to which beats are outdated (L2). */
export const newestMs = ({ newest, silenceMs }: Liveness): number => Math.max(newest?.timeMs ?? -1, silenceMs)

/** Returns the newest known heartbeat in any state, or undefined if the entity never sent one (B2). */
export const beatOfUse = ({ newest, gossiped, proofOfUse }: Liveness): KeptBeat | undefined =>
  newest ?? gossiped ?? proofOfUse

const gossipedMs = ({ gossiped }: Liveness): number => gossiped?.timeMs ?? -1

/**
 * Returns the number of the renewal period that contains `timeMs`. An offset derived from the id spreads the entities
 * over the period.
 */
const periodOf = (id: EntityId, timeMs: number, settings: CoreSettings): number => {
  const lengthMs = renewalPeriodMs(settings)
  const offsetMs = Number.parseInt(id.slice(-8), 16) % lengthMs
  return Math.floor((timeMs + offsetMs) / lengthMs)
}

/** Records a beat that was gossiped by `home`, and returns the kept one. */
const carry = (live: Liveness, beat: Beat, home: NodeId): KeptBeat => {
  live.gossiped = keepBeat(live.gossiped, beat)
  live.home = beat.node ?? home
  return live.gossiped
}

/** Sets the newest beat, which is not gossiped yet. */
const keepNewest = (live: Liveness, beat: Beat): void => {
  live.newest = keepBeat(live.newest === live.gossiped ? undefined : live.newest, beat)
}

/** Applies a beat accepted by this node. Returns true if it must be gossiped (L3). */
export const acceptBeat = (
  live: Liveness,
  beat: Beat,
  { id, settings }: { readonly id: EntityId; readonly settings: CoreSettings },
): boolean => {
  const wasActive = live.active
  keepNewest(live, beat)
  live.active = beat.status === 'active'
  // A goodbye is gossiped once. No other rule would repeat it.
  if (!live.active)
    return live.gossiped?.status !== 'inactive' || goodbyeReasonOf(live.gossiped) !== goodbyeReasonOf(beat)
  return !wasActive || periodOf(id, beat.timeMs, settings) > periodOf(id, gossipedMs(live), settings)
}

/**
 * Applies a beat that is later than the newest one. An active entity stays active even if its lease has ended, because
 * leases can be extended after a stall (L5).
 */
const renew = (live: Liveness, beat: Beat, { nodeMs, settings }: Now): void => {
  const isInTime = live.active || beat.timeMs + leaseMs(settings) > nodeMs
  if (beat === live.gossiped) live.newest = live.gossiped
  else keepNewest(live, beat)
  live.active = beat.status === 'active' && beat.timeMs > live.silenceMs && isInTime
}

export interface Now {
  readonly nodeMs: number
  readonly settings: CoreSettings
}

/**
 * Effect of a gossiped beat. `newer`: it is now the newest beat. `answer`: this node must gossip its own, later beat
 * (L8). `old`: no effect.
 */
export type BeatEffect = 'newer' | 'answer' | 'old'

/** Applies a beat gossiped by `home`. */
export const applyGossipedBeat = (live: Liveness, beat: Beat, home: NodeId, now: Now): BeatEffect => {
  const isAnswerDue = beat.status === 'inactive' && knowsUngossipedBeat(live, beat.timeMs)
  // Compared first, because `newest` can be the object that `carry` changes.
  const isNewer = beat.timeMs > (live.newest?.timeMs ?? -1)
  const kept = beat.timeMs > gossipedMs(live) ? carry(live, beat, home) : beat
  if (isNewer) {
    renew(live, kept, now)
    return 'newer'
  }
  return isAnswerDue ? 'answer' : 'old'
}

/**
 * Applies a beat received on request (L7). Returns true if it was newer. It does not count as gossiped, because other
 * nodes may not know it.
 */
export const applyRequestedBeat = (live: Liveness, beat: Beat, now: Now): boolean => {
  // Goodbyes are accepted only by gossip, so that every node can answer them (L8).
  if (beat.status === 'inactive' || beat.timeMs <= (live.newest?.timeMs ?? -1)) return false
  renew(live, beat, now)
  return true
}

/** Marks the newest beat as gossiped by this node and returns it. */
export const markNewestGossiped = (live: Liveness, self: NodeId): Beat | undefined => {
  const beat = live.newest?.copy()
  if (beat !== undefined) carry(live, beat, self)
  return beat
}

/** Returns true if this node displays the entity as active and knows a later beat that was not gossiped yet (L8). */
export const knowsUngossipedBeat = (live: Liveness, timeMs: number): boolean =>
  live.active && (live.newest?.timeMs ?? -1) > timeMs && gossipedMs(live) <= timeMs

/**
 * Effect of a silence. `early`: it must be checked again when it is due. `answer`: this node must gossip its newest
 * beat (L8).
 */
export type SilenceEffect = 'counts' | 'early' | 'answer' | 'ignored'

/** Applies a silence reported by a member (L6). */
export const applySilence = (live: Liveness, timeMs: number, { nodeMs, settings }: Now): SilenceEffect => {
  const earlyMs = timeMs + settings.thresholdMs - nodeMs
  if ((live.newest?.timeMs ?? -1) > timeMs) {
    return earlyMs <= 2 * settings.skewMs && knowsUngossipedBeat(live, timeMs) ? 'answer' : 'ignored'
  }
  if (earlyMs > settings.skewMs || timeMs <= live.silenceMs) return 'ignored'
  if (earlyMs > 0) {
    // Keeps the earliest silence. Otherwise repeated reports could postpone the check forever.
    const heldMs = live.earlySilenceMs ?? -1
    live.earlySilenceMs = heldMs >= (live.newest?.timeMs ?? -1) && heldMs >= 0 ? Math.min(timeMs, heldMs) : timeMs
    return live.active ? 'early' : 'ignored'
  }
  live.silenceMs = timeMs
  live.active = false
  return 'counts'
}

/**
 * Makes an entity inactive because this node received no beat within the threshold (L5). Returns the time to report.
 */
export const endActivity = (live: Liveness): number => {
  live.silenceMs = Math.max(newestMs(live), Math.floor(live.accepted?.atMs ?? -1))
  live.active = false
  return live.silenceMs
}
