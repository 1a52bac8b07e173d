/**
 * Runs a plan over one shard in two passes. The first sums the weights of the matched words for each document and compares the
 * signs of the vectors. The second compares the nearest vectors and ranks. Between them, the best documents of all shards become
 * the yardstick.
 *
 * The loops over all documents are compiled (`kernel/`).
 *
 * Rejected: skipping postings by score bounds (MaxScore, WAND; Turtle, Flood 1995, Broder et al. 2003). `totalFound` is exact,
 * so every posting must be read anyway.
 */
import type { ServiceId } from '@rollcall/protocol'
import type { Place, Ranking } from '../ranking/ranking.ts'
import { leastWords, relevance, type Yardstick } from '../ranking/relevance.ts'
import { placed } from '../ranking/score.ts'
import type { ServiceGroups } from '../ranking/services.ts'
import { STANDING_MAX, seniority } from '../ranking/standing.ts'
import { wordsWithTools } from '../ranking/tools.ts'
import { INSTANCE, SUSPECT } from '../storage/flags.ts'
import type { Filter, Plan, WeightedTerm } from '../storage/plan.ts'
import { payloadOf, slotOf } from '../storage/posting-lists.ts'
import type { Shard } from '../storage/shard.ts'
import { SKILL_FIELDS } from '../text/fields.ts'
import { impactOfPayload } from '../text/terms.ts'

/** Slots after which the ranking's floor is read again. It spares most later matches the ranking. */
const BLOCK_SLOTS = 4096
/** A search without words starts with this many slots, all of whose matches are offered. */
const FIRST_BLOCK_SLOTS = 256
const U32_MAX = 2 ** 32 - 1
/** Part by which the kernel's numbers of 32 bits may be too small. */
const ROUNDING = 1e-6

/** A place in the order of the kernel: a sum and a time of registration. */
type Bound = readonly [sum: number, timeMs: number]

const BEFORE_ALL: Bound = [U32_MAX, Number.POSITIVE_INFINITY]
const BEHIND_ALL: Bound = [0, -1]

/** Returns the bound at a place, for documents whose score is `base` plus their sum. Cursors can be forged, so any score may occur. */
const boundAt = (place: Pick<Place, 'score' | 'second'> | undefined, base: number, without: Bound): Bound => {
  if (place === undefined) return without
  const sum = place.score - base
  if (sum < 0) return BEHIND_ALL
  return sum > U32_MAX ? BEFORE_ALL : [sum, place.second]
}

export class Evaluator {
  readonly #shard: Shard
  /** Number of documents that were compared by meaning. */
  #near = 0
  /** Greatest similarity of these. A nearer tool counts half, because one of many tools is often near by chance. */
  nearest = 0

  constructor(shard: Shard) {
    this.#shard = shard
  }

  /** First pass. Returns the greatest sum. */
  gather({ filter, meaning, words, fields, name, skills }: Plan): number {
    const { kernel, vectors, terms, slotsEnd } = this.#shard
    kernel.run.filter(slotsEnd, filter.flags.mask, filter.flags.wanted)
    this.#excludeOutside(filter)
    if (filter.tool !== undefined) this.#excludeWithoutTool(filter.tool)
    // Before the words, so that their sums are still in the cache of the processor when the greatest is searched.
    if (meaning !== undefined) vectors.measure(meaning, slotsEnd)
    for (const { term, weight } of words ?? []) this.#addWord(terms.postings(term), weight, fields)
    if (words !== undefined) this.#raiseSameName(name)
    if (words === undefined && skills.length === 0) return 0
    this.#addTools(words !== undefined)
    for (const skill of skills) this.#raiseSkill(skill, words !== undefined)
    return kernel.run.greatestSum(slotsEnd)
  }

  /** Between the passes: returns the number of documents within the distance. */
  countWithin(distance: number): number {
    return this.#shard.kernel.run.countWithin(this.#shard.slotsEnd, distance)
  }

  /** Between the passes: calls `take` with the distance of each instance that passes the filter. */
  eachInstance(take: (service: ServiceId, distance: number) => void): void {
    const { passes, distances } = this.#shard.kernel
    for (const [service, slots] of this.#shard.services)
      for (const slot of slots) if (passes[slot] !== 0) take(service, distances[slot] as number)
  }

  /**
   * Between the passes: compares the documents within the distance, and those with a similar tool. Returns their similarities, valid
   * until the next search.
   */
  compareWithin(distance: number, { similarEnough }: Plan): Int32Array {
    const { kernel, slotsEnd, lists } = this.#shard
    const { passes, distances, found, similarities } = kernel
    lists.forEach(({ similarity }, slot) => {
      if (similarity >= similarEnough && passes[slot] !== 0) distances[slot] = 0
    })
    this.#near = kernel.run.compareWithin(slotsEnd, distance)
    this.nearest = 0
    for (let i = 0; i < this.#near; i += 1) {
      const own = similarities[i] as number
      const withTools = Math.max(own, lists.get(found[i] as number)?.similarity ?? own)
      similarities[i] = withTools
      this.nearest = Math.max(this.nearest, (own + withTools) / 2)
    }
    return similarities.subarray(0, this.#near)
  }

  /** Second pass: offers each match to `to`; its number is `first` plus its slot. Instances go to `groups`, if given. */
  rank(first: number, plan: Plan, by: Yardstick, to: Ranking, groups: ServiceGroups | undefined): void {
    const { kernel, slotsEnd } = this.#shard
    if (groups !== undefined) this.#group(first, plan, by, groups)
    if (plan.words !== undefined) this.#match(first, plan, by, to)
    else for (const isSuspect of [false, true]) this.#browse(first, to, isSuspect)
    if (plan.words !== undefined || plan.skills.length > 0) kernel.run.clearSums(slotsEnd)
    this.#near = 0
  }

  /** Adds the matching instances to their groups, and excludes them from the rest of the search. */
  #group(first: number, { words, similarEnough }: Plan, by: Yardstick, groups: ServiceGroups): void {
    const shard = this.#shard
    const { passes, sums, flags, found, similarities, registeredAtMs } = shard.kernel
    const near = new Map<number, number>()
    for (let i = 0; i < this.#near; i += 1) {
      const slot = found[i] as number
      if (((flags[slot] as number) & INSTANCE) !== 0) near.set(slot, similarities[i] as number)
    }
    for (const [service, slots] of shard.services) {
      for (const slot of slots) {
        if (passes[slot] === 0) continue
        passes[slot] = 0
        const sum = sums[slot] as number
        const similarity = near.get(slot) ?? 0
        if (words !== undefined && sum === 0 && similarity < similarEnough) continue
        groups.add(service, {
          document: first + slot,
          relevance: words === undefined ? sum : relevance(sum, similarity, by),
          isActive: shard.isActive(slot),
          isSuspect: shard.isSuspect(slot),
          registeredAtMs: registeredAtMs[slot] as number,
          provider: shard.providers[slot] as number,
        })
      }
    }
  }

  #match(first: number, { similarEnough, day, meaning }: Plan, by: Yardstick, to: Ranking): void {
    const { kernel, slotsEnd, idOrder, providers } = this.#shard
    const { run, passes, sums, found, similarities, registeredAtMs } = kernel
    const standings = this.#shard.standings(day)
    const offer = (slot: number, similarity: number): void => {
      const score = relevance(sums[slot] as number, similarity, by) * (standings[slot] as number)
      const ranked = placed(score, this.#shard.isSuspect(slot))
      if (ranked < to.floor) return
      const second = seniority(registeredAtMs[slot] as number)
      to.offer(ranked, second, idOrder[slot] as number, first + slot, providers[slot] as number)
    }
    // The near ones first: they are the best as a rule, and raise the floor for the others.
    for (let i = 0; i < this.#near; i += 1) {
      const [slot, similarity] = [found[i] as number, similarities[i] as number]
      if (passes[slot] === 0 || (sums[slot] === 0 && similarity < similarEnough)) continue
      to.found += 1
      offer(slot, similarity)
    }
    const distance = meaning === undefined ? -1 : by.distance
    for (let start = 0; start < slotsEnd; start += BLOCK_SLOTS) {
      const end = Math.min(start + BLOCK_SLOTS, slotsEnd)
      const least = Math.max(0, leastWords(to.floor, by) * (1 - ROUNDING))
      const count = run.findMatches(start, end, distance, least, least / STANDING_MAX)
      to.found += run.matched.value
      for (let i = 0; i < count; i += 1) offer(found[i] as number, 0)
    }
  }

  /** Offers the suspects, or all others. The kernel orders each of these groups by its sums. */
  #browse(first: number, to: Ranking, isSuspect: boolean): void {
    const { kernel, idOrder, slotsEnd } = this.#shard
    const { run, sums, found, registeredAtMs } = kernel
    const base = placed(0, isSuspect)
    // Pages deep in the list would otherwise offer all earlier documents again.
    run.continueBehind(...boundAt(to.after, base, BEFORE_ALL))
    // Backwards: late slots hold new registrations as a rule, which raise the floor for the others.
    for (let start = slotsEnd, size = FIRST_BLOCK_SLOTS; start > 0; size = Math.min(2 * size, BLOCK_SLOTS)) {
      const end = start
      start = Math.floor((end - 1) / size) * size
      const [sum, timeMs] = boundAt(to.worst, base, BEHIND_ALL)
      const count = run.findNewest(start, end, SUSPECT, isSuspect ? SUSPECT : 0, sum, timeMs)
      to.found += run.matched.value
      for (let i = count - 1; i >= 0; i -= 1) {
        const slot = found[i] as number
        const score = base + (sums[slot] as number)
        to.offer(score, registeredAtMs[slot] as number, idOrder[slot] as number, first + slot, 0)
      }
    }
  }

  /** Excludes the documents that fail a clause of the filter. */
  #excludeOutside({ clauses }: Filter): void {
    const { kernel, slotsEnd, terms } = this.#shard
    for (const clause of clauses) {
      for (const term of clause) {
        const postings = terms.postings(term)
        if (postings === undefined) continue
        kernel.postings.set(postings)
        kernel.run.mark(postings.length)
      }
      kernel.run.keepMarked(slotsEnd)
    }
  }

  #excludeWithoutTool(terms: readonly string[]): void {
    const shard = this.#shard
    const { passes } = shard.kernel
    const kept = [...shard.lists.keys()].filter(
      (slot) => passes[slot] !== 0 && terms.some((term) => shard.toolsHold(slot, term)),
    )
    const values = kept.map((slot) => passes[slot] as number)
    passes.fill(0, 0, shard.slotsEnd)
    for (const [i, slot] of kept.entries()) passes[slot] = values[i] as number
  }

  #addWord(postings: Uint32Array | undefined, weight: number, fields: number): void {
    if (postings === undefined) return
    const { kernel } = this.#shard
    kernel.postings.set(postings)
    kernel.run.addWord(postings.length, weight, fields)
  }

  #addTools(onlyMatched: boolean): void {
    const { sums } = this.#shard.kernel
    this.#shard.lists.forEach(({ words, skills }, slot) => {
      const sum = wordsWithTools(sums[slot] as number, words)
      sums[slot] = onlyMatched && sum === 0 ? 0 : sum + skills
    })
  }

  #raiseSameName({ term, weight }: WeightedTerm): void {
    const { sums } = this.#shard.kernel
    for (const posting of this.#shard.terms.postings(term) ?? []) {
      sums[slotOf(posting)] = (sums[slotOf(posting)] as number) + weight
    }
  }

  /** Adds to the slots that hold the skill in one of `SKILL_FIELDS`. */
  #raiseSkill({ term, weight }: WeightedTerm, onlyMatched: boolean): void {
    const { sums } = this.#shard.kernel
    for (const posting of this.#shard.terms.postings(term) ?? []) {
      const sum = sums[slotOf(posting)] as number
      if ((onlyMatched && sum === 0) || (posting & SKILL_FIELDS) === 0) continue
      sums[slotOf(posting)] = sum + weight * impactOfPayload(payloadOf(posting))
    }
  }
}
