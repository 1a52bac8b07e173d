import { TAGS_MAX } from '../limits.ts'
import { type FlagTest, flagTest, INSTANCE } from '../storage/flags.ts'
import {
  categoryTerm,
  developerTerm,
  handleTerm,
  labelTerm,
  nameTerms,
  serviceTerm,
  tagTerm,
  versionTerm,
} from '../text/terms.ts'
import type { SearchQuery } from '../query/query.ts'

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

const distinct = (terms: readonly string[]): string[] => [...new Set(terms.slice(0, TAGS_MAX))]

/** `anyStatus`: ignores the status of the query, as lookups do. */
export const filterOf = (query: Omit<SearchQuery, 'nowMs'>, anyStatus: boolean): Filter => {
  const clauses: string[][] = []
  const { categories = [], tags = [], allTags = [], labels = [], version = '' } = query
  if (categories.length > 0) clauses.push(distinct(categories.map(categoryTerm)))
  if (query.name !== undefined) clauses.push(nameTerms(query.name))
  if (query.developerId !== undefined) clauses.push([developerTerm(query.developerId)])
  if (query.developerHandle !== undefined) clauses.push([handleTerm(query.developerHandle)])
  if (tags.length > 0) clauses.push(distinct(tags.map(tagTerm)))
  if (version !== '') clauses.push([versionTerm(version)])
  if (query.serviceId !== undefined) clauses.push([serviceTerm(query.serviceId)])
  for (const term of new Set([...allTags.map(tagTerm), ...labels.map(labelTerm)])) clauses.push([term])
  const tool = query.tool === undefined ? undefined : nameTerms(query.tool)
  const { mask, wanted } = flagTest(anyStatus || query.status === 'any' ? undefined : query.status, query.type)
  return { flags: { mask: query.isStandalone === true ? mask | INSTANCE : mask, wanted }, clauses, tool }
}
