/**
 * Runs one work item per event-loop iteration, round-robin over the peers that caused them (S2, G7). Bursts from
 * several peers therefore delay neither clients nor each other.
 */
import type { Clock, InPieces } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'

interface Waiting {
  readonly peer: NodeId
  /** Work items that this peer caused. */
  readonly pieces: (() => void)[]
}

export class FairQueue {
  readonly #clock: Clock
  /** The first peer is next. */
  readonly #waiting: Waiting[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves when `peer` is next. The code up to the caller's next `await` is one work item. */
  next(peer: NodeId): Promise<void> {
    return new Promise((resolve) => {
      const waiting = this.#waiting.find((one) => one.peer === peer)
      if (waiting !== undefined) waiting.pieces.push(resolve)
      else if (this.#waiting.push({ peer, pieces: [resolve] }) === 1) this.#schedule()
    })
  }

  /** Runs a generator step by step, one work item each. The first step runs at once. */
  async run<T>(peer: NodeId, work: InPieces<T>): Promise<T> {
    for (;;) {
      const step = work.next()
      if (step.done === true) return step.value
      await this.next(peer)
    }
  }

  #schedule(): void {
    this.#clock.schedule(0, () => {
      const first = this.#waiting.shift()
      const piece = first?.pieces.shift()
      if (first !== undefined && first.pieces.length > 0) this.#waiting.push(first)
      piece?.()
      if (this.#waiting.length > 0) this.#schedule()
    })
  }
}
