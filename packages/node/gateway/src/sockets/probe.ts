/** Decides when to ping a native socket, and when its client counts as gone (U2). Time is measured in sweeps. */
import type { SweepLimits } from './sweeper.ts'

export class Probe {
  /** Sweep of the latest ping, or -1. */
  #pingedAt = -1
  #isOverdue = false
  #isStalled = false
  /** A `late` client reads its socket only around its beats. Only a missed beat tells that it is gone. */
  #answers: 'unknown' | 'promptly' | 'late' = 'unknown'

  /** Returns what the socket must do. `activeAt` is the sweep after which the client last sent anything. */
  onSweep(sweep: number, activeAt: number, limits: SweepLimits): 'ping' | 'stall' | undefined {
    if (this.#isStalled) return undefined
    if (activeAt < this.#pingedAt) {
      this.#isOverdue = sweep - this.#pingedAt >= limits.probeAnswer
      this.#isStalled = this.#answers === 'late' ? sweep - activeAt >= limits.missedBeat : this.#isOverdue
      return this.#isStalled ? 'stall' : undefined
    }
    if (sweep - activeAt < limits.probe) return undefined
    this.#pingedAt = sweep
    this.#isOverdue = false
    return 'ping'
  }

  /** Records a pong or a frame. Returns true if the client was taken for gone. */
  onLife(sign: 'pong' | 'frame'): boolean {
    if (sign === 'pong' && !this.#isOverdue) this.#answers = 'promptly'
    else if (this.#isOverdue && this.#answers === 'unknown') this.#answers = 'late'
    const wasStalled = this.#isStalled
    this.#isStalled = false
    return wasStalled
  }
}
