import type { NodeMode } from '@rollcall/protocol'
import type { OwnSettings } from './api/policy.ts'

/**
 * Settings of the core; times are in milliseconds. The relations between them (L11) are validated when the
 * configuration is read.
 */
export interface CoreSettings {
  /** What the file of this node says about access. Default: it restricts nothing. */
  readonly own?: OwnSettings
  /** A `full` node holds every entry, an `edge` node only the entities that send it heartbeats (F3). */
  readonly mode: NodeMode
  /** Interval between beats requested from clients. */
  readonly intervalMs: number
  /** Time without a beat after which an entity is inactive, and without a status after which a node is dead. */
  readonly thresholdMs: number
  readonly skewMs: number
  readonly forgetMs: number
  /** Time without a status after which a node is shown as suspect. */
  readonly suspectMs: number
  /** Interval between ticks. A much longer gap counts as a stall of the process (L5). */
  readonly tickMs: number
  /** Accepts signatures in Zynd's forms, which can be replayed (L10). */
  readonly zyndSignatures: boolean
  /** Age at which a registration without any heartbeat is removed (B2). */
  readonly expireUnusedMs: number
  /** Capacity for entries (B3). */
  readonly entitiesMax: number
  readonly entitiesPerDeveloperMax: number
  /** Time after a deregistration until its tombstone is purged (T3, T4). */
  readonly retentionMs: number
  /** Time in which a new instance may fail its check, unless its owner has set another (H3). Default: 30 s. */
  readonly startMs?: number
}

export type HeartbeatTimes = Pick<CoreSettings, 'intervalMs' | 'thresholdMs'>

/** Returns the period in which every active entity has one beat gossiped (L3). */
export const renewalPeriodMs = ({ thresholdMs, intervalMs }: HeartbeatTimes): number => thresholdMs / 2 - intervalMs

/**
 * Returns the period whose renewals are gossiped together (L3d). Each message costs every node milliseconds of CPU time.
 */
export const renewalDelayMs = ({ intervalMs }: HeartbeatTimes): number => intervalMs / 10

/** Returns the duration of a lease, starting at the time of the beat (L4). */
export const leaseMs = (settings: CoreSettings): number => settings.thresholdMs + renewalPeriodMs(settings)

/** Returns the bucket size for unused registrations: a thousand buckets cover the whole period. */
export const unusedIntervalMs = ({ expireUnusedMs }: CoreSettings): number => Math.max(1_000, expireUnusedMs / 1_000)

/**
 * Returns the step in which the cutoff of the purge advances: at most an eighth of the retention. It is a power of two, so
 * that the cutoff of a node with a longer retention is also a cutoff here.
 */
export const purgeIntervalMs = ({ retentionMs }: CoreSettings): number =>
  2 ** Math.floor(Math.log2(Math.max(1, retentionMs / 8)))
