/**
 * Merges the results of several registries (X5). Each step takes the best of their next hits. The order within a registry therefore
 * stays, with its rules for variety and suspects, and the first hits do not depend on how many were requested.
 */
import {
  type EntityId,
  parseFqan,
  parseServiceId,
  type SearchEvidence,
  type SearchRequest,
  type SearchStatistics,
} from '@rollcall/protocol'
import { EXACT_SCORE, placed, shownScore } from '../ranking/score.ts'
import { dayOf, seniority, standingOf } from '../ranking/standing.ts'
import { SharedScale } from './shared-scale.ts'

export interface Ranked {
  readonly id: EntityId
  readonly evidence: SearchEvidence | undefined
  readonly registeredAtMs: number
  readonly hasDeveloper: boolean
  readonly isSuspect: boolean
}

/** The results of one registry, best first. */
interface Listed<Hit> {
  readonly statistics: SearchStatistics | undefined
  readonly hits: readonly Hit[]
}

export interface Merged<Hit> {
  /** Each id once. Scores are from 0 to 1. */
  readonly hits: readonly { readonly hit: Hit; readonly score: number }[]
  readonly isWeak: boolean
}

interface Head<Hit> {
  readonly hit: Hit
  readonly list: number
  readonly position: number
  readonly score: number
  readonly second: number
}

/** Returns the first `count` hits. Of equal ones, that of the earlier list comes first. */
export const mergeRankings = <Hit extends Ranked>(
  request: Pick<SearchRequest, 'text' | 'skills'>,
  lists: readonly Listed<Hit>[],
  { count, nowMs }: { readonly count: number; readonly nowMs: number },
): Merged<Hit> => {
  const scale = new SharedScale(request, lists)
  const mayBeName = parseFqan(request.text) !== undefined || parseServiceId(request.text) !== undefined
  const isNamed = (list: number): boolean => mayBeName && lists[list]?.statistics?.isNamed === true
  const headOf = (list: number, position: number): Head<Hit> | undefined => {
    const hit = lists[list]?.hits[position]
    if (hit === undefined) return undefined
    const { evidence, registeredAtMs, hasDeveloper, isSuspect } = hit
    const score = scale.hasWords
      ? scale.relevance(list, evidence) * standingOf(registeredAtMs, hasDeveloper, dayOf(nowMs))
      : scale.sum(list, evidence)
    const second = scale.hasWords ? seniority(registeredAtMs) : registeredAtMs
    return { hit, list, position, score: placed(isNamed(list) ? EXACT_SCORE : score, isSuspect), second }
  }
  const heads = lists.map((_, list) => headOf(list, 0))
  const taken = new Map<EntityId, Head<Hit>>()
  while (taken.size < count) {
    const best = heads.reduce(better, undefined)
    if (best === undefined) break
    if (!taken.has(best.hit.id)) taken.set(best.hit.id, best)
    heads[best.list] = headOf(best.list, best.position + 1)
  }
  const [first] = taken.values()
  return {
    hits: [...taken.values()].map(({ hit, score }) => ({ hit, score: shownScore(score) })),
    isWeak:
      scale.hasWords && (first === undefined || !(isNamed(first.list) || scale.fits(first.list, first.hit.evidence))),
  }
}

const better = <Hit>(a: Head<Hit> | undefined, b: Head<Hit> | undefined): Head<Hit> | undefined => {
  if (a === undefined || b === undefined) return a ?? b
  return (b.score - a.score || b.second - a.second) > 0 ? b : a
}
