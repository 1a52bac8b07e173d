/**
 * Turns the schemas of OpenAPI 3.0 and 3.1 into JSON Schema 2020-12. One invalid schema makes a provider of models refuse all tools of a
 * request, so a keyword stays only if it is known and its value has the right form.
 */
import { canonicalJson, isJsonObject, type Json, type JsonObject, objectAt, textsIn } from '@rollcall/protocol'
import { plainName, withHash } from './names.ts'
import { DocumentError, listIn, referredBy, resolved } from './references.ts'

/** Keeps one operation from taking the room of all others in a record. */
export const SCHEMA_CHARS_MAX = 256 * 1024
const TYPES = ['array', 'boolean', 'integer', 'null', 'number', 'object', 'string']
const COMPONENT = /^#\/components\/schemas\/([\w-]{1,64})$/

const isText = (value: Json): boolean => typeof value === 'string'
const isFlag = (value: Json): boolean => typeof value === 'boolean'
const isCount = (value: Json): boolean => Number.isSafeInteger(value) && Number(value) >= 0

/** Documents often have the patterns of Java or Python, which a validator of JSON Schema cannot compile. */
const isPattern = (value: Json): boolean => {
  try {
    return typeof value === 'string' && new RegExp(value, 'u').unicode
  } catch {
    return false
  }
}

const each = <T>(keywords: string, value: T): [string, T][] => keywords.split(' ').map((keyword) => [keyword, value])

/** Keywords whose values are copied, if they pass the test. */
const PLAIN = new Map<string, (value: Json) => boolean>([
  ...each('title description format contentEncoding contentMediaType', isText),
  ...each('deprecated uniqueItems', isFlag),
  ...each('minLength maxLength minItems maxItems minContains maxContains minProperties maxProperties', isCount),
  ...each('minimum maximum exclusiveMinimum exclusiveMaximum', Number.isFinite),
  ...each('const default', () => true),
  ['multipleOf', (value) => Number.isFinite(value) && Number(value) > 0],
  ['pattern', isPattern],
  ['examples', Array.isArray],
])

/** Keywords whose values hold schemas. */
const NESTED = new Map<string, 'one' | 'list' | 'named'>([
  ...each('items contains additionalProperties propertyNames not if then else', 'one' as const),
  ...each('unevaluatedItems unevaluatedProperties', 'one' as const),
  ...each('allOf anyOf oneOf prefixItems', 'list' as const),
  ...each('properties patternProperties dependentSchemas', 'named' as const),
])

interface Definition {
  readonly schema: Json
  readonly chars: number
  readonly references: ReadonlySet<string>
}

const nameOf = (reference: string): string =>
  COMPONENT.exec(reference)?.[1] ?? withHash(plainName(reference.split('/').at(-1) ?? ''), reference)

export class Schemas {
  readonly #document: JsonObject
  /** By reference. Many operations use the same. */
  readonly #definitions = new Map<string, Definition>()

  constructor(document: JsonObject) {
    this.#document = document
  }

  /** Returns the schema of an object with these members. All that they refer to is in its `$defs`. @throws DocumentError */
  ofObject(members: readonly (readonly [string, JsonObject])[], required: readonly string[]): JsonObject {
    const references = new Set<string>()
    const properties = members.map(([name, schema]) => [name, this.#convert(schema, references)])
    const definitions: [string, Json][] = []
    let chars = requireRoom(JSON.stringify(properties).length)
    // The loop also visits the references that it adds.
    for (const reference of references) {
      const definition = this.#definitionOf(reference)
      chars = requireRoom(chars + definition.chars)
      definitions.push([nameOf(reference), definition.schema])
      for (const further of definition.references) references.add(further)
    }
    return {
      type: 'object',
      properties: Object.fromEntries(properties),
      ...(required.length > 0 && { required }),
      additionalProperties: false,
      ...(definitions.length > 0 && { $defs: Object.fromEntries(definitions) }),
    }
  }

  #definitionOf(reference: string): Definition {
    return this.#definitions.getOrInsertComputed(reference, () => {
      // A validator would follow a circle of bare references forever.
      resolved({ $ref: reference }, this.#document)
      const references = new Set<string>()
      const schema = this.#convert(referredBy(reference, this.#document), references)
      return { schema, references, chars: JSON.stringify(schema).length }
    })
  }

  /** @param references gets those that the result has. */
  #convert(given: Json | undefined, references: Set<string>): Json {
    if (!isJsonObject(given)) return given === false ? given : {}
    const source = this.#withoutReadOnly(withNumericBounds(given))
    const schema: Record<string, Json> = {}
    for (const [keyword, value] of Object.entries(source)) {
      const kept = PLAIN.get(keyword)?.(value ?? null) ? value : this.#nested(keyword, value, references)
      if (kept !== undefined) schema[keyword] = kept
    }
    const isNullable = source.nullable === true
    const types = textsIn([source.type ?? []].flat()).filter((type) => TYPES.includes(type))
    const allTypes = [...new Set(isNullable && types.length > 0 ? [...types, 'null'] : types)]
    if (allTypes[0] !== undefined) schema.type = allTypes.length === 1 ? allTypes[0] : allTypes
    const choices = listIn(source.enum)
    if (choices.length > 0) schema.enum = distinct(isNullable ? [...choices, null] : choices)
    if (textsIn(source.required).length > 0) schema.required = distinct(textsIn(source.required))
    if (typeof source.$ref === 'string') {
      references.add(source.$ref)
      schema.$ref = `#/$defs/${nameOf(source.$ref)}`
    }
    const isComposed = ['$ref', 'allOf', 'anyOf', 'oneOf'].some((keyword) => keyword in schema)
    return isNullable && isComposed ? { anyOf: [schema, { type: 'null' }] } : schema
  }

  #nested(keyword: string, value: Json | undefined, references: Set<string>): Json | undefined {
    const form = NESTED.get(keyword)
    const convert = (one: Json | undefined): Json => this.#convert(one, references)
    if (form === 'one') return isJsonObject(value) || typeof value === 'boolean' ? convert(value) : undefined
    if (form === 'list') return listIn(value).length > 0 ? listIn(value).map(convert) : undefined
    if (form === undefined || !isJsonObject(value)) return undefined
    const members = Object.entries(value).filter(([name]) => keyword !== 'patternProperties' || isPattern(name))
    return Object.fromEntries(members.map(([name, one]) => [name, convert(one)]))
  }

  /** The API sets such properties, as an `id`, and a request has none of them even if they are required. */
  #withoutReadOnly(schema: JsonObject): JsonObject {
    if (!isJsonObject(schema.properties)) return schema
    const { properties } = schema
    const isWritable = (name: string): boolean => resolved(objectAt(properties, name), this.#document).readOnly !== true
    return {
      ...schema,
      properties: Object.fromEntries(Object.entries(properties).filter(([name]) => isWritable(name))),
      required: textsIn(schema.required).filter(isWritable),
    }
  }
}

const requireRoom = (chars: number): number => {
  if (chars > SCHEMA_CHARS_MAX) throw new DocumentError(`its schemas take more than ${SCHEMA_CHARS_MAX / 1024} KiB`)
  return chars
}

const distinct = (values: readonly Json[]): readonly Json[] => [
  ...new Map(values.map((value) => [canonicalJson(value), value])).values(),
]

/** In OpenAPI 3.0, `exclusiveMinimum` is a switch beside `minimum`. */
const withNumericBounds = (schema: JsonObject): JsonObject => ({
  ...schema,
  ...(schema.exclusiveMinimum === true && { exclusiveMinimum: schema.minimum, minimum: undefined }),
  ...(schema.exclusiveMaximum === true && { exclusiveMaximum: schema.maximum, maximum: undefined }),
})
