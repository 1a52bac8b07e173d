/**
 * Declares the WebSocket endpoints, and responds to plain GET requests with 426. `sockets/upgrade-handler.ts` handles
 * upgrade requests, with the access that is declared here.
 */

import { BEAT_OUTCOMES, CLOSE_CODES, fail } from '@rollcall/protocol'
import { type Route, route } from '../route.ts'

const CLOSES = Object.entries(CLOSE_CODES)
  .map(([reason, { code, meaning }]) => `${code} ${reason}: ${meaning}`)
  .join(' ')

const SOCKETS = [
  {
    id: 'openEntitySocket',
    endpoint: 'GET /v1/entities/:id/ws',
    isOfZynd: true,
    access: 'public',
    summary: 'Heartbeats of one entity, as sent by Zynd SDKs',
    description: 'Frames {timestamp, signature}. The node sends data frames only if the URL has ?ack=1.',
    tag: 'heartbeat',
  },
  {
    id: 'openHeartbeatSocket',
    endpoint: 'GET /v1/heartbeat',
    isOfZynd: true,
    access: 'public',
    summary: 'Heartbeats of many entities, as documented by Zynd',
    description: 'Frames {type: "heartbeat", agent_id, timestamp, signature}. Each gets an ack or an error.',
    tag: 'heartbeat',
  },
  {
    id: 'openSession',
    endpoint: 'GET /v1/session',
    access: 'public',
    summary: 'Heartbeats of one or many entities, bound to this session',
    description: 'challenge → hello → welcome, then heartbeat and goodbye frames. Each gets an ack or an error.',
    tag: 'heartbeat',
  },
  {
    id: 'openActivitySocket',
    endpoint: 'GET /v1/ws/activity',
    isOfZynd: true,
    access: 'everyone',
    view: 'events',
    summary: 'Registry events in the format of Zynd',
    description: 'The node sends {type, timestamp, data}. The first frame has the type connected.',
    tag: 'events',
  },
] as const

export const socketRoutes: readonly Route[] = SOCKETS.map(({ summary, description, tag, ...rules }) => {
  const outcomes = tag === 'heartbeat' ? ` Outcomes of a heartbeat: ${BEAT_OUTCOMES.join(', ')}.` : ''
  return route({
    ...rules,
    cost: 'read',
    served: 'forwarded',
    hasHead: false,
    docs: { summary, description: `WebSocket. ${description}${outcomes} Close codes: ${CLOSES}`, tag, responses: {} },
    handler: ({ request, reply }) => {
      reply.headers({ upgrade: 'websocket', connection: 'Upgrade' })
      return fail(
        'protocol_incompatible',
        'expected a WebSocket upgrade; proxies must forward the Upgrade and Connection headers',
        {
          missing_headers: request.headers.upgrade === undefined ? ['Upgrade'] : ['Connection'],
        },
      )
    },
  })
})
