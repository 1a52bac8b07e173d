const DEPTH = Number(process.env.ROLLCALL_TEST_DEPTH ?? 1)
if (!Number.isInteger(DEPTH) || DEPTH < 1) throw new Error('ROLLCALL_TEST_DEPTH must be a positive integer')

/** Returns the parameters of a property test: always the same `count` cases, times ROLLCALL_TEST_DEPTH. */
export const cases = (count: number): { readonly numRuns: number; readonly seed: number } => ({
  numRuns: count * DEPTH,
  seed: 1,
})
