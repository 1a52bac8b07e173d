/** What this node saw: the transitions of the last day, and when entities and services were up in the last 30 days. */
import type { EntityId, GoodbyeReason, NodeId, ServiceId } from '@rollcall/protocol'
import type { TransitionKind } from './events.ts'

export interface History {
  /** Returns transitions, newest first. Some may be missing before `completeSinceMs`, for example beyond the limit. */
  find(
    filter: HistoryFilter,
  ): Promise<{ readonly transitions: readonly Transition[]; readonly completeSinceMs: number }>
  /** Returns the periods of an entity or a service from `sinceMs` until now. Undefined if this node knows nothing of it. */
  periods(id: EntityId, sinceMs: number): Promise<readonly Period[] | undefined>
  /** Summarizes the last 30 days of a service. Only an implied one needs the store. */
  summary(id: ServiceId): Promise<ServiceSummary | undefined>
}

export const HISTORY_MS: number = 30 * 86_400_000

/**
 * State of an entity, with its cause. A service is `healthy` while it has a healthy instance, and then has the state of the
 * instance that it lost last.
 */
export type Condition =
  | { readonly state: 'healthy' | 'suspect'; readonly reason?: undefined }
  | { readonly state: 'failed'; readonly reason: 'crashed' | 'check_failed' | 'calls_failed' | 'exited' | 'expired' }
  | { readonly state: 'stopped'; readonly reason?: 'revoked' }
  /** `node_away`: this node was down or not ready. `cut_off`: it did not hear the node of the entity. */
  | { readonly state: 'unknown'; readonly reason: 'no_record' | 'node_away' | 'cut_off' | 'not_registered' }
  | { readonly state: 'unknown'; readonly reason: 'unobserved' | 'not_checked' | 'starting' }

/** Periods are in ascending order and leave no gaps. */
export type Period = Condition & { readonly fromMs: number; readonly toMs: number }

export interface Uptime {
  readonly upMs: number
  readonly downMs: number
  /** A planned stop is no outage, so this time counts neither as up nor as down. */
  readonly stoppedMs: number
  readonly unknownMs: number
}

export interface ServiceSummary extends Uptime {
  /** Instances failed and came back several times in the last minutes. */
  readonly isFlapping: boolean
  /** Latest change; undefined if no instance has run yet. */
  readonly last: (Condition & { readonly fromMs: number }) | undefined
}

const COUNTS_AS: Readonly<Record<Period['state'], keyof Uptime>> = {
  healthy: 'upMs',
  suspect: 'downMs',
  failed: 'downMs',
  stopped: 'stoppedMs',
  unknown: 'unknownMs',
}

export const uptimeOf = (periods: readonly Period[]): Uptime => {
  const uptime = { upMs: 0, downMs: 0, stoppedMs: 0, unknownMs: 0 }
  for (const { state, fromMs, toMs } of periods) uptime[COUNTS_AS[state]] += toMs - fromMs
  return uptime
}

export interface HistoryFilter {
  /** Only these entities or developers. */
  readonly ids?: ReadonlySet<string>
  readonly kinds?: ReadonlySet<string>
  readonly sinceMs?: number
  readonly limit: number
}

export interface Transition {
  readonly kind: TransitionKind
  readonly id: EntityId
  /** Name at that moment; empty if the entity was gone when this node started. */
  readonly name: string
  readonly from: string
  readonly to: string
  readonly reason: string
  /** Absent for transitions from before the start of this node. */
  readonly goodbyeReason?: GoodbyeReason
  readonly homeNode: NodeId | undefined
  /** Time of the transition on this node. */
  readonly atMs: number
  /** Time of the newest heartbeat or operation at that moment. */
  readonly changedAtMs: number
}
