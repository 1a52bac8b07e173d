/** Fields of the requests of ARD. */

import { AnyObject, type Input } from '@rollcall/gateway'
import { bodyText, type Field, field, unknownNames } from '@rollcall/http'
import {
  type Failure,
  fail,
  foldText,
  isJsonObject,
  type Json,
  type JsonObject,
  type Label,
  LIMITS,
  ok,
  parseJsonObject,
  parseLabel,
  quoteText,
  type Result,
  type Status,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { PAGE_CURSOR } from '../find.ts'
import { parseListFilter } from './list-filter.ts'

const TEXT = field.text(1_000)
const FACETS_MAX = 10
/** Fields of a filter. Every filter and facet is compared with up to a thousand entries. */
const FIELDS_MAX = 10
const FIELD_CHARS_MAX = 64
const STATUSES = ['active', 'inactive', 'any'] as const

export interface CatalogQuery {
  readonly text: string
  readonly status: Status | 'any'
  readonly filter: JsonObject
  /** Parts of the filter that search applies, so that rare matches are not beyond the hits that are read. */
  readonly labels: readonly Label[]
  readonly allTags: readonly string[]
}

const invalid = (name: string, problem: string): Failure => fail('validation_failed', `invalid ${name}: ${problem}`)

const objectIn = (given: Json | undefined, name: string): Result<JsonObject> => {
  const object = given ?? {}
  return isJsonObject(object) ? ok(object) : invalid(name, 'expected an object')
}

const readQuery = (given: Json | undefined): Result<CatalogQuery> => {
  const query = objectIn(given, 'query')
  if (!query.ok) return query
  const text = TEXT.read(query.value.text ?? undefined, 'text')
  if (!text.ok) return text
  const fields = query.value.filter ?? {}
  if (!isJsonObject(fields)) return invalid('query.filter', 'expected an object')
  const problem = filterProblem(fields)
  if (problem !== undefined) return invalid('query.filter', problem)
  const { 'metadata.status': statuses = 'active', ...filter } = fields
  const wanted = new Set(textsOf(statuses).map(foldText))
  const [status, ...others] = STATUSES.filter((one) => wanted.delete(one))
  if (status === undefined || wanted.size > 0) return invalid('metadata.status', `expected ${STATUSES.join(', ')}`)
  const labels: Label[] = []
  for (const one of textsOf(filter.label)) {
    const label = parseLabel(one)
    if (!label.ok) return label
    labels.push(label.value)
  }
  const selected = { labels, allTags: textsOf(filter.allTags) }
  return ok({ text: text.value, status: others.length > 0 ? 'any' : status, filter, ...selected })
}

const filterProblem = (filter: JsonObject): string | undefined => {
  const fields = Object.entries(filter)
  if (fields.length > FIELDS_MAX) return `expected at most ${FIELDS_MAX} fields, got ${fields.length}`
  if (fields.some(([field]) => field.length > FIELD_CHARS_MAX))
    return `expected names of at most ${FIELD_CHARS_MAX} characters`
  const other = fields.find(([, wanted]) => textsOf(wanted).length < [wanted].flat().length)
  if (other !== undefined) return `expected texts as values of ${quoteText(other[0])}`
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
  read: (given) => {
    const resultType = objectIn(given, 'resultType')
    if (!resultType.ok) return resultType
    const facets = resultType.value.facets ?? []
    if (!Array.isArray(facets) || facets.length > FACETS_MAX)
      return invalid('resultType.facets', `expected a list of at most ${FACETS_MAX} facets`)
    const counted = new Map<string, JsonObject>()
    for (const one of facets) {
      const facet = objectIn(one, 'facet')
      if (!facet.ok) return facet
      const { field: name, limit, minCount } = facet.value
      if (typeof name !== 'string' || name.length > FIELD_CHARS_MAX)
        return invalid('facet', `expected a field of at most ${FIELD_CHARS_MAX} characters`)
      if (!Number.isInteger(limit ?? 0) || !Number.isInteger(minCount ?? 0))
        return invalid('facet', 'expected integers as limit and minCount')
      counted.set(name, facet.value)
    }
    return ok(counted)
  },
}

const CATALOG_PAGE = { pageSize: field.limit(10, 100), pageToken: PAGE_CURSOR }

export const CATALOG_LIST = {
  ...CATALOG_PAGE,
  filter: field.convert(
    field.text(1_000, { description: "Such as type = 'a,b' AND updatedAfter > '2026-01-01'." }),
    parseListFilter,
  ),
}

export const CATALOG_SEARCH = {
  query: field.convert(QUERY, (query) =>
    query.text === '' ? fail('validation_failed', 'query.text is required') : ok(query),
  ),
  ...CATALOG_PAGE,
  federation: field.choice({ '': 'auto', auto: 'auto', referrals: 'referrals', none: 'none' }),
}

export const CATALOG_EXPLORATION = { query: QUERY, resultType: FACETS }

/** Entries have only terms of the base context, so a context of the client changes no match. */
const QUERY_MEMBERS = ['text', 'filter', '@context']

/** Also names the unknown members of inner objects. A misspelled one would otherwise select everything in silence. */
export const withInnerWarnings = <T>(body: Input<T>): Input<T> => ({
  ...body,
  warnings: (request) => {
    const { query, resultType } = parseJsonObject(bodyText(request)) ?? {}
    const facets = isJsonObject(resultType) ? [resultType.facets].flat().slice(0, FACETS_MAX) : []
    return [
      ...(body.warnings?.(request) ?? []),
      ...unknownIn(query, QUERY_MEMBERS),
      ...unknownIn(resultType, ['facets']),
      ...facets.flatMap((facet) => unknownIn(facet, ['field', 'limit', 'minCount'])),
    ]
  },
})

const unknownIn = (given: Json | undefined, members: readonly string[]): readonly string[] =>
  isJsonObject(given) ? unknownNames('member', given, members) : []
