/** Words for the health of an entity. They refine its status, which is only active or inactive. */
import type { JsonObject } from '@rollcall/protocol'

export interface Health {
  readonly state: 'healthy' | 'suspect' | 'failed' | 'stopped'
  /** The state with its cause. */
  readonly words: string
}

const FAILURES: Readonly<Record<string, string>> = {
  silence: 'crashed',
  check_failed: 'check failed',
  exited: 'exited',
}

/** Returns undefined if the node does not tell: it is of an earlier release, or the entity never sent a heartbeat. */
export const entityHealth = ({ status, suspect, inactive_reason: reason }: JsonObject): Health | undefined => {
  if (status === 'active' && suspect === true) return { state: 'suspect', words: 'suspect (connection lost)' }
  if (status === 'active') return suspect === false ? { state: 'healthy', words: 'healthy' } : undefined
  return typeof reason === 'string' ? inactiveHealth(reason) : undefined
}

/** @param reason `inactive_reason` of an entity, or `goodbye_reason` of an event. */
export const inactiveHealth = (reason: string): Health =>
  reason === 'stopped' || reason === 'goodbye'
    ? { state: 'stopped', words: 'stopped' }
    : { state: 'failed', words: `failed (${FAILURES[reason] ?? reason})` }
