/** Positions of the columns in the memory of a shard's kernel. */

export const SLOTS: u32 = 65_536
export const DIMENSIONS: u32 = 128
/**
 * Bytes from one bitmap of all slots to the next. The gap keeps bitmaps that are read together from competing for the same sets
 * of the processor's cache.
 */
export const BITMAP_BYTES: u32 = SLOTS / 8 + 64

// Values of the documents.
/** One bitmap for each dimension, of the slots that are positive in it, and an empty one. */
export const SIGNS: u32 = 0
/** Number of positive dimensions. */
export const POSITIVES: u32 = SIGNS + (DIMENSIONS + 1) * BITMAP_BYTES
export const VECTORS: u32 = POSITIVES + SLOTS
export const REGISTERED_AT: u32 = VECTORS + SLOTS * DIMENSIONS
export const FLAGS: u32 = REGISTERED_AT + SLOTS * 8
export const STANDINGS: u32 = FLAGS + SLOTS

// Values of the current query.
/** 255 for slots that pass the filter, otherwise 0. */
export const PASSES: u32 = STANDINGS + SLOTS
/** Number of signs that differ from those of the query; 255 for slots that do not pass the filter. */
export const DISTANCES: u32 = PASSES + SLOTS
/** Sum of the matched words; 0 between searches. */
export const SUMS: u32 = DISTANCES + SLOTS
export const POSTINGS: u32 = SUMS + SLOTS * 4
/** Slots that a function found. */
export const FOUND: u32 = POSTINGS + SLOTS * 4
/** Similarities of these slots. */
export const SIMILARITIES: u32 = FOUND + SLOTS * 4
export const QUERY_VECTOR: u32 = SIMILARITIES + SLOTS * 4
/** Positions of the bitmaps of `SIGNS` that `measure` adds. */
export const ADDENDS: u32 = QUERY_VECTOR + DIMENSIONS
/** Their sum for each slot, as one bitmap for each of its eight binary digits. */
export const DIGITS: u32 = ADDENDS + DIMENSIONS * 4
/** 255 for slots with a term of the current clause of the filter; 0 between clauses. */
export const MARKS: u32 = DIGITS + 8 * BITMAP_BYTES
export const MEMORY_END: u32 = MARKS + SLOTS
