/** Ranks single tools by the scores in the columns. */
import { compareText, type EntityId } from '@rollcall/protocol'
import type { Plan } from '../query/plan.ts'
import type { Best } from '../ranking/fit.ts'
import { ALIKE_MIN, relevance } from '../ranking/relevance.ts'
import { SERVICE_NAME_IMPACT } from '../ranking/tools.ts'
import type { Offer } from './offers.ts'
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
const BAND = 0.75

export class ToolRanking {
  readonly best: Best
  /** Number of the tools that were compared. */
  readonly size: number
  readonly #offers: readonly Offer[]
  /** In the order of the offers and their tools. 0: no match. */
  readonly #scores: Uint32Array

  /** `columns`: scored with this plan. */
  constructor(offers: readonly Offer[], { sums, similarities }: ToolColumns, plan: Plan) {
    this.#offers = offers
    this.size = offers.reduce((count, { list }) => count + list.numbers.length, 0)
    const weights = new Map(plan.words?.map(({ term, weight }) => [term, weight]))
    const words = new Uint32Array(this.size)
    const meanings = new Int32Array(this.size)
    let at = 0
    for (const { list, named } of offers) {
      const ofName = named.reduce((sum, term) => sum + (weights.get(term) ?? 0) * SERVICE_NAME_IMPACT, 0)
      for (const number of list.numbers) {
        words[at] = (sums[number] as number) + ofName
        meanings[at++] = plan.meaning === undefined ? 0 : (similarities[number] as number)
      }
    }
    const nearest = greatest(meanings)
    this.best = { words: greatest(words), similarity: plan.meaning && nearest }
    const by = { words: this.best.words, distance: 0, unlike: 0, alike: Math.max(ALIKE_MIN, nearest) }
    this.#scores = words.map((sum, i) => {
      const similarity = meanings[i] as number
      const isMatch = plan.words === undefined || sum > 0 || similarity >= plan.similarEnough
      return isMatch ? relevance(sum, similarity, by) : 0
    })
  }

  /** Yields the matches, best first. */
  *[Symbol.iterator](): Generator<RankedTool> {
    for (let most = greatest(this.#scores); most > 0; ) {
      const least = Math.ceil(BAND * most)
      yield* this.#within(least, most).sort(compare)
      most = greatest(this.#scores, least)
    }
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
        found.push({ name, score, entityIds: offer.ids, offer, number: numbers[i] as number })
      }
    }
    return found
  }
}

const greatest = (values: Uint32Array | Int32Array, below = Number.POSITIVE_INFINITY): number => {
  let found = 0
  for (let i = 0; i < values.length; i += 1) {
    const value = values[i] as number
    if (value > found && value < below) found = value
  }
  return found
}

/** Uses no number of a slot or column, because those differ between nodes. */
const compare = (a: RankedTool, b: RankedTool): number =>
  b.score - a.score ||
  compareText(a.name, b.name) ||
  compareText(a.offer.list.hash, b.offer.list.hash) ||
  compareText(a.offer.named.join(), b.offer.named.join())
