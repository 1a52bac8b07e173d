/** The one vocabulary of health, and the one function that derives it for an entity (H3). */

import { isOfCalls, type Verdict } from '../fields/watch.ts'
import { GOODBYE_REASONS } from './beat.ts'

export const INSTANCE_STATES = [
  'healthy',
  'not_checked',
  'failing',
  'suspect',
  'failed',
  'starting',
  'unknown',
  'stopped',
] as const
export type InstanceState = (typeof INSTANCE_STATES)[number]

/** Worst first. */
export const SERVICE_STATES = ['down', 'degraded', 'unknown', 'healthy', 'not_checked', 'stopped'] as const
export type ServiceState = (typeof SERVICE_STATES)[number]

const CAUSES = {
  connection_lost: 'its connection was lost',
  node_unreachable: 'its node is unreachable',
  silence: 'it sends no heartbeats',
  check_failed: 'its check failed',
  calls_failed: 'its calls fail',
  exited: 'it exited',
  unobserved: 'no watcher observes it',
  no_heartbeat: 'it has sent no heartbeat yet',
  replaced: 'it was replaced',
  revoked: 'its token was revoked, and an admin took it out of routing',
} as const

export type HealthReason = keyof typeof CAUSES

export interface Health {
  readonly is: InstanceState
  readonly reason?: HealthReason
  /** The reason in words. It may be text of the owner. */
  readonly cause?: string
}

/** `goodbye` is one that stated no reason. With `revoked`, an admin has taken it out of routing (P4d). */
export const INACTIVE_REASONS = [...GOODBYE_REASONS, 'goodbye', 'silence', 'revoked'] as const

/** What a node knows of an entity. Linked registries tell only the first three. */
export interface Signs {
  readonly isActive: boolean
  readonly isSuspect: boolean
  /** Why it is inactive; undefined before its first beat. */
  readonly inactiveReason: (typeof INACTIVE_REASONS)[number] | undefined
  /** It is suspect only because its node is unreachable. */
  readonly isOrphan?: boolean
  /** Present if a watcher sends its beats. */
  readonly watcher?: 'present' | 'gone' | undefined
  readonly verdict?: Verdict | undefined
  /** Its time to start has not ended. */
  readonly mayStart?: boolean
}

const HEALTHY: Health = { is: 'healthy' }
const NOT_CHECKED: Health = { is: 'not_checked' }
const STOPPED: Health = { is: 'stopped' }

export const causeOf = (reason: string): string | undefined =>
  Object.hasOwn(CAUSES, reason) ? CAUSES[reason as HealthReason] : undefined

export const because = (is: InstanceState, reason: HealthReason, cause: string = CAUSES[reason]): Health => ({
  is,
  reason,
  cause,
})

export const healthOf = (signs: Signs): Health => {
  const { isActive, isSuspect, inactiveReason: end, watcher, verdict } = signs
  if (end === 'revoked') return because('stopped', end)
  if (isActive && !isSuspect && verdict?.state === 'failing') return because('failing', 'calls_failed', verdict.cause)
  if (isActive && !isSuspect) return verdict?.state === 'not_checked' ? NOT_CHECKED : HEALTHY
  // The connection and the silence are those of the watcher, and say nothing about what it watches.
  if (watcher !== undefined && (isActive || end === 'silence')) return because('unknown', 'unobserved')
  if (isActive) return because('suspect', signs.isOrphan === true ? 'node_unreachable' : 'connection_lost')
  if (end === 'stopped' || end === 'goodbye') return STOPPED
  if (watcher === 'gone') return because('unknown', 'unobserved')
  if (end === undefined) return because('starting', 'no_heartbeat')
  if (end !== 'check_failed') return because('failed', end)
  return because(signs.mayStart === true ? 'starting' : 'failed', end, isOfCalls(verdict) ? undefined : verdict?.cause)
}

/** Returns a state as people read it. */
export const stateInWords = (state: InstanceState | ServiceState): string => state.replace('_', ' ')
