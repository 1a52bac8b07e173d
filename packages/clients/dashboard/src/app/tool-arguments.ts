/** Lists the arguments of a tool, and all fields within them. */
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

export interface Tool {
  readonly name: string
  readonly description?: string | null
  readonly inputSchema?: unknown
  readonly annotations?: unknown
}

export interface Argument {
  /** For an inner field, its path, such as `order.lines[].price`. */
  readonly name: string
  /** "string", "integer[]", or the allowed values. Empty if the schema does not say. */
  readonly type: string
  readonly isRequired: boolean
  /** Such as "default 10" and "minimum 1". */
  readonly limits: readonly string[]
  readonly description: string
  /** Its fields, and theirs. */
  readonly inner: readonly Argument[]
}

const LIMITS = [
  ...['default', 'format', 'pattern', 'minLength', 'maxLength', 'minItems', 'maxItems'],
  ...['minimum', 'exclusiveMinimum', 'maximum', 'exclusiveMaximum', 'multipleOf'],
]
/** A list of lists can refer to itself. */
const TYPE_DEPTH_MAX = 4

const textOf = (value: unknown): string => (isRounded(value) ? 'about ' : '') + JSON.stringify(value)

const typeOf = (read: ReadSchema, schema: Members, depth = 0): string => {
  const values = 'const' in schema ? [schema.const] : itemsOf(schema.enum)
  if (values.length > 0) return values.map(textOf).join(' | ')
  const own = [schema.type].flat().filter((one) => typeof one === 'string')
  if (depth > TYPE_DEPTH_MAX) return own.join(' | ')
  const inner = (part: unknown): string => typeOf(read, read(part), depth + 1) || 'any'
  const choices = choicesOf(read, schema)
  if (choices.length > 0) return [...new Set(choices.map(inner))].join(' | ')
  const listType = (): string => {
    if (placesOf(schema).length > 0) return `[${placesOf(schema).map(inner).join(', ')}]`
    const item = inner(schema.items)
    return item.includes('|') ? `(${item})[]` : `${item}[]`
  }
  return own.map((one) => (one === 'array' ? listType() : one)).join(' | ')
}

const argumentOf = (read: ReadSchema, schema: Members): Pick<Argument, 'type' | 'limits' | 'description'> => {
  const all = [schema, ...choicesOf(read, schema)]
  const limits = all.flatMap((one) => LIMITS.filter((key) => key in one).map((key) => `${key} ${textOf(one[key])}`))
  const description = all.map((one) => one.description).find((text) => typeof text === 'string') ?? ''
  return { type: typeOf(read, schema), limits: [...new Set(limits)], description }
}

/** Otherwise the fields of all alternatives would seem to be required at once. */
const asAlternatives = (choices: readonly (readonly Argument[])[]): readonly Argument[] => {
  const lists = choices.filter((fields) => fields.length > 0)
  if (lists.length < 2) return lists.flat()
  return lists.flatMap((fields, at) =>
    fields.map((field) => ({ ...field, limits: [`in alternative ${at + 1} of ${lists.length}`, ...field.limits] })),
  )
}

/** @param above the `properties` on the way here. A model that contains itself is listed once. */
const fieldsOf = (read: ReadSchema, schema: Members, path: string, above: readonly unknown[]): readonly Argument[] => {
  const { properties, required, items, additionalProperties } = schema
  if (above.length > DEPTH_MAX || (properties !== undefined && above.includes(properties))) return []
  const within = (part: unknown, name: string): readonly Argument[] =>
    part === undefined ? [] : fieldsOf(read, read(part), name, [...above, properties])
  const below = (name: string): string => (path === '' ? name : `${path}.${name}`)
  const own = Object.entries(membersOf(properties)).map(([name, part]) => ({
    name: below(name),
    isRequired: itemsOf(required).includes(name),
    ...argumentOf(read, read(part)),
    inner: within(part, below(name)).flatMap((field) => [{ ...field, inner: [] }, ...field.inner]),
  }))
  return [
    ...own.toSorted((a, b) => Number(b.isRequired) - Number(a.isRequired)),
    ...asAlternatives(itemsOf(schema.anyOf ?? schema.oneOf).map((choice) => within(choice, path))),
    ...placesOf(schema).flatMap((place, at) => within(place, `${path}[${at}]`)),
    ...within(items, `${path}[]`),
    ...within(additionalProperties, below('*')),
  ]
}

/** Returns the required arguments first. Where a schema has alternatives, it lists the fields of each. */
export const argumentsOf = ({ inputSchema }: Tool): readonly Argument[] => {
  const read = readerOf(inputSchema)
  return fieldsOf(read, read(inputSchema), '', [])
}
