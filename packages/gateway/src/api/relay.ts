/** What the API knows of the relay: its address, the socket for tunnels, and the way to the cards of exposed agents. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import { type EntityId, type Failure, fail, ok, type RelayAddress, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Route, route } from '../routing/route.ts'

export type RelayedAnswer = Readable & {
  readonly statusCode?: number | undefined
  readonly headers: IncomingHttpHeaders
}

export interface RelayPort {
  readonly address: RelayAddress
  /** Takes over the upgrade of a tunnel, unless it returns a failure. */
  acceptTunnel(request: IncomingMessage, socket: Duplex, head: Buffer, address: string): Failure | undefined
  requestCard(agent: EntityId, path: string, signal: AbortSignal): Promise<Result<RelayedAnswer>>
}

export const NO_RELAY: Failure = fail('not_found', 'this node has no relay; set relay.listen')

export const relayRoutes = (relay: RelayPort | undefined): readonly Route[] => [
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
