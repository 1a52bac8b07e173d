import type { CounterName, Labels, Metrics } from '@rollcall/core'

/** Records the counters that checkers use and ignores all others. */
export class SimMetrics implements Metrics {
  /** Heartbeats by outcome (L9). */
  readonly beats: Map<string, number> = new Map()
  /** Items dropped by bounded queues, by queue and reason. */
  readonly dropped: Map<string, number> = new Map()
  /** Syncs started by this node, by outcome. */
  readonly syncs: Map<string, number> = new Map()
  /** Entries received in syncs. */
  syncRepairs = 0

  count(name: CounterName, labels: Labels = {}, by = 1): void {
    if (name === 'heartbeats_total') add(this.beats, labels.outcome ?? '', by)
    else if (name === 'dropped_total') add(this.dropped, `${labels.queue}/${labels.reason}`, by)
    else if (name === 'sync_rounds_total') add(this.syncs, labels.outcome ?? '', by)
    else if (name === 'sync_repairs_total') this.syncRepairs += by
  }

  gauge(): void {
    // Ignored: the checkers inspect the state directly.
  }

  clear(): void {
    // Ignored like `gauge`.
  }

  observe(): void {
    // Ignored: computation takes no simulated time.
  }
}

const add = (counts: Map<string, number>, key: string, by: number): void => {
  counts.set(key, (counts.get(key) ?? 0) + by)
}
