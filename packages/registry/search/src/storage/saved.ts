/**
 * Saved form of an index, from which it is restored much faster than from its documents. Parts are plain arrays, so that any
 * serializer for structured clones can write them, and small enough to be read between two requests.
 */
import type { EntityId } from '@rollcall/protocol'

export type SavedPart = SavedDocuments | SavedTerms

/** Documents in consecutive slots of one shard. */
export interface SavedDocuments {
  readonly kind: 'documents'
  readonly shard: number
  /** First slot. */
  readonly start: number
  /** Undefined for free slots. */
  readonly ids: readonly (EntityId | undefined)[]
  readonly providers: Float64Array
  readonly vectors: Int8Array
  /** 1 for documents with tools, which are read again. The others are restored without a look at their texts. */
  readonly hasTools: Uint8Array
}

/** Some terms of one shard, after all of its documents. */
export interface SavedTerms {
  readonly kind: 'terms'
  readonly shard: number
  readonly terms: readonly string[]
  /** Number of postings of each term. */
  readonly lengths: Uint32Array
  /** Postings of all terms, one after the other. */
  readonly postings: Uint32Array
}

/** Slots and terms of one part. Restoring one takes a few milliseconds. */
export const PART_SLOTS = 256
export const PART_TERMS = 512
