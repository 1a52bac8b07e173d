import type { DeveloperId, Entry, OperationForm, Status } from '@rollcall/protocol'
import type { RegistryEvent, TransitionKind } from '../api/index.ts'
import type { Claim } from '../names/claims.ts'

/** Status in counts and events. Only entities that send heartbeats are active or inactive. */
export type Shown = Status | 'developer' | 'service' | 'tombstone'

/** Form and time by which entries of the same id are ordered (M1). */
export interface Standing {
  readonly form: OperationForm
  readonly timeMs: number
}

/** Rules of the registry for one kind of entry. The table in index.ts lists all kinds. */
export interface EntryRules<E extends Entry> {
  /** True if the entry ends a registration. It then outranks the registration (M1). */
  readonly isEnd: boolean
  /** Returns the standing of the registration, or of the one that the entry ends. */
  readonly standing: (entry: E) => Standing
  /** Returns the time of the latest operation. */
  readonly newestOperationMs: (entry: E) => number
  readonly shown: (isActive: boolean) => Shown
  /** Returns the event to report for a new or changed entry. */
  readonly event: (entry: E, isNew: boolean) => TransitionKind
  /** Returns the texts that describe the entry in events. */
  readonly labels: (entry: E) => Pick<RegistryEvent, 'name' | 'category' | 'developerId'>
  /** Returns the developer to whom a live entity belongs (N2). */
  readonly developer: (entry: E) => DeveloperId | undefined
  /** Returns the handles and names that the entry claims (N1). */
  readonly claims: (entry: E) => readonly Claim[]
}
