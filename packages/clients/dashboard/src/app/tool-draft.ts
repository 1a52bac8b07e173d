/** Makes the arguments with which the form begins: the required ones, with defaults or blanks. */
import {
  choicesOf,
  DEPTH_MAX,
  isRounded,
  itemsOf,
  type Members,
  membersOf,
  placesOf,
  type ReadSchema,
  readerOf,
} from './schema.ts'

const ITEMS_MAX = 20

/** Returns the number nearest to 0 within the limits. */
const numberOf = (schema: Members, isInteger: boolean): number => {
  const limit = (key: string, otherwise: number): number => (typeof schema[key] === 'number' ? schema[key] : otherwise)
  const [min, above] = [limit('minimum', -Infinity), limit('exclusiveMinimum', -Infinity)]
  const [max, below] = [limit('maximum', Infinity), limit('exclusiveMaximum', Infinity)]
  const step = limit('multipleOf', 1)
  const [low, high] = [Math.max(min, above), Math.min(max, below)]
  const [first, last] = [Math.ceil(low / step) * step, Math.floor(high / step) * step]
  const candidates = [0, first, first + step, last, last - step, ...(isInteger ? [] : [(low + high) / 2])]
  return candidates.find((one) => one >= min && one > above && one <= max && one < below) ?? 0
}

/**
 * Returns undefined for a model within itself, so that the caller takes another alternative or an empty list.
 * @param above the `properties` on the way here.
 */
const draftOf = (read: ReadSchema, schema: Members, above: readonly unknown[]): unknown => {
  const { properties } = schema
  if (above.length > DEPTH_MAX || (properties !== undefined && above.includes(properties))) return undefined
  // A rounded number would name another record than the default does.
  const given = [schema.const, schema.default, ...itemsOf(schema.enum)].find(
    (one) => one !== undefined && !isRounded(one),
  )
  if (given !== undefined) return given
  const choices = choicesOf(read, schema).toSorted((a, b) => Number(a.type === 'null') - Number(b.type === 'null'))
  if (choices.length > 0)
    return choices
      .values()
      .map((one) => draftOf(read, one, [...above, undefined]))
      .find((one) => one !== undefined)
  const inner = (part: unknown): unknown => draftOf(read, read(part), [...above, properties])
  const type = [schema.type].flat().find((one) => one !== 'null')
  if (type === 'string') return ''
  if (type === 'boolean') return false
  if (type === 'integer' || type === 'number') return numberOf(schema, type === 'integer')
  if (type === 'array') return listOf(schema, inner)
  if (type !== 'object' && properties === undefined) return null
  const members = itemsOf(schema.required)
    .filter((name) => typeof name === 'string')
    .map((name) => [name, inner(membersOf(properties)[name])])
  return members.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(members)
}

/** A list of objects gets one, which shows their shape. */
const listOf = (schema: Members, inner: (part: unknown) => unknown): readonly unknown[] => {
  if (placesOf(schema).length > 0) return placesOf(schema).map(inner)
  const item = inner(schema.items)
  const count = Math.min(
    ITEMS_MAX,
    (typeof schema.minItems === 'number' && schema.minItems) || Math.sign(Object.keys(membersOf(item)).length),
  )
  return item === undefined ? [] : Array.from({ length: count }, () => inner(schema.items))
}

export const draftArguments = (schema: unknown): Members => {
  const read = readerOf(schema)
  return membersOf(draftOf(read, read(schema), []))
}
