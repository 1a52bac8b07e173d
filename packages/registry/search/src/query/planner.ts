import type { WordVectors } from '../meaning/word-vectors.ts'
import { ALL_FIELDS, NAMING_FIELDS } from '../text/fields.ts'
import { SIMILAR, SIMILAR_BY_PARTS } from '../ranking/relevance.ts'
import { SAME_NAME_IMPACT } from '../ranking/score.ts'
import { nameTerm } from '../text/terms.ts'
import { filterOf, type Plan } from '../storage/plan.ts'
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
