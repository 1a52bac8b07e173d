/** Lists the tokens of the cluster, and revokes them without the cluster key. Only a decision creates one. */

import { changerDenial } from '@rollcall/access'
import { RevokedSchema } from '@rollcall/answers'
import {
  aboutToken,
  type ClusterToken,
  expiresSoon,
  type Principal,
  type Registry,
  type RulePlan,
  revocationProblem,
} from '@rollcall/core'
import { field, inBody, isoTime } from '@rollcall/http'
import { changeRules } from '@rollcall/module'
import { ok, type Result, SCOPES, setRule, TOKEN_ID_CHARS, TOKEN_SUBJECT } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { instancesOfToken, unroutingRoute } from './token-instances.ts'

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
  replaces: Type.Optional(Type.String({ description: 'Id of the token whose successor this is.' })),
  replaced_by: Type.Optional(Type.String({ description: 'Id of its successor.' })),
  first_id: Type.Optional(Type.String({ description: 'Of a successor: the id by which watchers know its caller.' })),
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
  route({
    id: 'revokeToken',
    endpoint: 'POST /v1/cluster/revocations',
    access: 'holder',
    cost: 'write',
    served: 'local',
    body: inBody({ id: field.text(TOKEN_ID_CHARS, { description: 'Id of a token of the cluster.' }) }),
    docs: {
      summary: 'Revoke a token of the cluster, at all nodes',
      description:
        'Requires that token itself, or the token or login of an admin of the cluster. Its instances stay routed.',
      tag: 'node',
      responses: { 200: RevokedSchema },
    },
    handler: async (call) => {
      const { context, request, body } = call
      const outcome = await changeRules(call, () => revocationOf(context.registry, request.principal, body.id))
      if (!outcome.ok || !isOwn(request.principal, body.id)) return outcome
      const { changes, hasMore, unanswered, gone } = await instancesOfToken(context, body.id, { sinceMs: 0, limit: 1 })
      const isKnown = changes.length > 0 || (!hasMore && unanswered.length + gone.length === 0)
      return ok({ ...outcome.value, ...(isKnown && { has_instances: changes.length > 0 }) })
    },
  }),
  unroutingRoute,
]

const isOwn = ({ subject, isLocal }: Principal, id: string): boolean => subject === TOKEN_SUBJECT + id && !isLocal

const revocationOf = (registry: Registry, caller: Principal, id: string): Result<RulePlan> => {
  const [{ tokens }, subject] = [registry.cluster, TOKEN_SUBJECT + id]
  const denial = isOwn(caller, id) ? undefined : changerDenial(registry, caller)
  if (denial !== undefined) return denial
  // The caller may be repeating a revocation that had not spread.
  if (tokens.isRevoked(id)) return ok({ drafts: [], deeds: [] })
  const deed = { action: 'revoke', subject, ...aboutToken(id, tokens.get(id)) }
  const revocation = setRule({ kind: 'revoked_token', tokenId: id, spared: tokens.successorsOf(id) })
  return revocationProblem(tokens, id) ?? ok({ drafts: [revocation], deeds: [deed] })
}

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
  ...(token.replaces && { replaces: token.replaces.id, first_id: token.replaces.firstId }),
  ...(token.replacedBy && { replaced_by: token.replacedBy.id }),
})
