/** Party that competes for the limit, such as a caller or a remote host. */
export interface Share {
  readonly key: string
  /** Divisor of the limit: 4 allows the key a quarter of the running and of the queued tasks. */
  readonly part: number
}

interface Waiting {
  readonly shares: readonly Share[]
  readonly start: () => void
}

/**
 * Concurrency limiter with a bounded queue and fair shares. The queue of `p-limit` is strictly in order, so one caller or one slow
 * host could fill it for all others.
 */
export class ConcurrencyLimiter {
  readonly #runningMax: number
  readonly #waitingMax: number
  readonly #waiting = new Set<Waiting>()
  readonly #running = new Map<string, number>()
  #total = 0

  constructor(runningMax: number, waitingMax: number) {
    this.#runningMax = runningMax
    this.#waitingMax = waitingMax
  }

  /**
   * Runs `work` as soon as the limit permits. Resolves with undefined if the queue is full, or if `signal` aborts
   * before `work` starts. Rejects if `work` rejects.
   */
  async run<T>(
    work: () => Promise<T>,
    options: { readonly shares?: readonly Share[]; readonly signal?: AbortSignal } = {},
  ): Promise<T | undefined> {
    const { shares = [], signal } = options
    if (!this.#take(shares) && !(await this.#wait(shares, signal))) return undefined
    try {
      return await work()
    } finally {
      this.#release(shares)
    }
  }

  #take(shares: readonly Share[]): boolean {
    const isFull = shares.some(({ key, part }) => (this.#running.get(key) ?? 0) >= Math.ceil(this.#runningMax / part))
    if (isFull || this.#total >= this.#runningMax) return false
    this.#total++
    for (const { key } of shares) this.#running.set(key, (this.#running.get(key) ?? 0) + 1)
    return true
  }

  #release(shares: readonly Share[]): void {
    this.#total--
    for (const { key } of shares) {
      const left = (this.#running.get(key) ?? 0) - 1
      if (left > 0) this.#running.set(key, left)
      else this.#running.delete(key)
    }
    for (const next of this.#waiting) if (this.#take(next.shares)) next.start()
  }

  /** Waits for a free slot. Resolves with false if the queue is full or `signal` aborts. */
  #wait(shares: readonly Share[], signal: AbortSignal | undefined): Promise<boolean> {
    if (signal?.aborted === true || !this.#hasRoomToWait(shares)) return Promise.resolve(false)
    return new Promise((resolve) => {
      const end = (isTaken: boolean): void => {
        signal?.removeEventListener('abort', abort)
        this.#waiting.delete(waiting)
        resolve(isTaken)
      }
      const abort = (): void => end(false)
      const waiting = { shares, start: () => end(true) }
      this.#waiting.add(waiting)
      signal?.addEventListener('abort', abort)
    })
  }

  #hasRoomToWait(shares: readonly Share[]): boolean {
    const others = [...this.#waiting]
    const waitingOf = (key: string): number =>
      others.filter((other) => other.shares.some((share) => share.key === key)).length
    return (
      others.length < this.#waitingMax &&
      shares.every(({ key, part }) => waitingOf(key) < Math.ceil(this.#waitingMax / part))
    )
  }
}
