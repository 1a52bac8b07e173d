/** Tells `rollcall call` which callable service has proven to be the same agent as an entity that lists itself (R14). */
import { field, inQuery } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { type EntityId, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { SameAgents } from '../services/same-agents.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'

export const standInRoute = (sameAgents: SameAgents): Route =>
  route({
    id: 'getStandIn',
    endpoint: 'GET /v1/calls/stand-in',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    docs: {
      summary: 'Find the callable service of an agent that also registers itself',
      tag: 'search',
      responses: {
        200: Type.Object({ service_id: Type.Optional(Type.String({ description: 'Absent if it has none.' })) }),
      },
    },
    query: inQuery({ id: field.text(ID_CHARS_MAX, { description: "Id of the agent's own entry." }) }),
    handler: async ({ context: { registry }, query }) => {
      const entity = (await sameAgents.standIns()).get(query.id as EntityId)
      const service = entity && registry.catalog.of(entity.id)
      return ok(service ? { service_id: service.id } : {})
    },
  })
