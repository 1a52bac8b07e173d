/** The words of a query with the terms of the index that they stand for. */

import { wordWeight } from '../ranking/score.ts'
import type { Collection } from '../storage/collection.ts'
import { stem } from '../text/stem.ts'
import { newBudget, type Variant, variantsOf } from '../text/variants.ts'
import type { Vocabulary } from '../text/vocabulary.ts'
import { markOfTerm } from './cursor.ts'
import type { WeightedTerm } from './plan.ts'
import type { SearchQuery } from './query.ts'
import { type QueryText, readSkills } from './query-text.ts'

export interface QueryTerms {
  /** Words of the text, then the skills, in the order of the weights in a cursor. */
  readonly words: readonly string[]
  /** Variants by word. Empty if the index has nothing similar. */
  readonly variants: readonly (readonly Variant[])[]
  /** Number of the words that are skills. */
  readonly skills: number
}

/** Returns the words of the text, then the skills. */
export const wordsOf = (query: SearchQuery, text: QueryText): readonly string[] => {
  const { words, joined } = text.kind === 'words' ? text : { words: [], joined: [] }
  return [...words, ...joined, ...readSkills(query.skills ?? [])]
}

/** `marks`: those of the terms that the first page used. New documents must not change what a word stands for. */
export const queryTerms = (
  vocabulary: Vocabulary,
  query: SearchQuery,
  { text, marks }: { readonly text: QueryText; readonly marks: readonly string[] | undefined },
): QueryTerms => {
  const used = marks && new Set(marks)
  const wasUsed = used && ((term: string): boolean => used.has(markOfTerm(term)))
  const skills = readSkills(query.skills ?? [])
  const exact = (word: string): readonly Variant[] =>
    vocabulary.count(stem(word)) === 0 ? [] : [{ term: stem(word), share: 1 }]
  const budget = newBudget()
  const { words, joined, last } = text.kind === 'words' ? text : { words: [], joined: [], last: undefined }
  return {
    words: wordsOf(query, text),
    variants: [
      ...words.map((word) => variantsOf(vocabulary, word, { isLast: word === last, budget, wasUsed })),
      ...[...joined, ...skills].map(exact),
    ],
    skills: skills.length,
  }
}

/** Returns the marks of the terms that the words of the text stand for. Skills have no variants. */
export const marksOf = ({ variants, skills }: QueryTerms): readonly string[] => [
  ...new Set(variants.slice(0, variants.length - skills).flatMap((found) => found.map(({ term }) => markOfTerm(term)))),
]

/** The weight of each word by the number of documents that hold one of its variants; 0 if none does. */
export const weightsOf = (collection: Collection, { variants }: QueryTerms): number[] =>
  variants.map((found) => {
    const count = found.reduce((sum, { term }) => sum + collection.vocabulary.count(term), 0)
    return count === 0 ? 0 : wordWeight(Math.min(count, collection.size), collection.size)
  })

/** The terms of the text and those of the skills, each with its part of the word's weight. */
export const weighted = (
  { variants, skills }: QueryTerms,
  weights: readonly number[],
): { readonly words: readonly WeightedTerm[]; readonly skills: readonly WeightedTerm[] } => {
  const terms = variants.map((found, i) => {
    const weight = weights[i] ?? 0
    return weight === 0
      ? []
      : found.map(({ term, share }) => ({ term, weight: Math.max(1, Math.round(weight * share)) }))
  })
  const skillsStart = terms.length - skills
  return { words: terms.slice(0, skillsStart).flat(), skills: terms.slice(skillsStart).flat() }
}
