/** Returns true if at least half of the tools that a server has now are new. Without earlier ones, there is nothing to compare. */
export const areMostlyOthers = (before: readonly string[], now: readonly string[]): boolean => {
  const kept = new Set(now).intersection(new Set(before)).size
  return before.length > 0 && now.length > 0 && 2 * kept <= now.length
}
