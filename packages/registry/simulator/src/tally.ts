/** Counts the faults and workload actions of a history. */
export class Tally {
  readonly faults: Map<string, number> = new Map()
  readonly actions: Map<string, number> = new Map()
  /** Maximum of each measured duration, in milliseconds. */
  readonly longestMs: Map<string, number> = new Map()

  fault(kind: string, by = 1): void {
    this.faults.set(kind, (this.faults.get(kind) ?? 0) + by)
  }

  action(kind: string, by = 1): void {
    this.actions.set(kind, (this.actions.get(kind) ?? 0) + by)
  }

  longest(kind: string, ms: number): void {
    this.longestMs.set(kind, Math.max(ms, this.longestMs.get(kind) ?? 0))
  }
}
