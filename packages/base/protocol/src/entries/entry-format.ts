import type { Result } from '../errors/result.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import type { EntityId } from '../signing/ids.ts'
import type { Operation } from './operation.ts'

/** Encoding and rules of one kind of entry. The table in entry.ts lists all kinds. */
export interface EntryFormat<E extends { readonly id: EntityId }> {
  /** True if its owner sends heartbeats. Messages contain the newest one beside the entry (B2). */
  readonly hasBeats: boolean
  readonly bytesMax: number
  /** Returns the deterministic encoding of id, key and operations. */
  readonly bytes: (entry: E) => Uint8Array
  /** Decodes and validates an entry, except for its signatures. */
  readonly parse: (bytes: Uint8Array) => Result<E>
  /** Returns the signed operations from which the entry was built, oldest first. */
  readonly operations: (entry: E) => readonly Operation[]
  /** Returns all signatures to verify before accepting the entry (I3). */
  readonly checks: (entry: E) => Result<readonly SignatureCheck[]>
  /** Builds the entry with other operations. Fails like `parse`. */
  readonly rebuild: (entry: E, operations: readonly Operation[]) => Result<E>
  /** Merges more operations of the same registration (M2). Fails like `parse`. */
  readonly merge: (entry: E, operations: readonly Operation[]) => Result<E>
}
