/** The search index as it was saved when the node stopped, so that the next start need not build it again. */
import type { SavedDocuments, SavedPart, SavedTerms } from '@rollcall/search'

/** `hashes`: 32 bytes for each document. They show which entries have changed since. */
export type SavedIndexPart = (SavedDocuments & { readonly hashes: Uint8Array }) | SavedTerms

export interface SavedIndex {
  /**
   * Yields the parts that were written with an equal sample (see `SearchIndex.sample`), or nothing. Each part is valid until the next
   * one. Throws if they are damaged.
   */
  read(sample: readonly SavedPart[]): AsyncIterable<SavedIndexPart>
  /** Replaces the saved index. */
  write(sample: readonly SavedPart[], parts: Iterable<SavedIndexPart>): Promise<void>
}
