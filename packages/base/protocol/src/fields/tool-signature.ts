/** The arguments of a tool in one line. Nothing has validated its schema, so each part can be any JSON. */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { cutText } from '../text/user-text.ts'
import type { Tool } from './tools.ts'

const NAME_CHARS_MAX = 64
const ARGUMENTS_CHARS_MAX = 120
const TYPE_CHARS_MAX = 40
const CHOICES_MAX = 5
/** Also ends a cycle of references. */
const DEPTH_MAX = 3
const TYPES: readonly Json[] = ['string', 'number', 'integer', 'boolean', 'object', 'null']

/** Returns for example `list_invoices(customer: string, limit?: integer)`. Required arguments come first; `…` stands for more. */
export const signatureOf = ({ name, inputSchema }: Tool): string => {
  const root = objectIn(inputSchema)
  const schema = resolved(root, root)
  const properties = objectIn(schema.properties)
  const required = new Set(listIn(schema.required).filter((key) => typeof key === 'string'))
  const shown: string[] = []
  let hasMore = (schema.anyOf ?? schema.oneOf ?? schema.allOf ?? schema.$ref) !== undefined
  for (const key of new Set([...required, ...Object.keys(properties)])) {
    const argument = `${oneLine(key)}${required.has(key) ? '' : '?'}: ${typeOf(properties[key], root, 0)}`
    if ([...shown, argument].join(', ').length > ARGUMENTS_CHARS_MAX) {
      hasMore = true
      break
    }
    shown.push(argument)
  }
  return `${oneLine(name)}(${(hasMore ? [...shown, '…'] : shown).join(', ')})`
}

const objectIn = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})
const listIn = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])

const oneLine = (text: string): string => {
  const start = cutText(text, NAME_CHARS_MAX)
  return start.replace(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' ') + (start.length < text.length ? '…' : '')
}

const resolved = (schema: JsonObject, root: JsonObject): JsonObject => {
  const reference = typeof schema.$ref === 'string' ? schema.$ref : ''
  const [, group, name = ''] = /^#\/(\$defs|definitions)\/(.{1,200})$/.exec(reference) ?? []
  const target = group && objectIn(root[group])[name]
  return isJsonObject(target) ? target : schema
}

const typeOf = (value: Json | undefined, root: JsonObject, depth: number): string => {
  if (!isJsonObject(value) || depth > DEPTH_MAX) return 'any'
  const schema = resolved(value, root)
  const inner = (part: Json | undefined): string => typeOf(part, root, depth + 1)
  const named = (type: Json): string | undefined => {
    if (type !== 'array') return TYPES.includes(type) ? String(type) : undefined
    const item = inner(schema.items)
    return item.includes('|') ? `(${item})[]` : `${item}[]`
  }
  return (
    union(schema.const === undefined ? listIn(schema.enum) : [schema.const], literal) ??
    union(typeof schema.type === 'string' ? [schema.type] : listIn(schema.type), named) ??
    union(listIn(schema.anyOf ?? schema.oneOf ?? schema.allOf), inner) ??
    (schema.type === 'array' ? 'any[]' : 'any')
  )
}

const literal = (value: Json): string | undefined => {
  if (typeof value === 'string') return `'${oneLine(value)}'`
  return typeof value === 'object' && value !== null ? undefined : String(value)
}

/** Returns undefined unless all choices can be shown. Omits null, which Python adds to each optional argument. */
const union = (choices: readonly Json[], show: (choice: Json) => string | undefined): string | undefined => {
  if (choices.length === 0 || choices.length > CHOICES_MAX) return undefined
  const shown = new Set([...new Set(choices)].map(show))
  if (shown.size > 1) shown.delete('null')
  const text = [...shown].join('|')
  return shown.has(undefined) || text.length > TYPE_CHARS_MAX ? undefined : text
}
