/**
 * Purged tombstones are dormant: they exist only on disk, and a node looks there before it accepts an unknown record (T4,
 * T5; Demers and others, "Epidemic Algorithms for Replicated Database Maintenance", 1987).
 */
import { base16, type EntityId, type Tombstone } from '@rollcall/protocol'

/** Number of tombstones and the sum of their hashes modulo 2^256. Two nodes with equal totals have the same ones. */
export interface DormantTotal {
  readonly count: number
  readonly sum: bigint
}

export const NO_DORMANT: DormantTotal = { count: 0, sum: 0n }

export const hashValue = (hash: Uint8Array): bigint => BigInt(`0x${base16(hash)}`)

/** Returns a sum or difference of hashes modulo 2^256. */
export const wrapped = (sum: bigint): bigint => BigInt.asUintN(256, sum)

/** The part of the purge that a node keeps in memory. */
export interface DormantState {
  /** Tombstones of deregistrations before this time leave memory. */
  cutoffMs: number
  /** Latest cutoff before which all have left. */
  purgedMs: number
  total: DormantTotal
}

/**
 * Dormant tombstones that were read for a step, because a step cannot read the store. An id with the value undefined has
 * none. Nothing is known about an id that is absent.
 */
export type DormantLookups = ReadonlyMap<EntityId, Tombstone | undefined>
