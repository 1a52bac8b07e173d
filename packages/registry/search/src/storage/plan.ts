import type { FlagTest } from '../storage/flags.ts'

export interface WeightedTerm {
  readonly term: string
  readonly weight: number
}

/** Conditions independent of the text: the flags, and at least one term of each clause. */
export interface Filter {
  readonly flags: FlagTest
  readonly clauses: readonly (readonly string[])[]
  /** Terms of a name. One of the tools must have one of them. */
  readonly tool: readonly string[] | undefined
}

/** A query by words or by none, ready to run over the shards. */
export interface Plan {
  readonly filter: Filter
  /** Undefined: browse all that pass the filter, newest registration first. */
  readonly words: readonly WeightedTerm[] | undefined
  /** Set of the fields in which the words count. */
  readonly fields: number
  /** Vector of the text, which finds documents by meaning; undefined where there are no word vectors, or the text has no known word. */
  readonly meaning: Int8Array | undefined
  /** Similarity from which a document is found without sharing a word. */
  readonly similarEnough: number
  /** Term of the documents whose whole name is the text, and what that adds to their score. */
  readonly name: WeightedTerm
  /** Day of which the standings count. */
  readonly day: number
  readonly skills: readonly WeightedTerm[]
}
