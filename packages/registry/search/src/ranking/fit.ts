/** Decides whether anything fits a query. Scores cannot, because they are relative to the best document, however bad it is. */
import { EQUAL } from '../meaning/word-vectors.ts'
import { IMPACT_MAX } from '../text/fields.ts'
import { wordWeight } from './score.ts'

/** The greatest values of any document that passes the filters. */
export interface Best {
  readonly words: number
  /** Undefined if nothing was compared by meaning. */
  readonly similarity: number | undefined
}

/**
 * Fitted on half of the public queries (docs/evidence.md). A single tool has fewer words than an entity with all its tools, and
 * beside an encoder the words tell little more. The nearest of more documents is nearer by chance, so the minimum rises by `chance`
 * for each factor of e, within the fitted sizes.
 */
const RULES = {
  entities: { fitMin: 0.33, wordsWeight: 1, chance: 0.07, documentsMin: 12 },
  tools: { fitMin: 0.27, wordsWeight: 1, chance: 0.07, documentsMin: 44 },
  encodedTools: { fitMin: 0.15, wordsWeight: 0.3, chance: 0.04, documentsMin: 44 },
} as const
const DOCUMENTS_MAX = 10_000

/** `weights`: of the words of the text. Those that no document has are 0, and count as the rarest. */
export const fitsWell = (
  { words, similarity }: Best,
  weights: readonly number[],
  documents: number,
  of: keyof typeof RULES = 'entities',
): boolean => {
  if (weights.length === 0 || documents === 0) return false
  const { fitMin, wordsWeight, chance, documentsMin } = RULES[of]
  const rarest = wordWeight(1, documents)
  // Less than the sum, because no document has all words of a long text.
  const asked = Math.sqrt(weights.reduce((sum, weight) => sum + (weight || rarest) ** 2, 0))
  const covered = words / IMPACT_MAX / asked
  const fit = (similarity === undefined ? covered : similarity / EQUAL) + wordsWeight * covered
  return fit >= fitMin + chance * Math.log(Math.min(Math.max(documents, documentsMin), DOCUMENTS_MAX))
}
