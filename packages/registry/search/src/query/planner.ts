import { TAGS_MAX } from '../limits.ts'
import type { WordVectors } from '../meaning/word-vectors.ts'
import { SIMILAR, SIMILAR_BY_PARTS } from '../ranking/relevance.ts'
import { SAME_NAME_IMPACT } from '../ranking/score.ts'
import { flagTest, INSTANCE } from '../storage/flags.ts'
import type { Filter, Plan } from '../storage/plan.ts'
import { ALL_FIELDS, NAMING_FIELDS } from '../text/fields.ts'
import {
  categoryTerm,
  developerTerm,
  handleTerm,
  labelTerm,
  nameTerm,
  nameTerms,
  serviceTerm,
  tagTerm,
  versionTerm,
} from '../text/terms.ts'
import type { SearchQuery } from './query.ts'
import { type QueryTerms, weighted } from './query-terms.ts'
import type { QueryText } from './query-text.ts'

interface PlanInit {
  readonly terms: QueryTerms
  readonly weights: readonly number[]
  readonly day: number
  readonly vectors: WordVectors | undefined
}

export const planOf = (query: SearchQuery, text: QueryText, { terms, weights, day, vectors }: PlanInit): Plan => {
  const { words, skills } = weighted(terms, weights)
  const sum = words.reduce((total, { weight }) => total + weight, 0)
  const isKnown = text.kind === 'words' && text.words.some((word) => vectors?.knows(word))
  // The weights are those of the first page: its words count even if no document has them anymore.
  const isFound = weights.slice(0, weights.length - terms.skills).some((weight) => weight > 0)
  const isCompared = text.kind === 'words' && (isKnown || isFound)
  return {
    filter: filterOf(query, false),
    words: text.kind === 'browse' ? undefined : words,
    fields: text.kind === 'words' && text.hasOnlyStopWords ? NAMING_FIELDS : ALL_FIELDS,
    meaning: isCompared ? vectors?.embed([query.text]) : undefined,
    similarEnough: isKnown ? SIMILAR : SIMILAR_BY_PARTS,
    name: { term: nameTerm(query.text), weight: sum * SAME_NAME_IMPACT },
    day,
    skills,
  }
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
