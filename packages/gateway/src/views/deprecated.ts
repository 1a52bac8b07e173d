/**
 * Formats a time as a stamp: milliseconds, counter and author. Owners sign the times of their changes, so a stamp has no
 * counter, names no node, and is the same on all nodes.
 */
export const stampOf = (ms: number): string => `${ms}.0.owner`
