/**
 * Parses search requests from the bodies of Zynd's clients and from query strings (zynd-wire.md §4.2). Accepts unknown
 * fields for compatibility with newer clients; the answer names them.
 */

import {
  bodyText,
  developerHandle,
  entityType,
  field,
  mapResult,
  noJsonObject,
  PAGE_OFFSET,
  parseFields,
  SELECTOR_FIELDS,
  schemaOfFields,
  type Values,
  withoutEmpty,
} from '@rollcall/http'
import type { SearchInput } from '@rollcall/module'
import {
  copyOf,
  cutText,
  type JsonObject,
  LIMITS,
  ok,
  parseEntityId,
  parseFqan,
  parseServiceId,
  type Result,
  type SearchRequest,
  type Status,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyRequest } from 'fastify'
import type { Input } from '../route.ts'

export interface SearchCaps {
  readonly defaultLimit: number
  /** Upper bound of `limit`. Larger values are reduced to it. */
  readonly maxLimit: number
}

const IGNORED_MAX = 10
const IGNORED_CHARS_MAX = 64

/** Returns the names of the first fields that a search does not read, shortened. */
const ignoredFields = (fields: JsonObject): string[] =>
  Object.keys(fields)
    .filter((name) => !SEARCH_FIELDS.has(name))
    .slice(0, IGNORED_MAX)
    .map((name) => cutText(name, IGNORED_CHARS_MAX))

const CURSOR_CHARS_MAX = 2048
const STATUS: Readonly<Record<string, Status | 'any'>> = {
  '': 'active',
  online: 'active',
  active: 'active',
  offline: 'inactive',
  inactive: 'inactive',
  any: 'any',
  all: 'any',
}
const TARGET = {
  query: field.alias(
    field.text(LIMITS.queryCharsMax, {
      description:
        'Search terms; empty lists all entities. An entity id matches that entity with any status. The id or handle/name of a service matches its instances.',
    }),
    'q',
  ),
  fqan: field.text(LIMITS.queryCharsMax, {
    description: 'Fully qualified name in any notation, or an entity id. Matches entities with any status.',
  }),
  limit: field.alias(field.count(), 'max_results'),
  offset: PAGE_OFFSET,
  enrich: field.flag({ description: 'Includes the cards that are cached or arrive within the time limit.' }),
  federated: field.flag({ description: 'Also searches the linked registries that the caller may use.' }),
}

const IMPLIED = field.flag({
  description: 'With group=service: the watched entries of an implied service are one result too.',
})

/** A lookup by id or name ignores these fields, also if they are invalid. */
const FILTERS = {
  status: field.choice(STATUS, { description: 'online or active (default), offline or inactive, or any.' }),
  include_inactive: field.flag(),
  entity_type: field.alias(entityType({ description: 'agent or service.' }), 'type'),
  category: {
    ...field.labels(),
    schema: Type.Optional(
      Type.String({ description: 'Matches entities of this category, or of any of its parts between commas.' }),
    ),
  },
  name: field.text(LIMITS.queryCharsMax, { description: 'Matches entities with this name, ignoring case.' }),
  tool: field.text(LIMITS.toolNameCharsMax, {
    description: 'Matches entities with a tool or skill of this name, ignoring case.',
  }),
  developer_id: field.text(LIMITS.categoryCharsMax),
  developer_handle: developerHandle(LIMITS.nameCharsMax),
  cursor: field.text(CURSOR_CHARS_MAX, { description: 'next_cursor of the previous response.' }),
  tags: field.alias(field.labels({ description: 'Matches entities with any of these tags, ignoring case.' }), 'tag'),
  all_tags: SELECTOR_FIELDS.all_tags,
  version: SELECTOR_FIELDS.version,
  label: SELECTOR_FIELDS.label,
  service: field.text(LIMITS.queryCharsMax, {
    description: 'Only instances of the service with this id, handle/name or name.',
  }),
  standalone: field.flag({ description: 'Only entities that belong to no service.' }),
  group: field.choice(
    { '': undefined, none: undefined, service: 'service' },
    { description: 'service: all matching instances of a service are one result.' },
  ),
  skills: field.alias(field.words({ description: 'Raises the score of entities with these skills.' }), 'skill'),
}

const SearchSchema = schemaOfFields({ ...TARGET, implied: IMPLIED, ...FILTERS })

/** Names and aliases of all fields that a search reads. */
export const SEARCH_FIELDS: ReadonlySet<string> = new Set(Object.keys(SearchSchema.properties))

export const parseSearch = (fields: JsonObject, caps: SearchCaps): Result<SearchInput> => {
  const target = parseFields(TARGET, fields)
  if (!target.ok) return target
  const { query, fqan, offset } = target.value
  const serviceId = parseServiceId(fqan)
  const text = serviceId ?? query
  // Zynd's SDKs send a bare entity id in either field and expect exactly that entity (zynd-wire.md §4.2).
  const id = parseEntityId(fqan === '' ? text : fqan)
  if (id !== undefined) return ok({ kind: 'id', id: copyOf(id), offset })
  if (fqan !== '' && serviceId === undefined) {
    const name = parseFqan(fqan)
    return ok(
      name === undefined ? { kind: 'nothing', offset } : { kind: 'name', handle: name.handle, name: name.name, offset },
    )
  }
  const limit = Math.min(target.value.limit || caps.defaultLimit, caps.maxLimit)
  return mapResult(parseFields(FILTERS, fields), (filters) => ({
    kind: 'search',
    request: { text, limit, offset, ...filtersOf(filters) },
  }))
}

const filtersOf = (filters: Values<typeof FILTERS>): Omit<SearchRequest, 'text' | 'limit' | 'offset'> => ({
  status: filters.include_inactive ? 'any' : filters.status,
  ...withoutEmpty({
    categories: filters.category,
    tags: filters.tags,
    allTags: filters.all_tags,
    version: filters.version,
    labels: filters.label,
    service: filters.service,
    isStandalone: filters.standalone || undefined,
    group: filters.group,
    skills: filters.skills,
    type: filters.entity_type,
    name: filters.name,
    tool: filters.tool,
    developerId: filters.developer_id,
    developerHandle: filters.developer_handle,
    cursor: filters.cursor,
  }),
})

export interface ParsedSearch {
  readonly input: SearchInput
  readonly hasCards: boolean
  readonly isFederated: boolean
  readonly groupsImplied: boolean
  readonly ignored: readonly string[]
}

/** Reads a search from the fields that `fieldsOf` finds in a request. */
export const searchIn = (fieldsOf: (request: FastifyRequest) => JsonObject | undefined): Input<ParsedSearch> => ({
  schema: () => SearchSchema,
  read: (request, { settings }) => {
    const fields = fieldsOf(request)
    if (fields === undefined) return noJsonObject(bodyText(request))
    const enrich = TARGET.enrich.read(fields.enrich, 'enrich')
    const federated = TARGET.federated.read(fields.federated, 'federated')
    const implied = IMPLIED.read(fields.implied, 'implied')
    const input = parseSearch(fields, {
      defaultLimit: settings.search.defaultLimit,
      maxLimit: settings.search.maxLimit,
    })
    return mapResult(input, (input) => ({
      input,
      hasCards: enrich.ok && enrich.value,
      isFederated: federated.ok && federated.value,
      groupsImplied: implied.ok && implied.value && fields.group === 'service',
      ignored: ignoredFields(fields),
    }))
  },
})
