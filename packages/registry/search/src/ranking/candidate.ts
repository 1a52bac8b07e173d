import type { EntityId } from '@rollcall/protocol'

/** Matching document with the values that decide its place. */
export interface Candidate {
  readonly score: number
  /** Order of equal scores, greatest first: seniority, or the registration time if the query has no words. */
  readonly second: number
  readonly idOrder: number
  readonly document: number
  readonly provider: number
}

/** Returns the id of a document. Needed only if two ids have the same `idOrder`. */
export type NameDocument = (document: number) => EntityId

/** Returns true if the numbers alone rank a document behind `other`. Takes no object, because most documents are rejected. */
export const isBelow = (score: number, second: number, idOrder: number, other: Candidate): boolean => {
  if (score !== other.score) return score < other.score
  return second === other.second ? idOrder > other.idOrder : second < other.second
}

/** Negative if `a` stands before `b`. */
export const compareCandidates = (a: Candidate, b: Candidate, idOf: NameDocument): number => {
  if (a.score !== b.score) return b.score - a.score
  if (a.second !== b.second) return b.second - a.second
  if (a.idOrder !== b.idOrder) return a.idOrder - b.idOrder
  if (a.document === b.document) return 0
  return idOf(a.document) < idOf(b.document) ? -1 : 1
}
