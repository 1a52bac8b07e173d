/** What a watcher reports. `rollcall run --json` prints these for a fleet. */
import type { WatcherCall } from '@rollcall/serving/types'
export interface WatcherEvent {
  readonly kind: 'registered' | 'updated' | 'deregistered' | 'up' | 'down' | 'problem' | 'call'
  /** Absent if a problem concerns no single entry. */
  readonly name?: string
  readonly entity_id?: string
  readonly detail?: string
  readonly call?: WatcherCall
}

export interface RunningWatcher {
  readonly name: string
  /** Resolves after `stop`. Rejects with the error of a source that has failed. */
  readonly ended: Promise<void>
  /** Says goodbye for the watcher. Its entries stay listed as unknown, and the next start takes them up again. */
  stop(): Promise<void>
}

/** Returns the text with which a thrown value is reported. */
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
