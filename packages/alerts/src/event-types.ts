import type { AlertEvent } from './ledger/rows.ts'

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
] as const

export const ACCESS_SUBJECT = 'cluster:access'
export const TOKEN_PREFIX = 'token:'
export const KEY_PREFIX = 'key:'

/** Returns true for an event about the cluster's access, its key or a token. */
export const isAboutAccess = ({ subject }: AlertEvent): boolean =>
  subject === ACCESS_SUBJECT || subject.startsWith(TOKEN_PREFIX) || subject.startsWith(KEY_PREFIX)

const LASTING: ReadonlySet<string> = new Set([
  'service.degraded',
  'approval.waiting',
  'access.differs',
  'token.expiring',
])

/** Reasons for the end of an instance that are no failure. */
export const PLANNED: ReadonlySet<string | undefined> = new Set(['stopped', 'revoked'])

/**
 * Returns the type that receivers see. The stored ledger keeps a stop as `service.down` with its reason. An outage in which the last
 * instance stopped after others had failed has that reason too.
 */
export const typeOf = ({ type, reason, failed }: AlertEvent): string =>
  type === 'service.down' && PLANNED.has(reason) && !failed ? 'service.stopped' : type

/** Returns true for an event that lasts until the next one of its subject. */
export const isOpen = (event: AlertEvent | undefined): boolean =>
  event !== undefined && (event.type.endsWith('.down') || LASTING.has(event.type))
