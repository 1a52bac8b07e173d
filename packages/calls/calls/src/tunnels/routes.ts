/** The sockets at which watchers and exposed agents open their tunnels. */
import { type Call, type Route, route } from '@rollcall/module'
import { type Failure, fail, type RelayAddress } from '@rollcall/protocol'
import { NO_RELAY } from './handshake.ts'
import type { Tunnels } from './tunnels.ts'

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

export const tunnelRoutes = (tunnels: Tunnels, address: RelayAddress | undefined): readonly Route[] => [
  route({
    ...SOCKET,
    id: 'openTunnel',
    endpoint: 'GET /v1/tunnel',
    upgrade: (...upgrade) => (address === undefined ? NO_RELAY : tunnels.accept(...upgrade)),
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
    upgrade: (...upgrade) => tunnels.accept(...upgrade),
    docs: {
      summary: 'Tunnel through which nodes call the tools that a watcher offers for a team',
      description: 'Like /v1/tunnel, with a token of the team and its id in the hello. It needs no relay.listen.',
      tag: 'heartbeat',
      responses: {},
    },
  }),
]
