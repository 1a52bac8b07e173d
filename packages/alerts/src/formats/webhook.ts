/** Standard Webhooks, with signatures of the version `v1`. */
import { createHmac } from 'node:crypto'
import type { AlertEvent } from '../ledger/rows.ts'
import type { Format, RenderContext } from './format.ts'
import { byImportance, iso, type Message, type Rendered, sentenceOf } from './message.ts'

/** Events that a message describes in full. Further ones have only id, type, subject and name. */
const DESCRIBED_MAX = 50

const render = ({ id, events, isShort }: Message, { secret, nowMs }: RenderContext): Rendered => {
  const [first] = events
  const described = new Set(byImportance(events).slice(0, isShort ? DESCRIBED_MAX / 5 : DESCRIBED_MAX))
  const listed = isShort ? events.filter((event) => described.has(event)) : events
  const body = JSON.stringify({
    type: events.every(({ type }) => type === first?.type) ? first?.type : 'group',
    timestamp: iso(first?.atMs ?? nowMs),
    data: {
      event_ids: events.map((event) => event.id),
      events: listed.map((event) => (described.has(event) ? inFull(event) : inBrief(event))),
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

const inBrief = ({ id, type, subject, name }: AlertEvent): object => ({ id, type, subject, name })

const inFull = (event: AlertEvent): object => ({
  ...inBrief(event),
  text: sentenceOf(event),
  timestamp: iso(event.atMs),
  since: event.sinceMs === undefined ? undefined : iso(event.sinceMs),
  reason: event.reason,
  service_id: event.serviceId,
  developer_id: event.team,
  developer_handle: event.handle,
  labels: event.labels?.map(([key, value]) => `${key}:${value}`),
  healthy: event.healthy,
  failed: event.failed,
  tools_hash: event.toolsHash,
  previous_tools_hash: event.previousToolsHash,
})
