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
] as const

/** Returns true for an event that lasts until the next one of its subject. */
export const isOpen = (event: AlertEvent | undefined): boolean =>
  event !== undefined && (event.type.endsWith('.down') || event.type === 'service.degraded')
