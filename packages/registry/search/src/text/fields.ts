/**
 * The searched fields and their weights.
 *
 * The formula is BM25F: Robertson, Zaragoza, "The Probabilistic Relevance Framework: BM25 and Beyond" (2009), section 3.6. The
 * occurrences of a word are weighted by field and length, summed, and then saturated. A word in both name and summary therefore
 * does not count twice.
 *
 * One difference: lengths are compared with the constant `typicalWords` instead of the average of the collection. The result (the
 * *impact* of a word) then depends on one document only. It is computed once, and no other document changes the order of pages.
 */
import type { SearchDocument } from '../document.ts'
import { LABEL_CHARS_MAX, TAGS_MAX } from '../limits.ts'

export interface Weighting {
  /** Weight of an occurrence, relative to one in the summary. */
  readonly weight: number
  /** Words of a typical value. In longer values each word counts less. */
  readonly typicalWords: number
}

export interface Field extends Weighting {
  /** Bit in a set of fields. */
  readonly bit: number
  readonly values: (document: SearchDocument) => readonly string[]
}

// Uses the limit of `foldLabel`, so that equal labels have equal words.
const labels = (values: readonly string[], max: number): readonly string[] => {
  // Avoids a copy in the usual case.
  if (values.length <= max && values.every((value) => value.length <= LABEL_CHARS_MAX)) return values
  return values.slice(0, max).map((value) => value.slice(0, LABEL_CHARS_MAX))
}

export const NAME_FIELD = 1

export const FIELDS: readonly Field[] = [
  { bit: NAME_FIELD, weight: 5, typicalWords: 3, values: (it) => [it.name] },
  { bit: 2, weight: 3, typicalWords: 6, values: (it) => labels(it.tags, TAGS_MAX) },
  { bit: 4, weight: 2, typicalWords: 2, values: (it) => labels([it.category], 1) },
  { bit: 8, weight: 2, typicalWords: 12, values: (it) => it.capabilityWords },
  { bit: 16, weight: 1, typicalWords: 20, values: (it) => [it.summary] },
]

export const ALL_FIELDS: number = FIELDS.reduce((set, { bit }) => set | bit, 0)
/** Fields that name an entity: name, tags and category. */
export const NAMING_FIELDS = 1 | 2 | 4

/** Fields searched for the `skills` of a query: tags, capability words and summary. */
export const SKILL_FIELDS = 2 | 8 | 16

/** Occurrences at which a word reaches half of its maximum impact (k1 of BM25). */
const HALF_SATURATION = 1.2

/** Largest impact; with five field bits it fills the sixteen bits of a posting's payload. */
export const IMPACT_MAX = 2047

/**
 * Effect of the length (b of BM25). 0: none. 1: in a value of twice the length, words count half. Above 0.5, a word of a short
 * summary would outweigh the category.
 */
const LENGTH_EFFECT = 0.5

/** Number that stands for one occurrence, so that fractions are integers. */
const OCCURRENCE_SCALE = 1024

/** Returns the weight of one occurrence in a value of `wordCount` words, at least 1. */
export const occurrenceWeight = (field: Weighting, wordCount: number): number => {
  const relativeLength = 1 - LENGTH_EFFECT + (LENGTH_EFFECT * wordCount) / field.typicalWords
  return Math.max(1, Math.round((OCCURRENCE_SCALE * field.weight) / relativeLength))
}

/** Returns the impact of a word, 1 to `IMPACT_MAX`. Impacts are integers, so that their sums are equal in any order. */
export const impactOf = (occurrences: number): number =>
  Math.max(1, Math.round((IMPACT_MAX * occurrences) / (HALF_SATURATION * OCCURRENCE_SCALE + occurrences)))
