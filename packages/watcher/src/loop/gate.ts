/** Limits how many tasks run at once. */
export class Gate {
  #free: number
  readonly #patienceMs: number | undefined
  readonly #waiting: (() => void)[] = []

  /** @param patienceMs after this time a task no longer counts, so that servers that hang delay no others. */
  constructor(width: number, patienceMs?: number) {
    this.#free = width
    this.#patienceMs = patienceMs
  }

  async pass<T>(task: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else await new Promise<void>((enter) => this.#waiting.push(enter))
    let hasLeft = false
    const leave = (): void => {
      if (hasLeft) return
      hasLeft = true
      const next = this.#waiting.shift()
      if (next === undefined) this.#free++
      else next()
    }
    const timer = this.#patienceMs === undefined ? undefined : setTimeout(leave, this.#patienceMs)
    try {
      return await task()
    } finally {
      clearTimeout(timer)
      leave()
    }
  }
}
