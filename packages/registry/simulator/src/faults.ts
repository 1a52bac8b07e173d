/**
 * Faults of a simulated history, drawn from its seed or set by a test. Times are simulated milliseconds.
 *
 * Not simulated: data corruption that passes a checksum, two processes on one disk, and clock drift (clocks only have an offset
 * and jump).
 */
import type { SeededRandom } from '@rollcall/testkit'
import { ATTACKS, type AttackKind } from './byzantine/attacks.ts'
import type { Profile } from './settings.ts'

/** Temporary fault that starts on average every `everyMs` in the whole cluster (0: never) and lasts `lastsMs` on average. */
export interface Episode {
  readonly everyMs: number
  readonly lastsMs: number
}

export interface Faults {
  // ── Links ──
  /** Ratio of gossip messages lost on a link. */
  readonly lossRatio: number
  /** Ratio of gossip messages duplicated on a link. */
  readonly duplicateRatio: number
  /** Ratio of requests lost on a link, and of responses. */
  readonly requestLossRatio: number
  /** Latency, drawn uniformly from [delayMinMs, delayMaxMs], so messages may be reordered. */
  readonly delayMinMs: number
  readonly delayMaxMs: number

  // ── Partitions ──
  /** The cluster splits in two. */
  readonly halves: Episode
  /** One node is disconnected from all others. */
  readonly isolate: Episode
  /** Two nodes are disconnected from each other but not from the others. */
  readonly bridge: Episode
  /** All messages in one direction between two nodes are lost, while the connection stays open. */
  readonly oneWay: Episode
  /** Nodes are disconnected one by one and reconnected in another order. */
  readonly swizzle: Episode
  /** All gossip is lost; requests are delivered. */
  readonly gossipBlocked: Episode

  // ── Processes ──
  /** A process is killed and loses some of the writes that are not synced yet. Down for `lastsMs`. */
  readonly crash: Episode
  /** A process shuts down cleanly. Down for `lastsMs`. */
  readonly stop: Episode
  /** Every process is killed and restarted, in random order, some of them twice. */
  readonly massRestart: Episode
  /** A process is suspended: timers and messages are delivered late, while its monotonic clock continues. */
  readonly pause: Episode
  /** A process is suspended for 0.6 s again and again. */
  readonly stutter: Episode
  /** The event loop of a process is delayed by up to `slowLagMs`. */
  readonly slow: Episode
  readonly slowLagMs: number

  // ── Disks ──
  /** A node is killed and restarts with an empty disk. */
  readonly wipe: Episode
  /** All nodes but one restart with empty disks at once, while that one is suspended or slow. */
  readonly massWipe: Episode
  /** A node is killed and restarts from an old backup. */
  readonly restore: Episode
  /** All writes to a disk fail. */
  readonly diskFailsWrites: Episode
  /** Writes to a disk take up to `diskDelayMs`. */
  readonly diskSlow: Episode
  readonly diskDelayMs: number
  /** A node is down until the tombstones of its absence are purged, or for longer than members are remembered. */
  readonly away: Episode

  // ── Clocks ──
  /** Maximum offset of the system clocks of nodes, positive or negative. */
  readonly nodeSkewMs: number
  /** Maximum offset of the clocks of entities, positive or negative. */
  readonly entitySkewMs: number
  /** The system clock of a running node jumps by up to an hour. It is corrected after `lastsMs` or by a restart. */
  readonly clockJump: Episode
  /** A node is killed and restarts with a system clock that is wrong by up to an hour, corrected after `lastsMs`. */
  readonly wrongStart: Episode

  // ── Malicious peers ──
  /** Number of malicious members of the cluster. */
  readonly byzantinePeers: number
  /** Number of malicious peers with a certificate of another cluster. */
  readonly outsiders: number
  /** Mean time between two attacks of the same peer. */
  readonly attackEveryMs: number
  /** Kinds of attacks, see `byzantine/attacks.ts`. */
  readonly attacks: readonly AttackKind[]
}

const NEVER: Episode = { everyMs: 0, lastsMs: 0 }

/** Local network without faults, with exact clocks. */
export const NO_FAULTS: Faults = {
  lossRatio: 0,
  duplicateRatio: 0,
  requestLossRatio: 0,
  delayMinMs: 1,
  delayMaxMs: 5,
  halves: NEVER,
  isolate: NEVER,
  bridge: NEVER,
  oneWay: NEVER,
  swizzle: NEVER,
  gossipBlocked: NEVER,
  crash: NEVER,
  stop: NEVER,
  massRestart: NEVER,
  pause: NEVER,
  stutter: NEVER,
  slow: NEVER,
  slowLagMs: 0,
  wipe: NEVER,
  massWipe: NEVER,
  restore: NEVER,
  diskFailsWrites: NEVER,
  diskSlow: NEVER,
  diskDelayMs: 0,
  away: NEVER,
  nodeSkewMs: 0,
  entitySkewMs: 0,
  clockJump: NEVER,
  wrongStart: NEVER,
  byzantinePeers: 0,
  outsiders: 0,
  attackEveryMs: 0,
  attacks: Object.keys(ATTACKS) as AttackKind[],
}

export const EPISODES = [
  'halves',
  'isolate',
  'bridge',
  'oneWay',
  'swizzle',
  'gossipBlocked',
  'crash',
  'stop',
  'massRestart',
  'pause',
  'slow',
  'wipe',
  'restore',
  'diskFailsWrites',
  'diskSlow',
  'away',
  'clockJump',
  'wrongStart',
  'stutter',
  'massWipe',
] as const satisfies readonly (keyof Faults)[]
export type EpisodeKind = (typeof EPISODES)[number]

/** Probability that a kind of episode occurs in a history. Severe faults are rarer. */
const SHARE: Record<EpisodeKind, number> = {
  halves: 0.4,
  isolate: 0.4,
  bridge: 0.3,
  oneWay: 0.2,
  swizzle: 0.15,
  gossipBlocked: 0.2,
  crash: 0.5,
  stop: 0.25,
  massRestart: 0.15,
  pause: 0.25,
  slow: 0.2,
  wipe: 0.2,
  restore: 0.2,
  diskFailsWrites: 0.1,
  diskSlow: 0.2,
  away: 0.2,
  clockJump: 0.2,
  wrongStart: 0.2,
  stutter: 0.15,
  massWipe: 0.15,
}

/**
 * Draws the faults of a history. One in ten histories has no episodes, to find bugs that need none. Two in three have a
 * malicious member that attacks once per second. Only the others can check health and readiness, which it spoils by lying.
 */
export const drawFaults = (random: SeededRandom, profile: Profile): Faults => {
  const unit = profile === 'fast' ? 1_000 : 30_000
  const between = (min: number, max: number): number => min + (max - min) * random.next()
  const maybe = (share: number, value: () => number): number => (random.next() < share ? value() : 0)
  const isRough = random.next() < 0.9
  const episode = (kind: EpisodeKind): Episode => {
    const [share, everyMs, lastsMs] = [random.next(), between(10, 60) * unit, between(0.2, 20) * unit]
    return isRough && share < SHARE[kind] ? { everyMs, lastsMs } : NEVER
  }
  const episodes = Object.fromEntries(EPISODES.map((kind) => [kind, episode(kind)])) as Record<EpisodeKind, Episode>
  return {
    ...NO_FAULTS,
    ...episodes,
    lossRatio: maybe(0.5, () => between(0, 0.3)),
    duplicateRatio: maybe(0.4, () => between(0, 0.3)),
    // A lost request blocks a sync for ten seconds, which equals the threshold of the fast profile.
    requestLossRatio: profile === 'fast' ? 0 : maybe(0.3, () => between(0, 0.1)),
    delayMaxMs: maybe(0.5, () => between(1, unit / 60)) + 2,
    slowLagMs: between(50, unit / 40),
    diskDelayMs: between(5, unit / 40),
    nodeSkewMs: unit / 4,
    entitySkewMs: unit,
    byzantinePeers: maybe(2 / 3, () => 1),
    outsiders: 1,
    attackEveryMs: 1_000,
  }
}
