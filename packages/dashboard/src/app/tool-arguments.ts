/** Reads the arguments of a tool from its JSON schema. Owners write the schema, so it can have any shape. */

export interface Tool {
  readonly name: string
  readonly description?: string | null
  readonly inputSchema?: unknown
  readonly annotations?: unknown
}

export interface Argument {
  readonly name: string
  /** "string", "integer[]", or the allowed values. Empty if the schema does not say. */
  readonly type: string
  readonly isRequired: boolean
  readonly description: string
}

const DEPTH_MAX = 3

export const membersOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {}

const typeOf = (schema: unknown, depth = 0): string => {
  const { type, enum: values, items, anyOf, oneOf } = membersOf(schema)
  const choices = anyOf ?? oneOf
  if (Array.isArray(values)) return values.map((value) => JSON.stringify(value)).join(' | ')
  if (Array.isArray(choices) && depth < DEPTH_MAX)
    return choices.map((choice) => typeOf(choice, depth + 1) || 'any').join(' | ')
  const item = type === 'array' && depth < DEPTH_MAX ? typeOf(items, depth + 1) : ''
  if (item !== '') return item.includes('|') ? `(${item})[]` : `${item}[]`
  return [type]
    .flat()
    .filter((one) => typeof one === 'string')
    .join(' | ')
}

/** Returns the required arguments first. */
export const argumentsOf = ({ inputSchema }: Tool): readonly Argument[] => {
  const { properties, required } = membersOf(inputSchema)
  const needed = new Set(Array.isArray(required) ? required : [])
  return Object.entries(membersOf(properties))
    .map(([name, schema]) => {
      const { description } = membersOf(schema)
      const text = typeof description === 'string' ? description : ''
      return { name, type: typeOf(schema), isRequired: needed.has(name), description: text }
    })
    .sort((a, b) => Number(b.isRequired) - Number(a.isRequired))
}

const BLANKS: ReadonlyMap<unknown, unknown> = new Map<unknown, unknown>([
  ['string', ''],
  ['number', 0],
  ['integer', 0],
  ['boolean', false],
  ['array', []],
])

const draftOf = (schema: unknown, depth: number): unknown => {
  const { type, enum: values, anyOf, oneOf, minimum, ...rest } = membersOf(schema)
  const [[value], [choice], [kind]] = [[values].flat(), [anyOf ?? oneOf].flat(), [type].flat()]
  const given = rest.const ?? rest.default ?? value ?? minimum
  if (given !== undefined || depth > DEPTH_MAX) return given ?? null
  if (choice !== undefined) return draftOf(choice, depth + 1)
  return BLANKS.get(kind) ?? draftArguments(schema, depth + 1)
}

/** Returns the required arguments, with defaults or blanks, for the user to fill in. */
export const draftArguments = (schema: unknown, depth = 0): Readonly<Record<string, unknown>> => {
  const { properties, required } = membersOf(schema)
  const needed = new Set(Array.isArray(required) ? required : [])
  const members = Object.entries(membersOf(properties)).filter(([name]) => needed.has(name))
  return Object.fromEntries(members.map(([name, member]) => [name, draftOf(member, depth)]))
}
