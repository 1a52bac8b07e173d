/**
 * `GET /v1/entities/{id}/jwks.json`: the key of an entity as a JSON Web Key Set (RFC 7517), for verifiers of signed HTTP
 * requests (RFC 9421).
 *
 * The set of a deregistered entity is empty. Verifiers then drop its key, whereas they keep it after a 404.
 */

import { entityInPath } from '@rollcall/http'
import { ok, webKeyOf } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Route, route } from '../route.ts'

const KeySchema = Type.Object({
  kty: Type.Literal('OKP'),
  crv: Type.Literal('Ed25519'),
  x: Type.String(),
  kid: Type.String({ description: 'JWK thumbprint (RFC 7638).' }),
  use: Type.Literal('sig'),
})

export const jwksRoutes: readonly Route[] = [
  route({
    id: 'getKeySet',
    endpoint: 'GET /v1/entities/:id/jwks.json',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: entityInPath,
    docs: {
      summary: 'Get the key of an entity as a JSON Web Key Set',
      description: 'Verifies requests that the entity signs by RFC 9421. Empty once the entity is deregistered.',
      tag: 'entities',
      responses: { 200: Type.Object({ keys: Type.Array(KeySchema) }) },
    },
    handler: async ({ context, reply, params }) => {
      const entity = await context.lookup.find(params.id, 'local')
      if (!entity.ok && entity.code !== 'entity_deregistered') return entity
      reply.header('cache-control', 'max-age=300')
      return ok({ keys: entity.ok ? [webKeyOf(entity.value.record.publicKey)] : [] })
    },
  }),
]
