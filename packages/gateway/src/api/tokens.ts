/** `GET /v1/cluster/tokens` lists the tokens of the cluster. Decisions create and revoke them. */
import { type ClusterToken, expiresSoon } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { ok, SCOPES } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'

const TokenSchema = Type.Object({
  id: Type.String(),
  scopes: Type.Array(Type.String({ enum: SCOPES })),
  teams: Type.Array(Type.Object({ developer_id: Type.String(), handle: Type.Optional(Type.String()) })),
  created_at: Type.String({ format: 'date-time' }),
  expires_at: Type.Optional(Type.String({ format: 'date-time' })),
  expires_soon: Type.Optional(
    Type.Boolean({ description: 'True in its last 14 days, or the last fifth of its life if that is shorter.' }),
  ),
  note: Type.String(),
})

export const tokenRoutes: readonly Route[] = [
  route({
    id: 'listTokens',
    endpoint: 'GET /v1/cluster/tokens',
    access: 'admin',
    cost: 'read',
    served: 'local',
    docs: {
      summary: 'List the tokens of the cluster that are not revoked, oldest first',
      description: 'A proof of the cluster key replaces the admin token.',
      tag: 'node',
      responses: { 200: Type.Object({ tokens: Type.Array(TokenSchema) }) },
    },
    isOwner: ({ context }, key) => context.registry.cluster.isClusterKey(key),
    handler: async ({ context }) =>
      ok({ tokens: await Promise.all(context.registry.cluster.tokens.list().map((one) => tokenJson(context, one))) }),
  }),
]

const tokenJson = async (
  { registry, clock }: GatewayContext,
  token: ClusterToken,
): Promise<Static<typeof TokenSchema>> => ({
  id: token.id,
  scopes: [...token.scopes],
  teams: await Promise.all(
    token.teams.map(async (id) => {
      const developer = await registry.developers.get(id)
      const handle = developer.ok ? developer.value.handle : undefined
      return { developer_id: id, ...(handle && { handle }) }
    }),
  ),
  created_at: isoTime(token.createdAtMs),
  ...(token.expiresAtMs && { expires_at: isoTime(token.expiresAtMs) }),
  ...(expiresSoon(token, clock.wallMs()) && { expires_soon: true }),
  note: token.note,
})
