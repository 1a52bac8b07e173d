/**
 * Collects the first hits of a search by words: the best hit of each provider, if it is nearly as good as the best of all.
 * Otherwise one provider with many entities could fill the first pages.
 */
import { type Candidate, compareCandidates, isBelow, type NameDocument } from './candidate.ts'

/** Maximum hits of the front. Cursors name each of them in 9 characters, because it may not appear again. */
export const FRONT_MAX = 32

/** Part of the best score that a hit needs to pass better ones. */
const SIMILAR_SCORE = 0.7

export class Front {
  readonly #idOf: NameDocument
  /** At most one candidate per provider, in no order. */
  readonly #best: Candidate[] = []
  /** The candidate that the next better one replaces; undefined while there is room. */
  #worst: Candidate | undefined
  /** Least score that is similar to the best so far. Suspects have less. */
  #similar = 0

  constructor(idOf: NameDocument) {
    this.#idOf = idOf
  }

  /** A candidate with a lesser score cannot enter. */
  get floor(): number {
    return Math.max(this.#similar, this.#worst?.score ?? 0)
  }

  /** Returns true if `enter` may change anything. */
  mayEnter(score: number, second: number, idOrder: number, provider: number): boolean {
    if (score < this.#similar) return false
    if (this.#worst !== undefined && isBelow(score, second, idOrder, this.#worst)) return false
    for (const known of this.#best) if (known.provider === provider) return !isBelow(score, second, idOrder, known)
    return true
  }

  enter(candidate: Candidate): void {
    this.#similar = Math.max(this.#similar, candidate.score * SIMILAR_SCORE)
    const worst = this.#worst
    if (worst !== undefined && compareCandidates(candidate, worst, this.#idOf) >= 0) return
    const known = this.#best.findIndex(({ provider }) => provider === candidate.provider)
    const at = known === -1 && worst !== undefined ? this.#best.indexOf(worst) : known
    const replaced = this.#best[at]
    if (replaced === undefined) this.#best.push(candidate)
    else if (known === -1 || compareCandidates(candidate, replaced, this.#idOf) < 0) this.#best[at] = candidate
    else return
    if (this.#best.length === FRONT_MAX) {
      this.#worst = this.#best.reduce((worst, one) => (compareCandidates(one, worst, this.#idOf) > 0 ? one : worst))
    }
  }

  /** Best first. */
  sorted(): Candidate[] {
    return this.#best.filter(({ score }) => score >= this.#similar).sort((a, b) => compareCandidates(a, b, this.#idOf))
  }
}
