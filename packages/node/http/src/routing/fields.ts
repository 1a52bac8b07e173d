import {
  cutText,
  type Failure,
  fail,
  foldText,
  type Json,
  type JsonObject,
  LIMITS,
  ok,
  type Result,
  textsIn,
} from '@rollcall/protocol'
import { type SchemaOptions, type TObject, type TProperties, type TSchema, Type } from '@sinclair/typebox'

export interface Field<T> {
  /** Absent if OpenAPI does not list the field. */
  readonly schema?: TSchema
  /** Other names, in the order of precedence. */
  readonly aliases?: readonly string[]
  /**
   * Its result for an absent value is shared by all requests.
   * @param name the name under which the client sent the value
   */
  read(value: Json | undefined, name: string): Result<T>
}

export type Fields = Readonly<Record<string, Field<unknown>>>
export type Values<F extends Fields> = { readonly [Name in keyof F]: F[Name] extends Field<infer T> ? T : never }

export const invalidField = (name: string, expected: string): Failure =>
  fail('validation_failed', `invalid ${name}: expected ${expected}`, { field: name })

/** Counts code points, as the limits of records do. */
const fits = (value: string, charsMax: number): boolean => value.length <= charsMax || [...value].length <= charsMax

/** Trimmed text; empty if it is not set. */
const text = (charsMax: number, options: SchemaOptions = {}): Field<string> => ({
  schema: Type.Optional(Type.String(options)),
  read: (value = '', name) => {
    if (typeof value !== 'string') return invalidField(name, 'a string')
    const trimmed = value.trim()
    if (fits(trimmed, charsMax)) return ok(trimmed)
    return invalidField(name, `at most ${charsMax} characters, got ${[...trimmed].length}`)
  },
})

/** Non-negative integer; 0 if it is not set. */
const count = (options: SchemaOptions = {}): Field<number> => ({
  schema: Type.Optional(Type.Integer(options)),
  read: (value = '', name) => {
    const number = typeof value === 'string' && /^\d{0,9}$/.test(value) ? Number(value) : value
    const isCount = typeof number === 'number' && Number.isSafeInteger(number) && number >= 0
    return isCount ? ok(number) : invalidField(name, 'a non-negative integer')
  },
})

/** Size of a page. Larger values are reduced to `maximum`. Go clients send 0 for "not set". */
const limit = (standard: number, maximum: number): Field<number> =>
  convert(count({ description: `Default: ${standard}.`, maximum }), (size) =>
    ok(Math.min(size === 0 ? standard : size, maximum)),
  )

const flag = (options: SchemaOptions = {}): Field<boolean> => ({
  schema: Type.Optional(Type.Boolean(options)),
  read: (value) =>
    ok(value !== undefined && /^\s*(?:true|yes|on|1)\s*$/i.test(typeof value === 'object' ? '' : String(value))),
})

/** Words in a list, in a text with commas, or both. */
const words = (options: SchemaOptions = {}): Field<readonly string[]> => ({
  schema: Type.Optional(Type.Array(Type.String(), options)),
  read: (value, name) => {
    if (value === undefined) return ok([])
    const parts: readonly Json[] = Array.isArray(value) ? value : [value]
    if (!parts.every((part) => typeof part === 'string')) return invalidField(name, 'a list of strings')
    const found = parts.flatMap(commaSeparated)
    const { queryFilterValuesMax: entriesMax, tagCharsMax } = LIMITS
    if (found.length > entriesMax) return invalidField(name, `at most ${entriesMax} entries, got ${found.length}`)
    const long = found.find((word) => !fits(word, tagCharsMax))
    if (long === undefined) return ok(found)
    return invalidField(name, `entries of at most ${tagCharsMax} characters, got ${[...long].length}`)
  },
})

/** Tags or categories. They can contain commas, so a text with commas stands for itself and for each of its parts. */
const labels = (options: SchemaOptions = {}): Field<readonly string[]> => {
  const parts = words(options)
  return {
    ...parts,
    read: (value, name) => {
      const read = parts.read(value, name)
      if (!read.ok || value === undefined) return read
      const wholes = textsIn([value].flat()).filter((one) => one.includes(',') && /[^\s,]/.test(one))
      return ok([...read.value, ...wholes])
    },
  }
}

export const commaSeparated = (list: string): string[] =>
  list
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')

/** One of several words, ignoring case. The empty word stands for "not set". */
const choice = <const T>(choices: Readonly<Record<string, T>>, options: SchemaOptions = {}): Field<T> => ({
  schema: Type.Optional(Type.String(options)),
  read: (value = '', name) => {
    const wanted = typeof value === 'string' ? foldText(value) : undefined
    if (wanted !== undefined && Object.hasOwn(choices, wanted)) return ok(choices[wanted] as T)
    const allowed = Object.keys(choices).filter((word) => word !== '')
    return invalidField(name, `one of ${allowed.join(', ')}, got ${cutText(JSON.stringify(value), 80)}`)
  },
})

/** Part of the path, as it is. */
const segment = (options: SchemaOptions = {}): Field<string> => ({
  schema: Type.String(options),
  read: (value) => ok(typeof value === 'string' ? value : ''),
})

/** Clients send it, and it has no effect. */
const ignored = (schema: TSchema): Field<undefined> => ({ schema: Type.Optional(schema), read: () => ok(undefined) })

/** Checks or converts the value of another field. */
const convert = <A, B>(base: Field<A>, next: (value: A, name: string) => Result<B>): Field<B> => ({
  ...base,
  read: (value, name) => {
    const read = base.read(value, name)
    return read.ok ? next(read.value, name) : read
  },
})

const alias = <T>(base: Field<T>, ...aliases: string[]): Field<T> => ({ ...base, aliases })

export const field = { text, count, limit, flag, words, labels, choice, segment, ignored, convert, alias }

interface ReadingPlan {
  /** What each field is if a request lacks it. Copying these takes less time than reading the thirty fields of a search. */
  readonly defaults: Readonly<Record<string, unknown>>
  readonly steps: readonly {
    key: string
    names: readonly string[]
    read: Field<unknown>['read']
    hasDefault: boolean
  }[]
}

const plans = new WeakMap<Fields, ReadingPlan>()

const newPlan = (fields: Fields): ReadingPlan => {
  const steps = Object.entries(fields).map(([key, { aliases = [], read }]) => {
    const absent = read(undefined, key)
    return { key, names: [key, ...aliases], read, hasDefault: absent.ok, value: absent.ok ? absent.value : undefined }
  })
  const plan = { steps, defaults: Object.fromEntries(steps.map(({ key, value }) => [key, value])) }
  plans.set(fields, plan)
  return plan
}

/** Reads the fields in the order of their declaration. Returns the first failure. */
export const parseFields = <F extends Fields>(fields: F, given: JsonObject): Result<Values<F>> => {
  const { defaults, steps } = plans.get(fields) ?? newPlan(fields)
  const values = { ...defaults }
  for (const { key, names, read, hasDefault } of steps) {
    const name = names.length === 1 ? key : (nameInUse(given, names) ?? key)
    const sent = given[name] ?? undefined
    if (sent === undefined && hasDefault) continue
    const value = read(sent, name)
    if (!value.ok) return value
    values[key] = value.value
  }
  return ok(values as Values<F>)
}

/** Clients send unused aliases as empty strings, so a non-empty alias takes precedence. */
const nameInUse = (given: JsonObject, names: readonly string[]): string | undefined =>
  names.find((name) => (given[name] ?? '') !== '')

export const namesOfFields = (fields: Fields): readonly string[] =>
  Object.entries(fields).flatMap(([name, { aliases = [] }]) => [name, ...aliases])

export const schemaOfFields = (fields: Fields): TObject => {
  const properties: TProperties = {}
  for (const [name, { schema, aliases = [] }] of Object.entries(fields)) {
    if (schema === undefined) continue
    properties[name] = schema
    for (const other of aliases) properties[other] = { ...schema, description: `Alias of ${name}.` }
  }
  return Type.Object(properties)
}

type Present<T> = { [Name in keyof T]?: Exclude<T[Name], undefined> }

/** Leaves out the values that are not set: undefined, empty texts and empty lists. */
export const withoutEmpty = <T extends object>(values: T): Present<T> => {
  const present: Record<string, unknown> = {}
  for (const name in values) {
    const value = values[name] as { readonly length?: number } | undefined
    if (value !== undefined && value.length !== 0) present[name] = value
  }
  return present as Present<T>
}
