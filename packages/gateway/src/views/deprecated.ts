/**
 * Formats a time as a stamp: milliseconds, counter and author. Owners sign the times of their changes, so a stamp has no
 * counter, names no node, and is the same on all nodes.
 */
export const stampOf = (ms: number): string => {
  if (ms < 1e9 || !Number.isSafeInteger(ms)) return `${ms}.0.owner`
  // V8 prints two small integers in less time than one large number.
  return `${Math.floor(ms / 1e9)}${String((ms % 1e9) | 0).padStart(9, '0')}.0.owner`
}
