/** The routes of the API for the relay: its address, and the socket for tunnels. */

import { type Route, route } from '@rollcall/gateway'
import { type Failure, fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Relay } from './relay.ts'

const NO_RELAY: Failure = fail('not_found', 'this node has no relay; set relay.listen')

export const relayRoutes = (relay: Relay | undefined): readonly Route[] => [
  route({
    id: 'getRelay',
    endpoint: 'GET /v1/relay',
    access: 'public',
    cost: 'read',
    served: 'local',
    docs: {
      summary: 'Address of the relay of this node',
      description: 'Fails with not_found if the node has no relay.',
      tag: 'node',
      responses: {
        200: Type.Object({
          url: Type.String({ description: 'Origin of the relay.' }),
          domain: Type.String({ description: 'Domain below which each agent has a host name, or empty.' }),
        }),
      },
    },
    handler: () => (relay === undefined ? NO_RELAY : ok(relay.address)),
  }),
  route({
    id: 'openTunnel',
    endpoint: 'GET /v1/tunnel',
    access: 'public',
    cost: 'read',
    served: 'local',
    hasHead: false,
    upgrade: (...upgrade) => (relay === undefined ? NO_RELAY : relay.acceptTunnel(...upgrade)),
    docs: {
      summary: 'Tunnel through which the relay calls an exposed agent',
      description:
        'WebSocket. challenge → hello, signed by the entity → welcome. Binary messages then carry HTTP/2, in which the node is the client.',
      tag: 'heartbeat',
      responses: {},
    },
    handler: ({ reply }) => {
      reply.headers({ upgrade: 'websocket', connection: 'Upgrade' })
      return fail(
        'protocol_incompatible',
        'expected a WebSocket upgrade; proxies must forward the Upgrade and Connection headers',
      )
    },
  }),
]
