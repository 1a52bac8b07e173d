/** Scores the hits of several registries as one index of all their entities would (X5). */
import type { SearchEvidence, SearchRequest, SearchStatistics } from '@rollcall/protocol'
import { QUERY_WORDS_MAX } from '../limits.ts'
import { EQUAL } from '../meaning/word-vectors.ts'
import { wordsOf } from '../query/query-terms.ts'
import { readQueryText, readSkills } from '../query/query-text.ts'
import { fitsWell } from '../ranking/fit.ts'
import { ALIKE_MIN, relevance, SIMILAR, type Yardstick } from '../ranking/relevance.ts'
import { wordWeight } from '../ranking/score.ts'
import { IMPACT_MAX } from '../text/fields.ts'
import { SKILL_PREFIX } from './comparison.ts'

/** Hits of each registry among which the best sum of words is searched. A fixed number gives all pages the same scale. */
export const SCALE_HITS = 10

/** A word has full impact in an entity's own texts and in its tools, and is its whole name. */
const SUM_MAX = 2 * IMPACT_MAX

/** Similarity that counts nothing: about that of unrelated texts. */
const UNLIKE = SIMILAR / 2

export interface Sample {
  readonly statistics: SearchStatistics | undefined
  readonly hits: readonly { readonly evidence: SearchEvidence | undefined }[]
}

export class SharedScale {
  readonly hasWords: boolean
  readonly #texts: number
  /** Words of the text. */
  readonly #words: readonly string[]
  readonly #weights: ReadonlyMap<string, number>
  /** For each registry, by position in its statistics. */
  readonly #applied: readonly (readonly number[])[]
  readonly #nearest: number | undefined
  readonly #yardstick: Yardstick
  readonly #samples: readonly Sample[]

  constructor(request: Pick<SearchRequest, 'text' | 'skills'>, samples: readonly Sample[]) {
    const text = readQueryText(request.text)
    const all = samples.flatMap(({ statistics }) => statistics ?? [])
    this.#samples = samples
    this.hasWords = text.kind === 'words'
    this.#words = text.kind === 'words' ? text.words : []
    this.#texts = all.reduce((sum, { texts }) => sum + texts, 0)

    // A small registry corrects words that it merely lacks. That counts only if no registry has the word.
    const found = all.flatMap(({ words }) => words)
    const exact = new Set(found.filter(({ isExact }) => isExact).map(({ word }) => word))
    const counts = new Map<string, number>()
    for (const { word, count, isExact } of found)
      if (isExact || !exact.has(word)) counts.set(word, (counts.get(word) ?? 0) + count)
    const weighed = (words: readonly string[]): (readonly [string, number])[] =>
      words.flatMap((word) => {
        const count = Math.min(counts.get(word) ?? 0, this.#texts)
        return count === 0 ? [] : [[word, wordWeight(count, this.#texts)] as const]
      })
    this.#weights = new Map([
      ...weighed(wordsOf({}, text))
        .sort((a, b) => b[1] - a[1])
        .slice(0, QUERY_WORDS_MAX),
      ...weighed(readSkills(request.skills ?? []).map((skill) => SKILL_PREFIX + skill)),
    ])
    this.#applied = samples.map(({ statistics }) =>
      (statistics?.words ?? []).map(({ word, isExact }) =>
        isExact || !exact.has(word) ? (this.#weights.get(word) ?? 0) : 0,
      ),
    )

    const nearest = all.flatMap((statistics) => statistics.nearest ?? [])
    this.#nearest = nearest.length === 0 ? undefined : Math.min(EQUAL, Math.max(...nearest))
    const sums = samples.flatMap(({ hits }, at) => hits.slice(0, SCALE_HITS).map((hit) => this.sum(at, hit.evidence)))
    const alike = Math.max(ALIKE_MIN, this.#nearest ?? 0)
    this.#yardstick = { words: Math.max(0, ...sums), distance: 0, unlike: UNLIKE, alike }
  }

  /** Returns the score of the words of a hit of the registry at this position. */
  sum(registry: number, evidence: SearchEvidence | undefined): number {
    const weights = this.#applied[registry] ?? []
    return (evidence?.impacts ?? []).reduce((sum, impact, i) => sum + Math.min(impact, SUM_MAX) * (weights[i] ?? 0), 0)
  }

  relevance(registry: number, evidence: SearchEvidence | undefined): number {
    return relevance(this.sum(registry, evidence), evidence?.similarity ?? 0, this.#yardstick)
  }

  /** Returns true if anything fits the text, given the best hit of all (F1h). */
  fits(registry: number, best: SearchEvidence | undefined): boolean {
    const weights = this.#words.map((word) => this.#weights.get(word) ?? 0)
    if (fitsWell({ words: this.#yardstick.words, similarity: this.#nearest }, weights, this.#texts)) return true
    const held = (this.#samples[registry]?.statistics?.words ?? []).filter(
      (_, i) => (best?.impacts[i] ?? 0) * (this.#applied[registry]?.[i] ?? 0) > 0,
    )
    return this.#words.every((word) => held.some((one) => one.word === word))
  }
}
