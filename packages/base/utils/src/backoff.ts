/** Returns the maximum delay after `attempt` consecutive failures (0 for the first). Callers add their own jitter. */
export const doubledMs = (
  attempt: number,
  { baseMs, capMs }: { readonly baseMs: number; readonly capMs: number },
): number => Math.min(capMs, baseMs * 2 ** Math.min(attempt, 52))
