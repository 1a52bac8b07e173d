/** Scores are integers, because sums of fractions depend on their order, and nodes with the same documents must agree (F1). */
import { IMPACT_MAX } from '../text/fields.ts'
import { RELEVANCE_MAX } from './relevance.ts'
import { STANDING_MAX } from './standing.ts'

export const WEIGHT_SCALE = 1024
/** Largest weight of a word. Even 2^32 documents need no more. */
export const WEIGHT_MAX = 32_767

/** The text is the document's id or FQAN. Above every document that is found by words. */
export const EXACT_SCORE: number = 2 ** 40

/** Suspects lose more than any score, so they have the negative scores and stand behind all others (F1e). */
export const SUSPECT_LOSS: number = 2 * EXACT_SCORE

/** Returns the score that decides the place of a document. */
export const placed = (score: number, isSuspect: boolean): number => (isSuspect ? score - SUSPECT_LOSS : score)

/** Bonus per word if the name equals the whole text: a quarter of the maximum of a word. */
export const SAME_NAME_IMPACT: number = IMPACT_MAX >> 2

/**
 * Returns the weight of a word that `count` of `total` documents contain, 1 to `WEIGHT_MAX`: the inverse document frequency of
 * BM25, plus one under the logarithm, which keeps it positive. Inactive documents count too, so that heartbeats change no weight.
 */
export const wordWeight = (count: number, total: number): number =>
  Math.max(1, Math.min(WEIGHT_MAX, Math.round(WEIGHT_SCALE * Math.log1p((total - count + 0.5) / (count + 0.5)))))

/** Converts a score to the range 0 to 1. */
export const shownScore = (score: number): number =>
  Math.min(1, (score < 0 ? score + SUSPECT_LOSS : score) / (RELEVANCE_MAX * STANDING_MAX))

const DAY_MS = 86_400_000

/** Returns 1 for the latest activity of all documents, 1/2 for one a day earlier, 1/3 for two days. */
export const freshness = (lastActiveMs: number, newestMs: number): number => DAY_MS / (DAY_MS + newestMs - lastActiveMs)
