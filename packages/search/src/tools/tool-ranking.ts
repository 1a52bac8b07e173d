/** Ranks single tools by the scores in the columns. */
import { compareText, type EntityId } from '@rollcall/protocol'
import type { Plan } from '../query/plan.ts'
import type { Best } from '../ranking/fit.ts'
import { ALIKE_MIN, relevance } from '../ranking/relevance.ts'
import { SERVICE_NAME_IMPACT } from '../ranking/tools.ts'
import { idsOf, type Offer } from './offers.ts'
import type { MatchedTool } from './reading.ts'
import type { ToolColumns } from './tool-columns.ts'

export interface ToolMatch {
  readonly name: string
  /** Above 0, comparable within one query. */
  readonly score: number
  /** The documents that have the tool with this score, in no order. Tools of one list share the array. */
  readonly entityIds: readonly EntityId[]
}

interface RankedTool extends ToolMatch {
  readonly offer: Offer
  /** In the columns. */
  readonly number: number
}

/** Tools are sorted in bands of scores, because callers read few. Each band ends at this part of its best score. */
const BAND = 0.7
const I32_MAX = 2 ** 31 - 1

export class ToolRanking {
  readonly best: Best
  /** Number of the tools that were compared. */
  readonly size: number
  readonly #offers: readonly Offer[]
  /** In the order of the offers and their tools. 0: no match. */
  readonly #scores: Int32Array

  /** `columns`: scored with this plan. */
  constructor(offers: readonly Offer[], { sums, similarities }: ToolColumns, plan: Plan) {
    this.#offers = offers
    this.size = offers.reduce((count, { list }) => count + list.numbers.length, 0)
    const weights = new Map(plan.words?.map(({ term, weight }) => [term, weight]))
    const words = new Int32Array(this.size)
    const meanings = new Int32Array(this.size)
    let start = 0
    for (const { list, named } of offers) {
      let ofName = 0
      for (const term of named) ofName += (weights.get(term) ?? 0) * SERVICE_NAME_IMPACT
      const { numbers } = list
      for (let i = 0; i < numbers.length; i += 1) {
        const number = numbers[i] as number
        words[start + i] = Math.min(I32_MAX, (sums[number] as number) + ofName)
        meanings[start + i] = similarities[number] as number
      }
      start += numbers.length
    }
    if (plan.meaning === undefined) meanings.fill(0)
    this.best = { words: greatest(words), similarity: plan.meaning && greatest(meanings) }
    this.#scores = plan.words === undefined ? words.fill(1) : toScores(words, meanings, this.best, plan.similarEnough)
  }

  /** Yields the matches, best first. */
  *[Symbol.iterator](): Generator<RankedTool> {
    for (let most = greatest(this.#scores); most > 0; ) {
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
    let at = 0
    for (const offer of this.#offers) {
      const { numbers, shown } = offer.list
      for (let i = 0; i < numbers.length; i += 1) {
        const score = this.#scores[at++] as number
        if (score < least || score > most) continue
        const { name } = shown[i] as MatchedTool
        found.push({ name, score, entityIds: idsOf(offer), offer, number: numbers[i] as number })
      }
    }
    return found
  }
}

/** Overwrites `words`. */
const toScores = (words: Int32Array, meanings: Int32Array, best: Best, similarEnough: number): Int32Array => {
  const by = { words: best.words, distance: 0, unlike: 0, alike: Math.max(ALIKE_MIN, best.similarity ?? 0) }
  for (let i = 0; i < words.length; i += 1) {
    const sum = words[i] as number
    const similarity = meanings[i] as number
    if (sum > 0 || similarity >= similarEnough) words[i] = relevance(sum, similarity, by)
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
