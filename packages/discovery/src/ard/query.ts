/** Fields of the requests of ARD. */

import { AnyObject, type Field, field } from '@rollcall/gateway'
import {
  fail,
  isJsonObject,
  type Json,
  type JsonObject,
  LIMITS,
  ok,
  type Result,
  type Status,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { PAGE_CURSOR } from '../find.ts'

const TEXT = field.text(1_000)
const FACETS_MAX = 10
/** Fields of a filter. Every filter and facet is compared with up to a thousand entries. */
const FIELDS_MAX = 10
const FIELD_CHARS_MAX = 64

export interface CatalogQuery {
  readonly text: string
  readonly status: Status | 'any'
  readonly filter: JsonObject
}

const readQuery = (given: Json | undefined): Result<CatalogQuery> => {
  const query = isJsonObject(given) ? given : {}
  const text = TEXT.read(query.text ?? undefined, 'text')
  if (!text.ok) return text
  const { 'metadata.status': status, ...filter } = isJsonObject(query.filter) ? query.filter : {}
  const problem = filterProblem(filter)
  if (problem !== undefined) return fail('validation_failed', `invalid query.filter: ${problem}`)
  const [wanted] = textsOf(status)
  return ok({ text: text.value, status: wanted === 'inactive' || wanted === 'any' ? wanted : 'active', filter })
}

const filterProblem = (filter: JsonObject): string | undefined => {
  const fields = Object.entries(filter)
  if (fields.length > FIELDS_MAX) return `expected at most ${FIELDS_MAX} fields, got ${fields.length}`
  if (fields.some(([field]) => field.length > FIELD_CHARS_MAX))
    return `expected names of at most ${FIELD_CHARS_MAX} characters`
  const { queryFilterValuesMax: valuesMax } = LIMITS
  return fields.some(([, wanted]) => textsOf(wanted).length > valuesMax)
    ? `expected at most ${valuesMax} values per field`
    : undefined
}

export const textsOf = (value: Json | undefined): readonly string[] =>
  [value].flat().filter((one): one is string => typeof one === 'string')

const QUERY: Field<CatalogQuery> = {
  schema: Type.Optional(Type.Object({ text: Type.Optional(Type.String()), filter: Type.Optional(AnyObject) })),
  read: readQuery,
}

/** Facets by their field, because each field is counted once however often it is named. */
const FACETS: Field<ReadonlyMap<string, JsonObject>> = {
  schema: Type.Optional(AnyObject),
  read: (resultType) => {
    const facets = isJsonObject(resultType) && Array.isArray(resultType.facets) ? resultType.facets : []
    const counted = new Map<string, JsonObject>()
    for (const facet of facets.slice(0, FACETS_MAX)) {
      if (isJsonObject(facet) && typeof facet.field === 'string' && facet.field.length <= FIELD_CHARS_MAX)
        counted.set(facet.field, facet)
    }
    return ok(counted)
  },
}

export const CATALOG_PAGE = { pageSize: field.limit(10, 100), pageToken: PAGE_CURSOR }

export const CATALOG_SEARCH = {
  query: field.convert(QUERY, (query) =>
    query.text === '' ? fail('validation_failed', 'query.text is required') : ok(query),
  ),
  ...CATALOG_PAGE,
  federation: { schema: Type.Optional(Type.String()), read: (value) => ok(value) } satisfies Field<Json | undefined>,
}

export const CATALOG_EXPLORATION = { query: QUERY, resultType: FACETS }
