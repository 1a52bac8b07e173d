/** `POST /v1/network/peers`: makes this node dial another one until it stops. Requires an admin token. */

import { field, inBody, requestContext } from '@rollcall/http'
import { fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayInit } from '../init.ts'
import { type Route, route } from '../route.ts'

const ADDRESS_CHARS_MAX = 512

const NO_PEERS = 'adding peers over HTTP is not enabled on this node'

const AddedSchema = Type.Object({ node_id: Type.String(), address: Type.String(), message: Type.String() })

export const peersRoutes = ({ addPeer }: GatewayInit): readonly Route[] => [
  route({
    id: 'addPeer',
    endpoint: 'POST /v1/network/peers',
    access: 'admin',
    cost: 'read',
    served: 'local',
    disabled: addPeer === undefined ? NO_PEERS : undefined,
    body: inBody({ address: { ...field.text(ADDRESS_CHARS_MAX), schema: Type.String() } }),
    docs: {
      summary: 'Dial another node',
      description:
        'Requires an admin token in Authorization: Bearer. The address is a multiaddr that ends in /p2p/ and the id of the node. The node dials it until it stops. For a permanent peer, use mesh.join.',
      tag: 'node',
      responses: { 201: AddedSchema },
    },
    handler: ({ context, request, body: { address } }) => {
      const added = addPeer?.(address) ?? fail('not_found', NO_PEERS)
      if (!added.ok) return added
      context.log.info('peer added by an admin', { requestId: request.id, address })
      context.registry.audit.record(
        { action: 'add_peer', subject: added.value, name: added.value },
        requestContext(request),
      )
      return ok({ node_id: added.value, address, message: 'dialing the node' })
    },
  }),
]
