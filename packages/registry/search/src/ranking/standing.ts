/**
 * Ranks records by more than their text: by age, and by the proof of a developer. Copies can repeat a text, but they are always
 * younger than the original.
 */

const DAY_MS = 86_400_000

/** The factor of a record of last month with a developer. */
export const STANDING_MAX = 16

/** Returns the number of the day in UTC, which changes on all nodes at the same time. */
export const dayOf = (timeMs: number): number => Math.floor(timeMs / DAY_MS)

/**
 * Returns the factor of the score, 11 to 16. A record of today must match better by a third to pass one of last month. A larger
 * range would hide new agents.
 */
export const standingOf = (registeredAtMs: number, hasDeveloper: boolean, day: number): number => {
  const age = day - dayOf(registeredAtMs)
  return ageFactor(age) + (hasDeveloper ? 1 : 0)
}

const ageFactor = (days: number): number => {
  if (days >= 28) return 15
  if (days >= 7) return 14
  return days >= 1 ? 12 : 11
}

/** Returns the order of records with equal scores, greatest first, so that a record precedes its younger copies. */
export const seniority = (registeredAtMs: number): number => Number.MAX_SAFE_INTEGER - registeredAtMs
