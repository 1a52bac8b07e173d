/** What all formats share. */

import { causeOf, maskControls } from '@rollcall/protocol'
import { typeOf } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'

export interface Message {
  readonly id: string
  /** Oldest first. */
  readonly events: readonly AlertEvent[]
  /** Lists all ids, but describes only the first events. */
  readonly isShort: boolean
}

export interface Rendered {
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

export const iso = (ms: number): string => new Date(ms).toISOString()

const EMPTY: Readonly<Record<string, string>> = {
  stopped: 'its last instance was shut down or removed',
  revoked: 'the secret of its last instance was revoked',
}

const NODE_CAUSES: Readonly<Record<string, string>> = {
  store_failed: ': it cannot use its store',
  not_returned: ': it was stopped as planned, and has not returned',
}

const PAGES: Readonly<Record<string, string>> = {
  'node.down': '/nodes',
  'watcher.down': '/nodes',
  'access.differs': '/nodes',
  'token.expiring': '/teams',
  'key.used': '/nodes',
  'cluster.problem': '/nodes',
}

/** Returns the page that tells more. */
export const linkOf = ({ type, ends, serviceId }: AlertEvent, nodeUrl: string): string | undefined => {
  const path = serviceId === undefined ? (PAGES[ends ?? type] ?? '/') : `/services/${serviceId}`
  return nodeUrl === '' ? undefined : nodeUrl.replace(/\/$/, '') + path
}

export const causeIn = ({ cause, reason = '' }: AlertEvent): string | undefined => cause ?? causeOf(reason)

export const titleIn = ({ name, handle, type }: AlertEvent): string =>
  maskControls(
    handle === undefined || type === 'watcher.down' || type === 'token.expiring' ? name : `${handle}/${name}`,
  )

/** Returns one line for people. It contains text of users, which each format must escape. */
export const sentenceOf = (event: AlertEvent): string => {
  const { type, reason = '', healthy = 0, failed = 0, total = 0, subject, serviceId } = event
  const [name, cause] = [titleIn(event), causeIn(event)]
  const isInCause = type === 'entity.down' && cause?.split(' ').includes(event.address ?? '') === true
  const place = [event.container ?? [], isInCause ? [] : (event.address ?? [])].flat()
  const where = place.length === 0 ? '' : ` (${place.join(', ')})`
  const ofInstance = (what: string): string => `${name} ${total > 1 ? `has an instance that ${what}` : what}`
  const left = total > 1 ? `; ${healthy} of ${total} healthy` : ''
  const why = cause === undefined ? '' : `; the last failure: ${cause}`
  const remedy = event.remedy === undefined ? '' : `. ${event.remedy}`
  const further = total > 1 ? ` and ${total - 1} more service${total === 2 ? '' : 's'}` : ''
  const sentences: Readonly<Record<string, string>> = {
    'entity.down': `${ofInstance(`is down: ${cause ?? 'it failed'}`)}${where}${left}`,
    'entity.up': `${ofInstance('is up again')}${where}${left}`,
    'service.degraded': `Service ${name} is degraded: ${healthy} of ${healthy + failed} instances healthy${why}`,
    'service.down': `Service ${name} is down: no instance is healthy${why}`,
    'service.stopped': `Service ${name} is stopped: ${EMPTY[reason]}`,
    'service.up': `Service ${name} is up again: ${healthy} healthy`,
    'tools.changed': `${serviceId === subject ? `Service ${name}` : name} has changed its tools${toolsIn(event)}`,
    'node.down': `Node ${name} is down${NODE_CAUSES[reason] ?? ''}`,
    'watcher.down': `Watcher ${name} is down: ${cause ?? 'it was stopped'}; ${unobservedIn(event)}`,
    'calls.down': `No call passes to ${name}${further}: ${cause}${remedy}`,
    'calls.up': `Calls pass to ${name}${further} again`,
    'approval.waiting': `Service ${name} has new or changed definitions that wait for an admin: ${cause}. \`rollcall service approve ${name}\` shows the difference`,
    'access.differs': `The nodes control access differently: ${cause}${remedy}`,
    'token.expiring': `The ${name}${event.handle ? ` of the team ${event.handle}` : ''} is in use, and ${cause}${remedy}`,
    'key.used': `The cluster ${cause}${remedy}`,
    'cluster.problem': `The cluster has ${event.severity === 'error' ? 'an error' : 'a warning'}: ${cause}${remedy}`,
    ...(event.ends && { 'alert.ended': `This alert has ended: ${cause}` }),
    test: `Test of alerts from node ${name}`,
  }
  return maskControls(sentences[typeOf(event)] ?? `The alert about ${name} has ended`)
}

const unobservedIn = ({ unobserved = 0, total = 0 }: AlertEvent): string => {
  if (total === 0) return 'its services are stopped'
  const all = total === 1 ? 'its service' : `its ${total} services`
  if (unobserved === 0) return `other watchers still observe ${all}`
  return `nobody observes ${unobserved === total ? all : `${unobserved} of ${all}`} now`
}

const toolsIn = ({ tools }: AlertEvent): string => {
  if (tools === undefined) return ''
  const kinds = (['added', 'changed', 'removed'] as const).filter((kind) => tools[kind].length > 0)
  const rest = kinds.reduce((count, kind) => count - tools[kind].length, tools.total)
  const parts = [
    ...kinds.map((kind) => `${kind} ${tools[kind].join(', ')}`),
    ...(rest > 0 ? [`${rest} more`] : []),
    ...(tools.instructions ? ['changed its instructions'] : []),
  ]
  return parts.length === 0 ? '' : `: ${parts.join('; ')}`
}

/** Events about many things come first, so that a shortened list still has them. */
export const byImportance = (events: readonly AlertEvent[]): AlertEvent[] => {
  const isOfOne = ({ type }: AlertEvent): number => Number(type.startsWith('entity.'))
  return [...events].sort((a, b) => isOfOne(a) - isOfOne(b))
}
