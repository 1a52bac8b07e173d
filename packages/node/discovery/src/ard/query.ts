/** Fields of the requests of ARD. */

import { AnyObject } from '@rollcall/answers'
import type { Input } from '@rollcall/http'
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
import { PAGE_CURSOR } from '../selection.ts'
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

/** Takes a warning. A member that cannot be used is no reason to refuse a request. */
type Warn = (text: string) => void
const SILENT: Warn = () => undefined

const objectIn = (given: Json | undefined, name: string, warn: Warn): JsonObject => {
  if (isJsonObject(given)) return given
  if (given !== undefined && given !== null) warn(`${name} was ignored: expected an object`)
  return {}
}

const readQuery = (given: Json | undefined, warn: Warn): Result<CatalogQuery> => {
  const query = objectIn(given, 'query', warn)
  const text = TEXT.read(query.text ?? undefined, 'text')
  if (!text.ok) return text
  const fields = query.filter ?? {}
  // Without its filter, the answer would have entries that the caller has ruled out.
  if (!isJsonObject(fields)) return invalid('query.filter', 'expected an object')
  const { 'metadata.status': statuses, ...filter } = fields
  const problem = filterProblem(filter)
  if (problem !== undefined) return invalid('query.filter', problem)
  for (const [name, wanted] of Object.entries(fields))
    if (textsOf(wanted).length < [wanted].flat().length)
      warn(`values of ${quoteText(name)} that are not strings were ignored`)
  const labels = textsOf(filter.label).flatMap((one) => {
    const label = parseLabel(one)
    if (!label.ok) warn(`${label.message}; no entry matches`)
    return label.ok ? [label.value] : []
  })
  return ok({ text: text.value, status: statusOf(statuses, warn), filter, labels, allTags: textsOf(filter.allTags) })
}

const statusOf = (given: Json | undefined, warn: Warn): CatalogQuery['status'] => {
  const wanted = new Set(textsOf(given).map(foldText))
  const [status = 'active', ...others] = STATUSES.filter((one) => wanted.delete(one))
  const [unknown] = wanted
  if (unknown !== undefined)
    warn(`${quoteText(unknown)} in metadata.status was ignored: expected ${STATUSES.join(', ')}`)
  return others.length > 0 ? 'any' : status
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
  read: (given) => readQuery(given, SILENT),
}

/** Returns facets by their field, because each field is counted once however often it is named. */
const readFacets = (given: Json | undefined, warn: Warn): ReadonlyMap<string, JsonObject> => {
  const counted = new Map<string, JsonObject>()
  const facets = objectIn(given, 'resultType', warn).facets ?? []
  if (!Array.isArray(facets)) {
    warn('resultType.facets was ignored: expected a list')
    return counted
  }
  if (facets.length > FACETS_MAX) warn(`facets after the first ${FACETS_MAX} were ignored`)
  for (const facet of facets.slice(0, FACETS_MAX)) {
    if (!isJsonObject(facet) || typeof facet.field !== 'string' || facet.field.length > FIELD_CHARS_MAX) {
      warn(`a facet was ignored: expected an object with a field of at most ${FIELD_CHARS_MAX} characters`)
      continue
    }
    for (const name of ['limit', 'minCount'])
      if (typeof (facet[name] ?? 0) !== 'number') warn(`${name} of a facet was ignored: expected a number`)
    counted.set(facet.field, facet)
  }
  return counted
}

const FACETS: Field<ReadonlyMap<string, JsonObject>> = {
  schema: Type.Optional(AnyObject),
  read: (given) => ok(readFacets(given, SILENT)),
}

const FEDERATION = field.choice({ '': 'auto', auto: 'auto', referrals: 'referrals', none: 'none' })

const readFederation = (given: Json | undefined, warn: Warn): string => {
  const federation = FEDERATION.read(given ?? undefined, 'federation')
  if (!federation.ok) warn(`${federation.message}; it was ignored`)
  return federation.ok ? federation.value : 'auto'
}

const CATALOG_PAGE = { pageSize: field.limit(10, 100), pageToken: PAGE_CURSOR }

const LIST_FILTER = field.convert(
  field.text(1_000, { description: "Such as type = 'a,b' AND updatedAfter > '2026-01-01'." }),
  parseListFilter,
)

/** An invalid filter is a value here, so that the route can answer with a warning. */
export const CATALOG_LIST = {
  ...CATALOG_PAGE,
  filter: { ...LIST_FILTER, read: (given: Json | undefined) => ok(LIST_FILTER.read(given, 'filter')) },
}

export const CATALOG_SEARCH = {
  query: field.convert(QUERY, (query) =>
    query.text === '' ? fail('validation_failed', 'query.text is required') : ok(query),
  ),
  ...CATALOG_PAGE,
  federation: { ...FEDERATION, read: (given: Json | undefined) => ok(readFederation(given, SILENT)) },
}

export const CATALOG_EXPLORATION = { query: QUERY, resultType: FACETS }

/** Entries have only terms of the base context, so a context of the client changes no match. */
const QUERY_MEMBERS = ['text', 'filter', '@context']

/** Also names the unknown and invalid members of inner objects. A misspelled one would otherwise select everything in silence. */
export const withInnerWarnings = <T>(body: Input<T>): Input<T> => ({
  ...body,
  warnings: (request) => {
    const { query, resultType, federation } = parseJsonObject(bodyText(request)) ?? {}
    const ignored = new Set<string>()
    const warn: Warn = (text) => ignored.add(text)
    readQuery(query, warn)
    readFacets(resultType, warn)
    readFederation(federation, warn)
    const facets = isJsonObject(resultType) ? [resultType.facets].flat().slice(0, FACETS_MAX) : []
    return [
      ...(body.warnings?.(request) ?? []),
      ...ignored,
      ...unknownIn(query, QUERY_MEMBERS),
      ...unknownIn(resultType, ['facets']),
      ...facets.flatMap((facet) => unknownIn(facet, ['field', 'limit', 'minCount'])),
    ]
  },
})

const unknownIn = (given: Json | undefined, members: readonly string[]): readonly string[] =>
  isJsonObject(given) ? unknownNames('field', given, members) : []
