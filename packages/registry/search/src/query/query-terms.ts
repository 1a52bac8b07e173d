/** The words of a query with the terms of the index that they stand for. */

import { QUERY_WORDS_MAX } from '../limits.ts'
import { wordWeight } from '../ranking/score.ts'
import type { Collection } from '../storage/collection.ts'
import type { WeightedTerm } from '../storage/plan.ts'
import { stem } from '../text/stem.ts'
import { newBudget, type Variant, variantsOf } from '../text/variants.ts'
import type { Vocabulary } from '../text/vocabulary.ts'
import { type Cursor, markOfTerm } from './cursor.ts'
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
export const wordsOf = (query: Pick<SearchQuery, 'skills'>, text: QueryText): readonly string[] => {
  const { words, joined } = text.kind === 'words' ? text : { words: [], joined: [] }
  return [...words, ...joined, ...readSkills(query.skills ?? [])]
}

interface Reading {
  readonly text: QueryText
  /** Has the terms that the first page used. New documents must not change what a word stands for. */
  readonly cursor: Cursor | undefined
  /** Returns true for a word of the language. */
  readonly knows: (word: string) => boolean
}

export const queryTerms = (
  vocabulary: Vocabulary,
  query: SearchQuery,
  { text, cursor, knows }: Reading,
): QueryTerms => {
  const used = cursor && new Set(cursor.terms)
  const wasUsed = used && ((term: string): boolean => used.has(markOfTerm(term)))
  const skills = readSkills(query.skills ?? [])
  const exact = (word: string): readonly Variant[] =>
    vocabulary.count(stem(word)) === 0 ? [] : [{ term: stem(word), share: 1 }]
  const budget = newBudget()
  const { words, joined, last } = text.kind === 'words' ? text : { words: [], joined: [], last: undefined }
  return {
    words: wordsOf(query, text),
    variants: [
      ...words.map((word, i) =>
        cursor?.weights[i] === 0
          ? []
          : variantsOf(vocabulary, word, { isLast: word === last, isKnown: knows(word), budget, wasUsed }),
      ),
      ...[...joined, ...skills].map(exact),
    ],
    skills: skills.length,
  }
}

/** Returns the marks of the terms that the words of the text stand for. Skills have no variants. */
export const marksOf = (terms: QueryTerms, weights: readonly number[]): readonly string[] => [
  ...new Set(weighted(terms, weights).words.map(({ term }) => markOfTerm(term))),
]

/** The weight of each word by the number of documents that hold one of its variants; 0 if none does, or if too many are rarer. */
export const weightsOf = (collection: Collection, terms: QueryTerms): number[] =>
  weightsAmong(collection.textCount, (term) => collection.vocabulary.count(term), terms)

/** The same among `total` texts, of which `countOf` hold a term. */
export const weightsAmong = (
  total: number,
  countOf: (term: string) => number,
  { variants, skills }: QueryTerms,
): number[] => {
  const weights = variants.map((found) => {
    const count = found.reduce((sum, { term }) => sum + countOf(term), 0)
    return count === 0 ? 0 : wordWeight(Math.min(count, total), total)
  })
  const ofText = weights.slice(0, weights.length - skills).flatMap((weight, at) => (weight > 0 ? { weight, at } : []))
  for (const { at } of ofText.sort((a, b) => b.weight - a.weight).slice(QUERY_WORDS_MAX)) weights[at] = 0
  return weights
}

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
