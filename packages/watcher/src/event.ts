/** What a watcher reports. `rollcall run --json` prints these for a fleet. */
export interface WatcherEvent {
  readonly kind: 'registered' | 'updated' | 'deregistered' | 'up' | 'down' | 'problem' | 'call'
  /** Absent if a problem concerns no single entry. */
  readonly name?: string
  readonly entity_id?: string
  readonly detail?: string
  readonly call?: WatcherCall
}

/** A call that has ended. It has neither arguments nor the result. */
export interface WatcherCall {
  /** As in the log of the nodes. Those of release 0.3 send none. */
  readonly id: string | undefined
  readonly at: string
  readonly caller: string
  readonly tool: string
  readonly outcome: string
  readonly duration_ms: number
  readonly traceparent: string | undefined
}

export interface RunningWatcher {
  readonly name: string
  /** Resolves after `stop`. Rejects with the error of a source that has failed. */
  readonly ended: Promise<void>
  /** Says goodbye for the watcher. Its entries stay listed as unknown, and the next start takes them up again. */
  stop(): Promise<void>
}
