import { type Field, inBody, isoTime, mapResult, requestContext } from '@rollcall/http'
import { fail, fromBase64, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Route, route } from '../route.ts'

const BANS_MAX = 1_000

const BansSchema = Type.Object({
  bans: Type.Array(Type.Object({ id: Type.String(), banned_at: Type.String({ format: 'date-time' }) })),
  total: Type.Integer(),
})

const DecidedSchema = Type.Object({ kind: Type.String(), subjects: Type.Integer(), decision_id: Type.String() })

const DECISION: Field<Uint8Array> = {
  schema: Type.String({ description: 'Base64.' }),
  read: (text) => {
    const decision = typeof text === 'string' ? fromBase64(text) : undefined
    return decision === undefined ? fail('malformed', 'invalid body: expected {"decision": base64}') : ok(decision)
  },
}

export const decisionsRoutes: readonly Route[] = [
  route({
    id: 'listBans',
    endpoint: 'GET /v1/cluster/bans',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: {
      summary: 'List banned nodes, entities and developers, newest first',
      description: `Returns at most ${BANS_MAX} bans.`,
      tag: 'node',
      responses: { 200: BansSchema },
    },
    handler: ({ context }) => {
      const bans = context.registry.cluster.bans()
      const newest = bans.slice(0, BANS_MAX)
      return ok({
        bans: newest.map(({ subject, bannedAtMs }) => ({ id: subject, banned_at: isoTime(bannedAtMs) })),
        total: bans.length,
      })
    },
  }),
  route({
    id: 'submitDecision',
    endpoint: 'POST /v1/cluster/decisions',
    access: 'signed_body',
    cost: 'read',
    served: 'forwarded',
    body: inBody({ decision: DECISION }, 'empty'),
    docs: {
      summary: 'Remove or ban nodes, entities or developers',
      description:
        'The cluster key signs the decision, so no token is required. `rollcall cluster remove`, `rollcall ban` and `rollcall unban` create one. Gossip carries it to every node.',
      tag: 'node',
      responses: { 200: DecidedSchema },
    },
    handler: async ({ context, request, body }) =>
      mapResult(
        await context.registry.cluster.decide(body.decision, requestContext(request)),
        ({ kind, subjects, id }) => ({
          kind,
          subjects: subjects.length,
          decision_id: id,
        }),
      ),
  }),
]
