/** Source of time. No other code in rollcall reads a clock, so the simulator can run the production code. */
export interface Clock {
  /** System time in milliseconds since the Unix epoch. It can jump. */
  wallMs(): number
  /** Monotonic time in milliseconds from an arbitrary start. It never goes back. */
  monotonicMs(): number
  /** Runs `fn` once, after at least `delayMs` milliseconds. Returns a function that cancels it. */
  schedule(delayMs: number, fn: () => void): () => void
}
