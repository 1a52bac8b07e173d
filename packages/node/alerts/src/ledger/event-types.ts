import type { AlertEvent } from './rows.ts'

/** Append only. */
export const ALERT_TYPES = [
  'entity.down',
  'entity.up',
  'service.degraded',
  'service.down',
  'service.up',
  'tools.changed',
  'node.down',
  'watcher.down',
  'service.stopped',
  'calls.down',
  'calls.up',
  'approval.waiting',
  'access.differs',
  'token.expiring',
  'key.used',
  'cluster.problem',
  'alert.ended',
] as const

export const ACCESS_SUBJECT = 'cluster:access'
export const TOKEN_PREFIX = 'token:'
export const KEY_PREFIX = 'key:'
export const PROBLEM_PREFIX = 'problem:'

const LASTING: ReadonlySet<string> = new Set([
  'service.degraded',
  'approval.waiting',
  'access.differs',
  'token.expiring',
  'cluster.problem',
])

/** The stored types that end an alert whose subject has no event for a recovery, or is gone. */
const ENDS: ReadonlySet<string> = new Set(['closed', 'left'])

/** Reasons for the end of an instance that are no failure. */
export const PLANNED: ReadonlySet<string | undefined> = new Set(['stopped', 'revoked'])

/**
 * Returns the type that receivers see. The stored ledger keeps a stop as `service.down` with its reason. An outage in which the last
 * instance stopped after others had failed has that reason too.
 */
export const typeOf = ({ type, reason, failed }: AlertEvent): string => {
  if (ENDS.has(type)) return 'alert.ended'
  return type === 'service.down' && PLANNED.has(reason) && !failed ? 'service.stopped' : type
}

/** Returns true for an event that receivers get only as the end of an alert that they have. */
export const isEnd = ({ type }: AlertEvent): boolean => type.endsWith('.up') || ENDS.has(type)

/** Returns true for an event that lasts until the next one of its subject. */
export const isOpen = (event: AlertEvent | undefined): boolean =>
  event !== undefined && (event.type.endsWith('.down') || LASTING.has(event.type))
