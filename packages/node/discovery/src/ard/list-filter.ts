/** The `filter` of `GET /ard/agents`, such as `displayName = 'weather' AND createdAfter > '2026-01-01'`. */
import type { EntityView } from '@rollcall/core'
import { fail, foldText, type JsonObject, ok, quoteText, type Result } from '@rollcall/protocol'

const CLAUSE = /([\w.]+)\s*(>=|[=>:])\s*(?:'([^']*)'|"([^"]*)"|([^\s'"]+))(?:\s+AND\s+|\s*$)/iy

/** Fields of the filter with the names that they have in a search. */
const FIELDS: ReadonlyMap<string, string> = new Map([
  ['publisherId', 'publisher'],
  ...['type', 'version', 'tags', 'allTags', 'label'].map((name) => [name, name] as const),
])
const TIMES = { createdAfter: 'registeredAtMs', updatedAfter: 'updatedAtMs' } as const

/** A filter as in a search, or a check of the entity. */
export type Clause = JsonObject | ((entity: EntityView) => boolean)

export const parseListFilter = (text: string): Result<readonly Clause[]> => {
  const clauses: Clause[] = []
  for (let at = 0; at < text.length;) {
    CLAUSE.lastIndex = at
    const [whole, name = '', operator = '', ...values] = CLAUSE.exec(text) ?? []
    if (whole === undefined) return invalid(`expected field = 'value', joined by AND, got ${quoteText(text.slice(at))}`)
    const clause = clauseOf(name, operator, values.find((value) => value !== undefined) ?? '')
    if (!clause.ok) return clause
    clauses.push(clause.value)
    at += whole.length
  }
  return ok(clauses)
}

const clauseOf = (name: string, operator: string, value: string): Result<Clause> => {
  if (name === 'createdAfter' || name === 'updatedAfter') {
    const ms = /^\d{4}-/.test(value) ? Date.parse(value) : Number.NaN
    if (Number.isNaN(ms)) return invalid(`expected an ISO 8601 time for ${name}, got ${quoteText(value)}`)
    return ok(({ record }: EntityView) => record[TIMES[name]] > (operator === '>=' ? ms - 1 : ms))
  }
  if (operator.startsWith('>')) return invalid(`expected = after ${name}`)
  if (name === 'displayName') return ok(({ record }: EntityView) => foldText(record.name).includes(foldText(value)))
  const field = FIELDS.get(name)
  if (field !== undefined) return ok({ [field]: value.split(',').map((one) => one.trim()) })
  const known = ['displayName', ...FIELDS.keys(), ...Object.keys(TIMES)].join(', ')
  return invalid(`unknown field ${quoteText(name)}, expected one of ${known}`)
}

const invalid = (problem: string): Result<never> => fail('validation_failed', `invalid filter: ${problem}`)
