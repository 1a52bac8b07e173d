/** Parses settings that are lists of tables, such as `[[alerts.receivers]]`. Variables and flags give them as JSON. */
import { isJsonObject, jsonProblem, quoteText } from '@rollcall/protocol'
import {
  type PairsSetting,
  propertyName,
  type Reading,
  type Setting,
  type SettingValue,
  type Table,
  type TablesSetting,
} from '@rollcall/settings'
import { nearest } from './nearest.ts'

interface FieldRules {
  readonly read: (field: Setting, raw: unknown) => Reading
  readonly describe: (field: Setting) => string
}

const PAIR_CHARS_MAX = 1_024

export const readTables = (setting: TablesSetting, raw: unknown, rules: FieldRules): Reading => {
  const parsed = fromJson(raw, [])
  if ('cause' in parsed) return parsed
  // `[alerts.receivers]` with single brackets is one table.
  const items: unknown = isJsonObject(parsed.value) ? [parsed.value] : parsed.value
  if (!Array.isArray(items)) return { cause: '' }
  if (items.length > setting.max) return { cause: `it has ${items.length}` }
  const value: Table[] = []
  let warning: string | undefined
  for (const [index, item] of items.entries()) {
    const reading = readTable(setting.fields, item, rules)
    if ('cause' in reading) return { cause: `table ${index + 1}: ${reading.cause}` }
    value.push(reading.value)
    if (reading.warning !== undefined) warning ??= `has a table ${index + 1} whose ${reading.warning}`
  }
  return warning === undefined ? { value } : { value, warning }
}

const readTable = (fields: readonly Setting[], raw: unknown, { read, describe }: FieldRules): Reading<Table> => {
  if (!isJsonObject(raw)) return { cause: 'it is not a table' }
  const keys = fields.map(({ key }) => key)
  const unknown = Object.keys(raw).find((key) => !keys.includes(key))
  if (unknown !== undefined) {
    const near = nearest(unknown.slice(0, 200), keys)
    return { cause: `unknown key ${quoteText(unknown)}${near === undefined ? '' : ` (did you mean ${near}?)`}` }
  }
  const value: Record<string, SettingValue> = {}
  let warning: string | undefined
  for (const field of fields) {
    const given = raw[field.key] ?? undefined
    const reading = given === undefined ? { value: field.default } : read(field, given)
    if ('cause' in reading)
      return { cause: `${field.key} is not ${describe(field)}${reading.cause === '' ? '' : `; ${reading.cause}`}` }
    if (field.required === true && (given === undefined || isEmpty(reading.value)))
      return { cause: `${field.key} is missing` }
    value[propertyName(field.key)] = reading.value
    if (reading.warning !== undefined) warning ??= `${field.key} ${reading.warning}`
  }
  return warning === undefined ? { value } : { value, warning }
}

const isEmpty = (value: SettingValue): boolean =>
  value === '' || (typeof value === 'object' && Object.keys(value).length === 0)

export const readPairs = (setting: PairsSetting, raw: unknown): Reading => {
  const parsed = fromJson(raw, {})
  if ('cause' in parsed) return parsed
  if (!isJsonObject(parsed.value)) return { cause: '' }
  const pairs = Object.entries(parsed.value)
  if (pairs.length > setting.max) return { cause: `it has ${pairs.length}` }
  for (const [name, value] of pairs) {
    if (typeof value === 'object') return { cause: `${quoteText(name)} is not a text; put a name with dots in quotes` }
    if (name.length + String(value).length > PAIR_CHARS_MAX)
      return { cause: `${quoteText(name)} with its value has more than ${PAIR_CHARS_MAX} characters` }
  }
  return { value: Object.fromEntries(pairs.map(([name, value]) => [name, String(value)])) }
}

const fromJson = (raw: unknown, empty: object): Reading<unknown> => {
  if (typeof raw !== 'string') return { value: raw }
  const text = raw.trim().replace(/^'(.*)'$/s, '$1')
  if (text === '') return { value: empty }
  const problem = jsonProblem(text)
  if (problem === undefined) return { value: JSON.parse(text) }
  // The rest of the problem quotes the text, which may hold a secret.
  return { cause: `it is not valid JSON (${/line \d+, column \d+/.exec(problem)?.[0] ?? 'incomplete'})` }
}
