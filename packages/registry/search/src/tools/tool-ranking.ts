/** Ranks single tools by the scores in the columns. */
import { compareText, type EntityId } from '@rollcall/protocol'
import { EQUAL } from '../meaning/word-vectors.ts'
import type { Best } from '../ranking/fit.ts'
import { ALIKE_MIN, SIMILAR, SIMILAR_BY_PARTS, WORDS_SCORE } from '../ranking/relevance.ts'
import { WEIGHT_SCALE } from '../ranking/score.ts'
import { SERVICE_NAME_IMPACT } from '../ranking/tools.ts'
import type { Plan } from '../storage/plan.ts'
import type { ToolColumns } from '../storage/tool-columns.ts'
import type { MatchedTool } from '../storage/tool-reading.ts'
import { IMPACT_MAX } from '../text/fields.ts'
import { idsOf, type Offer } from './offers.ts'

export interface ToolMatch {
  readonly name: string
  /** Above 0, comparable within one query. */
  readonly score: number
  /** The documents that have the tool with this score, in no order. Tools of one list share the array. */
  readonly entityIds: readonly EntityId[]
}

/** Returns how near the tools of a list are to the query for a sentence encoder, up to 1 and in the order of `toolsByName`. */
export type EncodedSimilarities = (listHash: string) => ArrayLike<number> | undefined

interface RankedTool extends ToolMatch {
  readonly offer: Offer
  /** In the columns. */
  readonly number: number
}

/** Tools are sorted in bands of scores, because callers read few. Each band ends at this part of its best score. */
const BAND = 0.7
const I32_MAX = 2 ** 31 - 1

/**
 * The least sum of words that counts fully: about three rare words. A tool has few words, so one that it shares with a task by
 * chance would otherwise decide, as between "open the page" and "Close the page".
 */
const TELLING_WORDS = 8 * WEIGHT_SCALE * IMPACT_MAX
/** What meaning counts if words count 1. */
const MEANING_WEIGHT = { table: 0.8, encoder: 2 } as const
/** The encoder's share of a similarity, beside the table's. The table has also read the arguments, and both together find more than the encoder alone. */
const ENCODER_SHARE = 0.7
/** The table finds all texts nearer than the mix does. Without this factor, a tool would gain from having no vector. */
const TABLE_ALONE = 0.85
/** Lowers the similarity that a tool without a shared word needs, because an encoder is seldom near by chance. */
const ENCODER_THRESHOLD = 0.3

export class ToolRanking {
  readonly best: Best
  /** Number of the tools for which an encoder had a vector. */
  readonly encodedCount: number = 0
  /** Number of the tools that were compared. */
  readonly size: number
  readonly #offers: readonly Offer[]
  /** In the order of the offers and their tools. 0: no match. */
  readonly #scores: Int32Array
  /** Where the scores of each offer end. */
  readonly #ends: number[] = []

  /** `columns`: scored with this plan. */
  constructor(offers: readonly Offer[], columns: ToolColumns, plan: Plan, encoded?: EncodedSimilarities) {
    const { sums } = columns
    const similarities = plan.meaning && columns.similarities
    this.#offers = offers
    this.size = offers.reduce((count, { list }) => count + list.numbers.length, 0)
    const weights = new Map(plan.words?.map(({ term, weight }) => [term, weight]))
    const words = new Int32Array(this.size)
    const meanings = new Int32Array(this.size)
    const isName = columns.count(plan.name.term) > 0
    const isEncoded = encoded !== undefined && offers.some(({ list }) => encoded(list.hash) !== undefined)
    const exact: number[] = []
    let start = 0
    for (const { list, named } of offers) {
      let ofName = 0
      for (const term of named) ofName += (weights.get(term) ?? 0) * SERVICE_NAME_IMPACT
      const { numbers } = list
      const ofEncoder = encoded?.(list.hash)
      gather(words, start, numbers, sums, ofName)
      if (similarities !== undefined) gather(meanings, start, numbers, similarities, 0)
      if (isEncoded) mix(meanings, start, numbers.length, ofEncoder, similarities === undefined ? 1 : ENCODER_SHARE)
      if (isName)
        for (const [i, number] of numbers.entries())
          if (sums[number] !== 0 && columns.has(plan.name.term, number)) exact.push(start + i)
      if (ofEncoder !== undefined) this.encodedCount += numbers.length
      start += numbers.length
      this.#ends.push(start)
    }
    this.best = { words: greatest(words), similarity: plan.meaning || isEncoded ? greatest(meanings) : undefined }
    // Whoever types the name of a tool wants that one, even if the description of another is nearer.
    for (const at of exact) meanings[at] = this.best.similarity ?? 0
    this.#scores = plan.words === undefined ? words.fill(1) : toScores(words, meanings, this.best, plan, isEncoded)
  }

  /** Yields the matches, best first. */
  *[Symbol.iterator](): Generator<RankedTool> {
    for (let most = greatest(this.#scores); most > 0;) {
      const least = Math.ceil(BAND * most)
      yield* this.#within(least, most).sort(compare)
      most = greatest(this.#scores, least - 1)
    }
  }

  /** Returns the first match, without sorting worse ones. */
  first(): RankedTool | undefined {
    const most = greatest(this.#scores)
    return most === 0 ? undefined : this.#within(most, most).sort(compare)[0]
  }

  #within(least: number, most: number): RankedTool[] {
    const found: RankedTool[] = []
    const [scores, ends] = [this.#scores, this.#ends]
    for (let at = 0, index = 0; at < scores.length; at += 1) {
      const score = scores[at] as number
      if (score < least || score > most) continue
      while ((ends[index] as number) <= at) index += 1
      const offer = this.#offers[index] as Offer
      const { numbers, shown } = offer.list
      const i = at - (ends[index] as number) + numbers.length
      const { name } = shown[i] as MatchedTool
      found.push({ name, score, entityIds: idsOf(offer), offer, number: numbers[i] as number })
    }
    return found
  }
}

/** Copies the values of some tools from a column. These loops are functions of their own, so that V8 compiles them early. */
const gather = (
  into: Int32Array,
  start: number,
  numbers: readonly number[],
  column: ArrayLike<number>,
  added: number,
): void => {
  for (let i = 0; i < numbers.length; i += 1)
    into[start + i] = Math.min(I32_MAX, (column[numbers[i] as number] as number) + added)
}

/** Mixes the encoder's similarities into those of the table. */
const mix = (
  meanings: Int32Array,
  start: number,
  count: number,
  ofEncoder: ArrayLike<number> | undefined,
  share: number,
): void => {
  for (let i = 0; i < count; i += 1) {
    const ofTable = meanings[start + i] as number
    meanings[start + i] =
      ofEncoder === undefined ? TABLE_ALONE * ofTable : share * EQUAL * (ofEncoder[i] as number) + (1 - share) * ofTable
  }
}

/** Overwrites `words`. */
const toScores = (words: Int32Array, meanings: Int32Array, best: Best, plan: Plan, isEncoded: boolean): Int32Array => {
  // A text without a known word is a name or has a typing mistake, and there words are the better guide. But if an
  // encoder finds a tool near, the text is in a language that only the encoder knows.
  const isPlain = plan.similarEnough === SIMILAR || (isEncoded && (best.similarity ?? 0) >= SIMILAR_BY_PARTS)
  const perWord = WORDS_SCORE / Math.max(isPlain ? TELLING_WORDS : 1, best.words)
  const weight = isEncoded && isPlain ? MEANING_WEIGHT.encoder : MEANING_WEIGHT.table
  const perSimilarity = (WORDS_SCORE * weight) / Math.max(ALIKE_MIN, best.similarity ?? 0)
  const similarEnough = plan.similarEnough * (isEncoded ? ENCODER_THRESHOLD : 1)
  for (let i = 0; i < words.length; i += 1) {
    const sum = words[i] as number
    const similarity = meanings[i] as number
    if (sum > 0 || similarity >= similarEnough)
      words[i] = Math.ceil(perWord * sum + perSimilarity * Math.max(0, similarity))
  }
  return words
}

const greatest = (values: Int32Array, most = I32_MAX): number => {
  let found = 0
  for (let i = 0; i < values.length; i += 1) {
    const value = values[i] as number
    if (value > found && value <= most) found = value
  }
  return found
}

/** Uses no number of a slot or column, because those differ between nodes. */
const compare = (a: RankedTool, b: RankedTool): number =>
  b.score - a.score ||
  compareText(a.name, b.name) ||
  compareText(a.offer.list.hash, b.offer.list.hash) ||
  compareText(a.offer.named.join(), b.offer.named.join())
