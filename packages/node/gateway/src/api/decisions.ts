import { ConfirmationSchema } from '@rollcall/answers'
import { type Field, inBody, isoTime, requestContext } from '@rollcall/http'
import { confirmationJson } from '@rollcall/module'
import { fail, fromBase64, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Route, route } from '../route.ts'

const BANS_MAX = 1_000

const BansSchema = Type.Object({
  bans: Type.Array(Type.Object({ id: Type.String(), banned_at: Type.String({ format: 'date-time' }) })),
  total: Type.Integer(),
})

const DecidedSchema = Type.Object({
  kind: Type.String(),
  subjects: Type.Integer(),
  decision_id: Type.String(),
  ...ConfirmationSchema.properties,
})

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
    takesContents: true,
    body: inBody({ decision: DECISION }, 'empty'),
    docs: {
      summary: 'Remove or ban nodes, entities or developers',
      description:
        'The cluster key signs the decision, so no token is required. `rollcall cluster remove`, `rollcall ban` and `rollcall unban` create one. The answer waits up to 2 s for the other nodes.',
      tag: 'node',
      responses: { 200: DecidedSchema },
    },
    handler: async ({ context, request, body }) => {
      const { cluster } = context.registry
      const decided = await cluster.decide(body.decision, requestContext(request))
      if (!decided.ok && decided.details?.revoked !== true) return decided
      const confirmation = confirmationJson(await cluster.confirmation())
      // Whoever repeats a revocation wants to know whether it has spread by now.
      if (!decided.ok) return fail(decided.code, decided.message, { ...decided.details, ...confirmation })
      const { kind, subjects, id } = decided.value
      return ok({ kind, subjects: subjects.length, decision_id: id, ...confirmation })
    },
  }),
]
