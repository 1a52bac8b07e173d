/**
 * How tools count for their entity. A long list has some tool for most queries, so its words count less, and its nearest tool must be
 * nearer.
 */
import { EQUAL } from '../meaning/word-vectors.ts'
import { IMPACT_MAX, impactOf, type Weighting } from '../text/fields.ts'

export const TOOL_NAME: Weighting = { weight: 2, typicalWords: 3 }
/** Also the title. */
export const TOOL_TAGS: Weighting = { weight: 2, typicalWords: 6 }
/** Description and examples. */
export const TOOL_TEXT: Weighting = { weight: 1, typicalWords: 20 }
/** Impact that a word in the name of an entity has for each of its tools: a little more than in a description. */
export const SERVICE_NAME_IMPACT: number = Math.round(0.6 * IMPACT_MAX)

const TYPICAL_TOOLS = 5
/** Losses for each factor of e in the number of tools. The best of many random scores grows about so. */
const WORDS_LOSS = 0.05
const SIMILARITY_LOSS = 0.01 * EQUAL

/** Returns the impact of a word in a whole list, which counts like one long field. */
export const listImpactOf = (occurrences: number, tools: number): number =>
  impactOf((2 * occurrences) / (1 + tools / TYPICAL_TOOLS))

/** Returns the score of a list from the sum of all its words, and that of its best tool. A task may need one tool or several. */
export const listWords = (whole: number, best: number, tools: number): number =>
  Math.ceil(listImpact(whole, best, tools))

/** The same without rounding, for a single word. */
export const listImpact = (whole: number, best: number, tools: number): number =>
  (whole + best) / 2 / (1 + WORDS_LOSS * Math.log(tools))

export const listSimilarity = (nearest: number, tools: number): number =>
  Math.round(nearest - SIMILARITY_LOSS * Math.log(tools))

/** The lesser score counts half, because summary and tools often have the same words. */
export const wordsWithTools = (own: number, tools: number): number =>
  Math.max(own, tools) + Math.floor(Math.min(own, tools) / 2)
