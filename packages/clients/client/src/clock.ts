/** Clock and random sources of the client, replaceable in tests. They match the ports of a node. */

export interface Clock {
  /** Wall-clock time in milliseconds since the Unix epoch. May jump. */
  wallMs(): number
  /** Monotonic time in milliseconds. */
  monotonicMs(): number
  /** Runs `fn` once after at least `delayMs` milliseconds. Returns a function that cancels it. */
  schedule(delayMs: number, fn: () => void): () => void
}

export interface Random {
  /** Returns a number in [0, 1). */
  next(): number
  /** Returns `length` unpredictable bytes. */
  bytes(length: number): Uint8Array
}

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  schedule: (delayMs, fn) => {
    const timer = setTimeout(fn, delayMs)
    return () => clearTimeout(timer)
  },
}

export const systemRandom: Random = {
  next: () => Math.random(),
  bytes: (length) => crypto.getRandomValues(new Uint8Array(length)),
}

/** Resolves after `delayMs`, or immediately when `signal` aborts. Callers must check the signal. */
export const pause = (clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const done = (): void => {
      cancel()
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const cancel = clock.schedule(delayMs, done)
    signal?.addEventListener('abort', done, { once: true })
  })
