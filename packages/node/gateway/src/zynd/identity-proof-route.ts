import { ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayInit } from '../init.ts'
import { type Route, route } from '../route.ts'
import { IdentityProver } from './identity-proof.ts'

const Time = Type.String({ format: 'date-time' })
export const IdentityProofSchema = Type.Object({
  type: Type.Literal('registry-identity-proof'),
  version: Type.String(),
  domain: Type.String({ description: 'Host of the public URL of this node.' }),
  registry_id: Type.String(),
  ed25519_public_key: Type.String(),
  tls_spki_fingerprint: Type.String({ description: 'sha256: and hexadecimal digits; empty for plain HTTP.' }),
  issued_at: Time,
  expires_at: Time,
  signature: Type.String({ description: 'Signature over the canonical JSON of all other fields.' }),
})

export const identityProofRoutes = (init: GatewayInit): readonly Route[] => {
  const prover = new IdentityProver(init)
  return [
    route({
      id: 'getIdentityProof',
      endpoint: 'GET /.well-known/zynd-registry.json',
      isOfZynd: true,
      access: 'everyone',
      cost: 'read',
      served: 'local',
      docs: {
        summary: 'Get the signed binding of the domain of this node to its key',
        tag: 'node',
        responses: { 200: IdentityProofSchema },
      },
      handler: () => ok(prover.proof()),
    }),
  ]
}
