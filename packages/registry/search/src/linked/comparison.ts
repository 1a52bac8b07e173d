/**
 * Takes the score of a search apart into what depends on the registry (the rarity of each word) and what depends on one entity
 * (the impact of each word), so that another node can put them together with the rarities of several registries (X5).
 */
import type { SearchStatistics } from '@rollcall/protocol'
import type { QueryTerms } from '../query/query-terms.ts'
import { SAME_NAME_IMPACT } from '../ranking/score.ts'
import type { Collection } from '../storage/collection.ts'
import type { Plan } from '../storage/plan.ts'
import { ALL_FIELDS, SKILL_FIELDS } from '../text/fields.ts'
import { stem } from '../text/stem.ts'
import { impactOfPayload } from '../text/terms.ts'
import type { Variant } from '../text/variants.ts'

/** No word contains a colon. */
export const SKILL_PREFIX = 'skill:'

interface Word {
  readonly word: string
  readonly variants: readonly Variant[]
  readonly weight: number
  readonly isSkill: boolean
}

export class Comparison {
  readonly #collection: Collection
  readonly #plan: Plan
  /** Words that were looked up. */
  readonly #used: readonly Word[]
  /** Words that were too common for that. */
  readonly #others: readonly Word[]

  constructor(
    collection: Collection,
    { plan, terms, weights }: { readonly plan: Plan; readonly terms: QueryTerms; readonly weights: readonly number[] },
  ) {
    this.#collection = collection
    this.#plan = plan
    const found = terms.words.flatMap((word, i) => {
      const variants = terms.variants[i] ?? []
      const isSkill = i >= terms.words.length - terms.skills
      return variants.length === 0 ? [] : { word, variants, weight: weights[i] ?? 0, isSkill }
    })
    this.#used = found.filter(({ weight }) => weight > 0)
    this.#others = found.filter(({ weight }) => weight === 0)
  }

  statistics(nearest: number | undefined): SearchStatistics {
    const { textCount: texts, vocabulary } = this.#collection
    const words = [...this.#used, ...this.#others].map(({ word, variants, isSkill }) => {
      const count = variants.reduce((sum, { term }) => sum + vocabulary.count(term), 0)
      return {
        word: isSkill ? SKILL_PREFIX + word : word,
        count: Math.min(count, texts),
        isExact: variants[0]?.term === stem(word),
      }
    })
    return { texts, words, nearest }
  }

  /** Returns the impacts whose weighted sum is the score of the document's words. Valid until the next search. */
  impactsOf(document: number): number[] {
    if (this.#used.length === 0) return []
    const { shard, slot } = this.#collection.location(document)
    const { fields, name } = this.#plan
    const list = shard.lists.get(slot)
    const inTools = list && this.#collection.tools.impactsIn(list)
    const ownBonus = shard.terms.has(name.term, slot) ? SAME_NAME_IMPACT : 0
    const toolBonus = (inTools?.(name.term) ?? 0) * SAME_NAME_IMPACT
    const parts = this.#used.map(({ variants, weight, isSkill }) => {
      const part = { own: 0, tools: 0, weight, isSkill }
      for (const { term, share } of variants) {
        const payload = shard.terms.payload(term, slot)
        if ((payload & (isSkill ? SKILL_FIELDS : fields)) !== 0) part.own += share * impactOfPayload(payload)
        if (isSkill || fields === ALL_FIELDS) part.tools += share * (inTools?.(term) ?? 0)
        if (isSkill) continue
        part.own += share * ownBonus
        part.tools += share * toolBonus
      }
      return part
    })
    // The lesser side counts half, as in `wordsWithTools`.
    const lead = parts.reduce((sum, part) => sum + (part.isSkill ? 0 : part.weight * (part.own - part.tools)), 0)
    return parts.map(({ own, tools, isSkill }) => {
      if (isSkill) return Math.round(own + tools)
      return Math.round(lead >= 0 ? own + tools / 2 : tools + own / 2)
    })
  }
}
