/** `GET /v1/tombstones`: deregistered entities and developers. They use capacity until an operator removes them. */

import { type Field, inQuery, invalidField, isoTime, pageLimit } from '@rollcall/http'
import { type EntityId, ok, parseEntryId } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Route, route } from '../route.ts'

const LIMIT_MAX = 1_000

const TombstonesSchema = Type.Object({
  tombstones: Type.Array(
    Type.Object({ entity_id: Type.String(), deregistered_at: Type.String({ format: 'date-time' }) }),
  ),
})

const AFTER: Field<EntityId | undefined> = {
  schema: Type.Optional(Type.String({ description: 'Last id of the previous page.' })),
  read: (value, name) => {
    const id = typeof value === 'string' ? parseEntryId(value) : undefined
    return value !== undefined && id === undefined ? invalidField(name, 'an id') : ok(id)
  },
}

export const tombstoneRoutes: readonly Route[] = [
  route({
    id: 'listTombstones',
    endpoint: 'GET /v1/tombstones',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: inQuery({ limit: pageLimit(LIMIT_MAX, LIMIT_MAX), after: AFTER }),
    docs: {
      summary: 'List deregistered entities and developers, ordered by id',
      tag: 'entities',
      responses: { 200: TombstonesSchema },
    },
    handler: ({ context, query }) =>
      ok({
        tombstones: context.registry.entities
          .tombstones(query)
          .map(({ id, deregisteredAtMs }) => ({ entity_id: id, deregistered_at: isoTime(deregisteredAtMs) })),
      }),
  }),
]
