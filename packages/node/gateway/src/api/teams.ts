/** `GET /v1/teams` lists the managed teams. A decision makes a developer one (P6). */
import type { ManagedTeam } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { ok } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'

const TeamSchema = Type.Object({
  name: Type.String(),
  developer_id: Type.String(),
  holds_name: Type.Boolean({ description: 'False if its handle was released, or an older claim has won.' }),
  services: Type.Integer(),
  entities: Type.Integer(),
  tokens: Type.Integer({ description: 'Those that are neither revoked nor expired.' }),
  created_at: Type.String({ format: 'date-time' }),
})

export const teamRoutes: readonly Route[] = [
  route({
    id: 'listTeams',
    endpoint: 'GET /v1/teams',
    access: 'everyone',
    admitsScope: 'check',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    docs: {
      summary: 'List the managed teams by name',
      tag: 'developers',
      responses: { 200: Type.Object({ teams: Type.Array(TeamSchema) }) },
    },
    handler: async ({ context }) => {
      const { cluster, names } = context.registry
      const nowMs = context.clock.wallMs()
      const live = cluster.tokens.list().filter(({ expiresAtMs }) => expiresAtMs === undefined || expiresAtMs > nowMs)
      const tokens = new Map<string, number>()
      for (const id of live.flatMap(({ teams }) => teams)) tokens.set(id, (tokens.get(id) ?? 0) + 1)
      // `rollcall remove` leaves the tokens, with which the team can return.
      const exists = ({ id, sinceMs }: ManagedTeam): boolean =>
        !cluster.voids(id, sinceMs) || tokens.has(id) || names.handleOf(id) !== undefined
      const teams = cluster.teams.list().filter(exists)
      return ok({ teams: await Promise.all(teams.map((team) => teamJson(context, team, tokens.get(team.id) ?? 0))) })
    },
  }),
]

const teamJson = async (
  { registry }: GatewayContext,
  { id, name, sinceMs }: ManagedTeam,
  tokens: number,
): Promise<Static<typeof TeamSchema>> => {
  const developer = await registry.developers.get(id)
  return {
    name,
    developer_id: id,
    holds_name: registry.names.handleOf(id) === name,
    services: registry.catalog.declared({ developerId: id, offset: 0, limit: 0 }).total,
    entities: developer.ok ? developer.value.entities : 0,
    tokens,
    created_at: isoTime(sinceMs),
  }
}
