/** What all formats share. */
import { maskControls } from '@rollcall/protocol'
import type { PostRequest } from '../init.ts'
import type { AlertEvent } from '../ledger/rows.ts'

export interface Message {
  readonly id: string
  /** Oldest first. */
  readonly events: readonly AlertEvent[]
  /** Lists all ids, but describes only the first events. */
  readonly isShort: boolean
}

export type Rendered = Pick<PostRequest, 'headers' | 'body'>

export const iso = (ms: number): string => new Date(ms).toISOString()

const REASONS: Readonly<Record<string, string>> = {
  connection_lost: 'its connection was lost',
  node_unreachable: 'its node is unreachable',
  silence: 'it sends no heartbeats',
  check_failed: 'its check failed',
  exited: 'it exited',
}

const EMPTY: Readonly<Record<string, string>> = {
  stopped: 'its last instance was stopped',
  revoked: 'the secret of its last instance was revoked',
}

/** Returns one line for people. It contains text of users, which each format must escape. */
export const sentenceOf = (event: AlertEvent): string => {
  const { type, handle, reason = '', healthy = 0, failed = 0, subject, serviceId } = event
  const name = maskControls(handle === undefined ? event.name : `${handle}/${event.name}`)
  const instance = serviceId === undefined || serviceId === subject ? name : `Instance …${subject.slice(-6)} of ${name}`
  const sentences: Readonly<Record<string, string>> = {
    'entity.down': `${instance} is down: ${REASONS[reason] ?? 'it failed'}`,
    'entity.up': `${instance} is up again`,
    'service.degraded': `Service ${name} is degraded: ${healthy} of ${healthy + failed} instances healthy`,
    'service.down': `Service ${name} is down: ${EMPTY[reason] ?? 'no instance is healthy'}`,
    'service.up': `Service ${name} is up again: ${healthy} healthy`,
    'tools.changed': `${serviceId === subject ? `Service ${name}` : instance} has changed its tools`,
    'node.down': `Node ${name} is down${reason === 'store_failed' ? ': it cannot use its store' : ''}`,
    test: `Test of alerts from node ${name}`,
  }
  return sentences[type] ?? `The alert about ${name} has ended`
}

/** Events about many things come first, so that a shortened list still has them. */
export const byImportance = (events: readonly AlertEvent[]): AlertEvent[] => {
  const isOfOne = ({ type }: AlertEvent): number => Number(type.startsWith('entity.'))
  return [...events].sort((a, b) => isOfOne(a) - isOfOne(b))
}
