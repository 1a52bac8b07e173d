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
] as const

/** Reasons for the end of an instance that are no failure. */
export const PLANNED: ReadonlySet<string | undefined> = new Set(['stopped', 'revoked'])

/**
 * Returns the type that receivers see. The ledger keeps a stop as `service.down` with its reason, because nodes of 0.3.0 would
 * not know another row, and would report the stop a second time. They also give that reason to an outage in which
 * the last instance stopped after others had failed.
 */
export const typeOf = ({ type, reason, failed }: AlertEvent): string =>
  type === 'service.down' && PLANNED.has(reason) && !failed ? 'service.stopped' : type

/** Returns true for an event that lasts until the next one of its subject. */
export const isOpen = (event: AlertEvent | undefined): boolean =>
  event !== undefined &&
  (event.type.endsWith('.down') || event.type === 'service.degraded' || event.type === 'approval.waiting')
