/** Parts that the requests of several routes have in common. */

import type { ChangeFilter, Registry, RequestContext } from '@rollcall/core'
import {
  copyOf,
  cutText,
  type EntityId,
  type EntityType,
  fail,
  foldHandle,
  foldText,
  ok,
  parseEntityId,
  quoteText,
  type Result,
} from '@rollcall/protocol'
import type { SchemaOptions } from '@sinclair/typebox'
import type { FastifyRequest } from 'fastify'
import type { EntityFilter } from '../answers/entity-pages.ts'
import { type Field, field, invalidField, type Values, withoutEmpty } from '../routing/fields.ts'
import { inPath } from '../routing/input.ts'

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
  if (id === undefined) return fail('entity_not_found', `${cutText(text, 80)} is not a valid id of an instance`)
  return { ok: true, value: copyOf(id) }
}

export const ID_SEGMENT: Field<string> = field.segment({ description: 'Colons may be percent-encoded.' })

export const HANDLE_SEGMENT: Field<string> = field.convert(field.segment(), (text) => ok(foldHandle(text)))

export const nameInPath = inPath({
  handle: HANDLE_SEGMENT,
  name: field.convert(field.segment(), (text) => ok(foldText(text))),
})

export const entityInPath = inPath({ id: field.convert(ID_SEGMENT, idOfPath) })

/** Chooses among the copies of an entity that several registries have. */
export const REGISTRY_FIELD = field.text(300, { description: 'Name of a linked registry. Looks only there.' })

export const pageLimit = (standard: number, maximum: number): Field<number> =>
  field.alias(field.limit(standard, maximum), 'max_results')

/** Maximum offset of a page. Beyond it, clients must use `cursor` or `after`, which cost less. */
export const OFFSET_MAX = 10_000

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

/** Also finds a service that was removed. */
export const serviceFilter = (
  { catalog, cluster, names }: Registry,
  text: string,
): Result<Pick<ChangeFilter, 'team' | 'name'>> => {
  const found = catalog.find(text)
  if (found.ok) return ok({ team: found.value.developerId, name: found.value.name })
  const [name = '', handle] = text.split('/').reverse()
  if (handle === undefined) return ok({ name })
  const wanted = foldHandle(handle)
  const team = names.holderOf(wanted)?.id ?? cluster.teams.list().find((one) => one.name === wanted)?.id
  return team === undefined ? fail('not_found', `no team has the name ${quoteText(handle)}`) : ok({ team, name })
}
