/** Timer in a `TimerHeap`. `sequence` is the order of scheduling, which decides between equal times. */
export interface Timer {
  readonly dueMs: number
  readonly sequence: number
  readonly run: () => void
  canceled: boolean
}

const before = (a: Timer, b: Timer): boolean => (a.dueMs === b.dueMs ? a.sequence < b.sequence : a.dueMs < b.dueMs)

/**
 * Binary heap of timers in order of time, then of sequence.
 *
 * Canceled timers stay until they reach the top or make up more than half of the heap. Leases are rescheduled on every
 * heartbeat, so without this sweep a long simulation would keep all canceled timers.
 */
export class TimerHeap {
  #heap: Timer[] = []
  #canceled = 0

  /** Number of timers that are not canceled. */
  get size(): number {
    return this.#heap.length - this.#canceled
  }

  push(timer: Timer): void {
    this.#heap.push(timer)
    this.#rise(this.#heap.length - 1)
  }

  cancel(timer: Timer): void {
    if (timer.canceled) return
    timer.canceled = true
    this.#canceled++
    if (this.#canceled > 64 && this.#canceled * 2 > this.#heap.length) this.#sweep()
  }

  /** Returns the next timer without removing it. */
  peek(): Timer | undefined {
    while (this.#heap[0]?.canceled) {
      this.#removeTop()
      this.#canceled--
    }
    return this.#heap[0]
  }

  pop(): Timer | undefined {
    const top = this.peek()
    if (top === undefined) return undefined
    this.#removeTop()
    // A later cancellation must not be counted, because the timer has left the heap.
    top.canceled = true
    return top
  }

  #removeTop(): void {
    const last = this.#heap.pop()
    if (last === undefined || this.#heap.length === 0) return
    this.#heap[0] = last
    this.#sink(0)
  }

  #sweep(): void {
    this.#heap = this.#heap.filter((timer) => !timer.canceled)
    this.#canceled = 0
    for (let i = (this.#heap.length >> 1) - 1; i >= 0; i--) this.#sink(i)
  }

  #rise(start: number): void {
    let i = start
    while (i > 0) {
      const parent = (i - 1) >> 1
      if (!this.#swapIfBefore(i, parent)) return
      i = parent
    }
  }

  #sink(start: number): void {
    let i = start
    for (;;) {
      const left = 2 * i + 1
      const right = left + 1
      const child = this.#isBefore(right, left) ? right : left
      if (!this.#swapIfBefore(child, i)) return
      i = child
    }
  }

  #isBefore(i: number, j: number): boolean {
    const a = this.#heap[i]
    const b = this.#heap[j]
    return a !== undefined && b !== undefined && before(a, b)
  }

  #swapIfBefore(i: number, j: number): boolean {
    const a = this.#heap[i]
    const b = this.#heap[j]
    if (a === undefined || b === undefined || !before(a, b)) return false
    this.#heap[i] = b
    this.#heap[j] = a
    return true
  }
}
