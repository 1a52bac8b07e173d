/** The routes of the API for the relay: its address, and the sockets for tunnels. */

import { type Call, type Route, route } from '@rollcall/module'
import { type Failure, fail, ok, type RelayAddress } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Relay } from '../tunnels/tunnels.ts'
import { NO_RELAY } from '../tunnels/handshake.ts'

const SOCKET = {
  access: 'public',
  cost: 'read',
  served: 'local',
  hasHead: false,
  handler: ({ reply }: Call): Failure => {
    reply.headers({ upgrade: 'websocket', connection: 'Upgrade' })
    return fail(
      'protocol_incompatible',
      'expected a WebSocket upgrade; proxies must forward the Upgrade and Connection headers',
    )
  },
} as const

export const relayRoutes = (relay: Relay, address: RelayAddress | undefined): readonly Route[] => [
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
    handler: () => (address === undefined ? NO_RELAY : ok(address)),
  }),
  route({
    ...SOCKET,
    id: 'openTunnel',
    endpoint: 'GET /v1/tunnel',
    upgrade: (...upgrade) => (address === undefined ? NO_RELAY : relay.acceptTunnel(...upgrade)),
    docs: {
      summary: 'Tunnel through which the relay calls an exposed agent',
      description:
        'WebSocket. challenge → hello, signed by the entity → welcome. Binary messages then carry HTTP/2, in which the node is the client.',
      tag: 'heartbeat',
      responses: {},
    },
  }),
  route({
    ...SOCKET,
    id: 'openCallTunnel',
    endpoint: 'GET /v1/calls/tunnel',
    upgrade: (...upgrade) => relay.acceptTunnel(...upgrade),
    docs: {
      summary: 'Tunnel through which nodes call the tools that a watcher offers for a team',
      description: 'Like /v1/tunnel, with a token of the team and its id in the hello. It needs no relay.listen.',
      tag: 'heartbeat',
      responses: {},
    },
  }),
]
