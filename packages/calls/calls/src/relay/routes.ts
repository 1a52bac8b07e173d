/** The route of the API that tells the address of the relay. */

import { type Route, route } from '@rollcall/module'
import { ok, type RelayAddress } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { NO_RELAY } from '../tunnels/handshake.ts'

export const relayRoute = (address: RelayAddress | undefined): Route =>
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
  })
