/**
 * Keeps the best documents in a heap whose root is the worst of them, so that most others cost one comparison. The order is score,
 * then seniority or registration time, then id. It depends on the documents alone.
 */
import type { EntityId } from '@rollcall/protocol'
import { type Candidate, compareCandidates, isBelow, type NameDocument } from './candidate.ts'
import type { Front } from './front.ts'
import { idOrder } from './id-order.ts'
import { SUSPECT_LOSS } from './score.ts'

/** Position of a document in the results of a query. */
export interface Place {
  readonly score: number
  readonly second: number
  readonly id: EntityId
}

interface RankingInit {
  readonly capacity: number
  readonly after: Place | undefined
  readonly idOf: NameDocument
  /** Receives every document too. */
  readonly front: Front | undefined
}

export class Ranking {
  readonly #capacity: number
  readonly #idOf: NameDocument
  readonly #after: (Place & { readonly idOrder: number }) | undefined
  readonly #front: Front | undefined
  readonly #heap: Candidate[] = []
  /** Number of matches, counted by the caller, who need not offer all. */
  found = 0
  /** A document with a lesser score need not be offered. */
  floor = -SUSPECT_LOSS

  /** Keeps the first `capacity` documents behind `after`. */
  constructor({ capacity, after, idOf, front }: RankingInit) {
    this.#capacity = capacity
    this.#idOf = idOf
    this.#after = after && { ...after, idOrder: idOrder(after.id) }
    this.#front = front
  }

  /** The last hit of the previous page, behind which all others must be. */
  get after(): Place | undefined {
    return this.#after
  }

  /** The last of the kept documents, once no more fit; a worse one need not be offered. Undefined with a front. */
  get worst(): Candidate | undefined {
    return this.#front === undefined && this.#heap.length === this.#capacity ? this.#heap[0] : undefined
  }

  /** Takes no object, because most documents are rejected. */
  offer(score: number, second: number, order: number, document: number, provider: number): void {
    const worst = this.#heap.length === this.#capacity ? this.#heap[0] : undefined
    const isKept = worst === undefined || !isBelow(score, second, order, worst)
    const isFront = this.#front?.mayEnter(score, second, order, provider) === true
    if (!isKept && !isFront) return
    const candidate = { score, second, idOrder: order, document, provider }
    if (isFront) this.#front?.enter(candidate)
    if (isKept) this.#keep(candidate)
    const kept = this.#heap.length === this.#capacity ? (this.#heap[0]?.score ?? 0) : -SUSPECT_LOSS
    this.floor = this.#front === undefined ? kept : Math.min(kept, this.#front.floor)
  }

  #keep(candidate: Candidate): void {
    if (this.#after !== undefined && !this.#isBehind(this.#after, candidate)) return
    const worst = this.#heap[0]
    if (worst !== undefined && this.#heap.length === this.#capacity) {
      if (this.#compare(candidate, worst) < 0) this.#sink(candidate)
    } else if (this.#capacity > 0) {
      this.#heap.push(candidate)
      this.#rise(this.#heap.length - 1)
    }
  }

  /** The kept documents, best first. */
  best(): Candidate[] {
    return this.#heap.toSorted((a, b) => this.#compare(a, b))
  }

  #isBehind(after: Place & { idOrder: number }, { score, second, idOrder: order, document }: Candidate): boolean {
    if (score !== after.score) return score < after.score
    if (second !== after.second) return second < after.second
    if (order !== after.idOrder) return order > after.idOrder
    return this.#idOf(document) > after.id
  }

  #compare(a: Candidate, b: Candidate): number {
    return compareCandidates(a, b, this.#idOf)
  }

  #rise(from: number): void {
    const heap = this.#heap
    let at = from
    while (at > 0) {
      const parent = (at - 1) >>> 1
      const child = heap[at] as Candidate
      const above = heap[parent] as Candidate
      if (this.#compare(child, above) <= 0) return
      heap[at] = above
      heap[parent] = child
      at = parent
    }
  }

  /** Replaces the root by `candidate` and restores the heap. */
  #sink(candidate: Candidate): void {
    const heap = this.#heap
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break
      const right = heap[child + 1]
      if (right !== undefined && this.#compare(right, heap[child] as Candidate) > 0) child += 1
      const worst = heap[child] as Candidate
      if (this.#compare(worst, candidate) <= 0) break
      heap[at] = worst
      at = child
    }
    heap[at] = candidate
  }
}
