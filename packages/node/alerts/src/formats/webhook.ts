/** Standard Webhooks, with signatures of the version `v1`. */

import { createHmac } from 'node:crypto'
import { typeOf } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import type { Format, RenderContext } from './format.ts'
import { byImportance, causeIn, iso, linkOf, type Message, type Rendered, sentenceOf } from './message.ts'

/** Events that a message describes in full. Further ones have only id, type, subject and name. */
export const DESCRIBED_MAX = 50

const render = ({ id, events, isShort }: Message, { secret, nowMs, nodeUrl }: RenderContext): Rendered => {
  const [first] = events
  const types = new Set(events.map(typeOf))
  const described = new Set(byImportance(events).slice(0, isShort ? DESCRIBED_MAX / 5 : DESCRIBED_MAX))
  const listed = isShort ? events.filter((event) => described.has(event)) : events
  const body = JSON.stringify({
    type: types.size > 1 ? 'group' : first && typeOf(first),
    timestamp: iso(first?.atMs ?? nowMs),
    data: {
      event_ids: events.map((event) => event.id),
      events: listed.map((event) => (described.has(event) ? inFull(event, nodeUrl) : inBrief(event))),
    },
  })
  const timestamp = String(Math.floor(nowMs / 1_000))
  const signatures = (secret.match(/\S+/g) ?? []).map((one) => {
    const key = Buffer.from(one.replace(/^whsec_/, ''), 'base64')
    return `v1,${createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')}`
  })
  const signature = signatures.length === 0 ? {} : { 'webhook-signature': signatures.join(' ') }
  return { headers: { 'webhook-id': id, 'webhook-timestamp': timestamp, ...signature }, body }
}

export const webhook: Format = { render }

const inBrief = (event: AlertEvent): object => ({
  id: event.id,
  type: typeOf(event),
  subject: event.subject,
  name: event.name,
})

const inFull = (event: AlertEvent, nodeUrl: string): object => ({
  ...inBrief(event),
  text: sentenceOf(event),
  timestamp: iso(event.atMs),
  since: event.sinceMs === undefined ? undefined : iso(event.sinceMs),
  url: linkOf(event, nodeUrl),
  reason: event.reason,
  cause: causeIn(event),
  remedy: event.remedy,
  severity: event.severity,
  nodes: event.nodes,
  ends: event.ends,
  address: event.address,
  container: event.container,
  service_id: event.serviceId,
  developer_id: event.team,
  developer_handle: event.handle,
  labels: event.labels?.map(([key, value]) => `${key}:${value}`),
  healthy: event.healthy,
  failed: event.failed,
  total: event.total,
  unobserved: event.unobserved,
  tools: event.tools,
  tools_hash: event.toolsHash,
  previous_tools_hash: event.previousToolsHash,
})
