/** Parts that the requests of several routes have in common. */

import type { RequestContext } from '@rollcall/core'
import { type Field, field, inPath, invalidField, type Values, withoutEmpty } from '@rollcall/http'
import {
  copyOf,
  cutText,
  type EntityId,
  type EntityType,
  fail,
  foldHandle,
  ok,
  parseEntityId,
  type Result,
} from '@rollcall/protocol'
import type { SchemaOptions } from '@sinclair/typebox'
import type { FastifyRequest } from 'fastify'
import type { EntityFilter } from '../paging/entity-pages.ts'
import { OFFSET_MAX } from '../settings.ts'

export const requestContext = (request: FastifyRequest): RequestContext => ({
  requestId: request.id,
  // An edge node has signed the address of its caller.
  address: request.forwarded?.address || request.callerAddress,
  caller: request.principal,
})

/** Returns the fields that tell in a log line who sent a request. */
export const loggedCaller = ({ id, callerAddress, principal }: FastifyRequest): Readonly<Record<string, string>> => ({
  requestId: id,
  address: callerAddress,
  by: principal.subject,
})

/**
 * Parses the entity id of the path. An invalid id yields 404, because clients interpret a 404 as "not registered". Copies
 * it, because caches and rate limits store ids longer than URLs, which can have 16 kB.
 */
export const idOfPath = (text: string): Result<EntityId> => {
  const id = parseEntityId(text)
  if (id === undefined) return fail('entity_not_found', `${cutText(text, 80)} is not a valid entity id`)
  return { ok: true, value: copyOf(id) }
}

export const ID_SEGMENT: Field<string> = field.segment({ description: 'Colons may be percent-encoded.' })

export const HANDLE_SEGMENT: Field<string> = field.convert(field.segment(), (text) => ok(foldHandle(text)))

export const entityInPath = inPath({ id: field.convert(ID_SEGMENT, idOfPath) })

export const pageLimit = (standard: number, maximum: number): Field<number> =>
  field.alias(field.limit(standard, maximum), 'max_results')

export const PAGE_OFFSET: Field<number> = field.convert(field.count(), (offset, name) =>
  offset <= OFFSET_MAX
    ? ok(offset)
    : invalidField(name, `at most ${OFFSET_MAX} (beyond it, searches continue with cursor, lists with after)`),
)

export const FILTER_CHARS_MAX = 256

export const AFTER_ENTITY: Field<EntityId | undefined> = field.convert(
  field.text(FILTER_CHARS_MAX, { description: 'Last id of the previous page. Reads lists of any length completely.' }),
  (text, name) => {
    const id = parseEntityId(text)
    return text !== '' && id === undefined ? invalidField(name, 'an entity id') : ok(id)
  },
)

export const entityType = (options: SchemaOptions): Field<EntityType | undefined> =>
  field.choice({ '': undefined, any: undefined, agent: 'agent', service: 'service' }, options)

export const developerHandle = (charsMax: number): Field<string> =>
  field.convert(field.text(charsMax, { description: 'Handle of the developer.' }), (text) =>
    ok(foldHandle(text) || text),
  )

/** Filters of lists, which match whole values. */
export const LIST_FILTERS = {
  category: field.text(FILTER_CHARS_MAX),
  entity_type: entityType({ enum: ['agent', 'service'] }),
  developer_handle: developerHandle(FILTER_CHARS_MAX),
  developer_id: field.text(FILTER_CHARS_MAX),
}

export const listFilterOf = (filters: Values<typeof LIST_FILTERS>): EntityFilter =>
  withoutEmpty({
    type: filters.entity_type,
    category: filters.category,
    developerId: filters.developer_id,
    developerHandle: filters.developer_handle,
  })
