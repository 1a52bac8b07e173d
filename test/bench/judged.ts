/**
 * Judged queries: `records.jsonl` has agents, `queries-open.jsonl` has queries with a grade from 1 to 3 for each good answer. Read
 * from the folder in ROLLCALL_JUDGED, because the set is not part of this repository.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { JsonObject } from '@rollcall/protocol'

export interface JudgedAgent {
  readonly id: string
  readonly name: string
  readonly category: string
  readonly tags: readonly string[]
  readonly summary: string
  readonly capability_summary: JsonObject | null
  readonly status: 'active' | 'inactive'
}

export interface JudgedQuery {
  readonly text: string
  /** By id of the agent. Agents without a grade are useless answers. */
  readonly grades: Readonly<Record<string, number>>
}

export interface Judged {
  /** Only active agents, because only they are judged. */
  readonly agents: readonly JudgedAgent[]
  readonly queries: readonly JudgedQuery[]
}

export const readJudged = (folder: string | undefined): Judged => {
  if (folder === undefined) return { agents: [], queries: [] }
  const agents = linesOf<JudgedAgent>(join(folder, 'records.jsonl')).filter(({ status }) => status === 'active')
  return { agents, queries: linesOf<JudgedQuery>(join(folder, 'queries-open.jsonl')) }
}

export const linesOf = <T>(path: string): T[] =>
  readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as T)

const HITS = 10

/** Returns the normalized discounted cumulative gain of the first ten hits (nDCG@10). */
export const gainOf = ({ grades }: JudgedQuery, found: readonly string[]): number =>
  discounted(found.map((id) => grades[id] ?? 0)) / discounted(Object.values(grades).sort((a, b) => b - a))

const discounted = (grades: readonly number[]): number =>
  grades.slice(0, HITS).reduce((sum, grade, place) => sum + (2 ** grade - 1) / Math.log2(place + 2), 0)

/** Returns true if one of the first ten hits does what was looked for, at least in part. */
export const hasGoodHit = ({ grades }: JudgedQuery, found: readonly string[]): boolean =>
  found.slice(0, HITS).some((id) => (grades[id] ?? 0) >= 2)
