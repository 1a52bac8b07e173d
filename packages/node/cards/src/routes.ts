/**
 * The agent card of an entity, exactly as its agent serves it.
 *
 * Clients that build the URL themselves find it at `.well-known/agent-card.json` below a base URL. Response headers
 * describe the card: `X-Card-Signature` is `verified`, `unverified` or `unsigned`, `Age` is in seconds, and
 * `X-Card-Stale: true` marks an expired card of an agent that could not be reached.
 */

import { createHash } from 'node:crypto'
import {
  entityInPath,
  inQuery,
  jsonAnswer,
  nameInPath,
  notModified,
  REGISTRY_FIELD,
  type RouteDocs,
} from '@rollcall/http'
import { type Call, type Located, protocolsSpokenBy, type Route, route } from '@rollcall/module'
import { type EntityId, ok, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'

const CardSchema = Type.Object({}, { additionalProperties: true, description: 'An A2A agent card.' })
const DESCRIPTION =
  'Fetched from the agent and cached for an hour, or less if its Cache-Control says so or the entity is updated. X-Card-Signature is verified (signed with the registered key), unverified (signed with another key) or unsigned. Age is in seconds. X-Card-Stale: true marks an expired card of an agent that could not be reached. A card that contradicts the registration yields card_invalid.'
const CheckSchema = Type.Object({
  protocols: Type.Array(Type.String(), { description: 'Protocols that the entity speaks: mcp, a2a or api.' }),
  signature: Type.Optional(Type.String({ description: 'verified, unverified or unsigned.' })),
  stale: Type.Optional(Type.Boolean({ description: 'The card expired, and the agent could not be reached.' })),
  error: Type.Optional(Type.String({ description: 'Error code of a request for the card.' })),
  message: Type.Optional(Type.String()),
  reason: Type.Optional(Type.String({ description: 'Cause of card_unavailable, such as timeout or status.' })),
})
const docsOf = (summary: string): RouteDocs => ({
  summary,
  description: DESCRIPTION,
  tag: 'entities',
  responses: { 200: CardSchema },
})

const inRegistry = inQuery({ registry: REGISTRY_FIELD })

const sendCardOfId = async (
  call: Call<{ readonly id: EntityId }, { readonly registry: string }>,
): Promise<Result<unknown>> => {
  const found = await call.context.finder.entity(call, call.params.id, { ...call.query, federated: true })
  return found.ok ? sendCard(call, found.value) : found
}

export const cardRoutes: readonly Route[] = [
  route({
    id: 'getCard',
    endpoint: 'GET /v1/entities/:id/card',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: entityInPath,
    query: inRegistry,
    docs: docsOf('Get the card of an entity, as its agent serves it'),
    handler: sendCardOfId,
  }),
  route({
    id: 'getAgentCard',
    endpoint: 'GET /v1/entities/:id/.well-known/agent-card.json',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: entityInPath,
    query: inRegistry,
    docs: docsOf('Get the card of an entity, for clients that are given /v1/entities/{id}/'),
    handler: sendCardOfId,
  }),
  // Lets clients ask whether there is a card without an error status, which browsers report to their console.
  route({
    id: 'checkCard',
    endpoint: 'GET /v1/entities/:id/card/check',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: entityInPath,
    query: inRegistry,
    docs: {
      summary: 'Check the card of an entity',
      description: 'Also answers with 200 if there is no valid card. `error` then has the code.',
      tag: 'entities',
      responses: { 200: CheckSchema },
    },
    handler: async ({ context, request, params, query }) => {
      const { cards } = context.ports
      const located = await context.finder.entity({ context, request }, params.id, { ...query, federated: true })
      if (!located.ok) return located
      const { entity } = located.value
      const found = await cards.get(entity, request.callerAddress)
      // A card that was fetched just now counts.
      const protocols = protocolsSpokenBy(entity, cards)
      if (!found.ok) return ok({ protocols, error: found.code, message: found.message, reason: found.details?.reason })
      return ok({ protocols, signature: found.value.signature, stale: found.value.isStale })
    },
  }),
  route({
    id: 'getAgentCardByName',
    endpoint: 'GET /a2a/:handle/:name/.well-known/agent-card.json',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: nameInPath,
    docs: docsOf('Get the card of a named entity, for clients that are given /a2a/{handle}/{name}/'),
    handler: (call) => {
      const found = call.context.finder.named(call.params)
      return found.ok ? sendCard(call, { entity: found.value }) : found
    },
  }),
]

const sendCard = async ({ context, request, reply }: Call, { entity, origin }: Located): Promise<Result<unknown>> => {
  const found = await context.ports.cards.get(entity, request.callerAddress)
  if (!found.ok) return found

  const { text, signature, ageSeconds, maxAgeSeconds, isStale } = found.value
  const etag = `"${createHash('sha256').update(text).digest('base64url')}"`
  const rule = maxAgeSeconds === 0 ? 'no-cache' : `max-age=${Math.min(60, Math.ceil(maxAgeSeconds))}`
  // A proxy would give its copy to callers that may not use the link (X8).
  reply.header('cache-control', origin === undefined ? rule : 'no-store').header('etag', etag)
  reply.header('age', ageSeconds).header('x-card-signature', signature)
  if (isStale) reply.header('x-card-stale', 'true')
  if (request.headers['if-none-match']?.includes(etag)) return notModified(reply)
  return jsonAnswer(reply, text)
}
