/** Reads one operation: which arguments its tool has, and where each of them goes in a request. */
import { isJsonObject, type Json, type JsonObject, objectAt, quoteText } from '@rollcall/protocol'
import { plainName, withHash } from './names.ts'
import { DocumentError, listIn, resolved } from './references.ts'

const PLACES = ['path', 'query', 'header', 'cookie'] as const
export type Place = (typeof PLACES)[number]

/** The first style of each place is its default. */
const STYLES: Readonly<Record<Place, readonly string[]>> = {
  path: ['simple'],
  query: ['form', 'spaceDelimited', 'pipeDelimited', 'deepObject'],
  header: ['simple'],
  cookie: ['form'],
}

/** OpenAPI ignores parameters for the first three. The others would change where a request goes, or how it is read. */
const NOT_FOR_CALLERS =
  /^(?:accept|content-type|authorization|accept-encoding|content-(?:length|encoding)|host|cookie|connection|keep-alive|te|trailer|transfer-encoding|upgrade|expect|forwarded|proxy-.*|x-forwarded-.*|x-(?:http-)?method(?:-override)?|x-(?:original|rewrite)-url)$/
const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/
export const PLACEHOLDER = /\{([^{}]+)\}/g
export const BODY = 'body'

/** How a value is written as text. */
export interface Serialization {
  /** A style of OpenAPI, or `json`. */
  readonly style: string
  readonly explodes: boolean
}

export interface Parameter extends Serialization {
  readonly argument: string
  readonly name: string
  readonly place: Place
  readonly isRequired: boolean
  /** The JSON text of its default, if it is required. */
  readonly fallback: string | undefined
  readonly takesList: boolean
  /** The members that an object may have. Undefined if it takes no object. */
  readonly members: readonly string[] | 'any' | undefined
}

export interface Body {
  readonly mediaType: string
  readonly format: 'json' | 'form' | 'text'
  readonly isRequired: boolean
  /** For the fields of a form that do not have the default. */
  readonly fields: ReadonlyMap<string, Serialization>
}

export interface Operation {
  readonly method: string
  /** With its placeholders. */
  readonly path: string
  /** Some documents write a fixed query behind the path. */
  readonly query: string
  readonly parameters: readonly Parameter[]
  readonly body: Body | undefined
  readonly accept: string
}

/** The names of what the owner's entry sends with each request. A caller can set none of them. */
export interface Reserved {
  readonly headers: readonly string[]
  readonly query: readonly string[]
}

/** An operation as the document has it. */
export interface Written {
  readonly method: string
  readonly path: string
  readonly item: JsonObject
  readonly operation: JsonObject
}

export const isJsonType = (mediaType: string): boolean => /^[^;]*[/+]json\s*(?:;|$)/i.test(mediaType)

export const isTextType = (mediaType: string): boolean =>
  /^(?:text\/|[^;]*[/+](?:xml|(?:x-)?yaml|x-ndjson|jsonl|graphql|sql)\s*(?:;|$))/i.test(mediaType)

/** CGI, and the frameworks that follow it, read `X_Key` as `X-Key`. */
const headerName = (name: string): string => name.toLowerCase().replaceAll('_', '-')

/** Returns how to call an operation, and the schema of each argument as the document has it. @throws DocumentError */
export const readOperation = (
  written: Written,
  document: JsonObject,
  reserved: Reserved,
): { readonly operation: Operation; readonly schemas: readonly (readonly [string, JsonObject])[] } => {
  const [, path, query = ''] = /^(\/[^?#\\]*)(?:\?([^#{}]*))?(?:#.*)?$/s.exec(written.path) ?? []
  if (path === undefined || /\/(?:\.|%2e){1,2}(?:\/|$)|\p{Cc}/iu.test(path))
    throw new DocumentError('its path is not a plain path that starts with /')
  const fixed = { ...reserved, query: [...reserved.query, ...new URLSearchParams(query).keys()] }
  const requestBody = resolved(written.operation.requestBody, document)
  const body = bodyOf(requestBody)
  const schemas = new Map<string, JsonObject>()
  if (body !== undefined) {
    const schema = body.format === 'text' ? { type: 'string' } : objectAt(requestBody, 'content', body.key, 'schema')
    schemas.set(BODY, described(resolved(schema, document), requestBody))
  }
  const parameters = parametersOf(written, path, document)
    .filter(({ name, place }) => !isReserved(name, place, fixed))
    .map(({ name, place, declared }): Parameter => {
      const plain = plainName(name)
      const argument = [plain, plainName(`${plain}_${place}`)].find((one) => !schemas.has(one)) ?? withHash(plain, name)
      const [mediaType, media] = Object.entries(objectAt(declared, 'content'))[0] ?? ['', declared]
      const schema = resolved(objectAt(media, 'schema'), document)
      const isRequired = place === 'path' || declared.required === true
      schemas.set(argument, described(schema, declared))
      if ((place === 'header' || place === 'cookie') && !TOKEN.test(name))
        throw new DocumentError(`HTTP allows no ${place} with the name ${quoteText(name)}`)
      return {
        ...{ argument, name, place, isRequired },
        ...(isJsonType(mediaType) ? { style: 'json', explodes: false } : serializationOf(declared, place)),
        ...shapesOf(schema, document),
        fallback: isRequired ? JSON.stringify(schema.default) : undefined,
      }
    })
  const accept = acceptOf(written.operation, document)
  return { operation: { method: written.method, path, query, parameters, body, accept }, schemas: [...schemas] }
}

interface Declared {
  readonly name: string
  readonly place: Place
  readonly declared: JsonObject
}

/** The placeholders of the path count, whether or not they are declared. A parameter of the operation replaces that of its path. */
const parametersOf = ({ item, operation }: Written, path: string, document: JsonObject): readonly Declared[] => {
  const inPath = [...path.matchAll(PLACEHOLDER)].map(([, name = '']) => name)
  const implied = inPath.map((name) => ({ name, in: 'path', schema: { type: 'string' } }))
  const found = new Map<string, Declared>()
  for (const one of [...implied, ...listIn(item.parameters), ...listIn(operation.parameters)]) {
    const declared = resolved(one, document)
    const place = PLACES.find((known) => known === declared.in)
    const name = String(declared.name ?? '')
    if (place === undefined || name === '')
      throw new DocumentError(`a parameter needs a name, and in: ${PLACES.join(', ')}`)
    if (place === 'path' && !inPath.includes(name)) continue
    found.set(`${place} ${place === 'header' ? headerName(name) : name}`, { name, place, declared })
  }
  return [...found.values()]
}

const isReserved = (name: string, place: Place, { headers, query }: Reserved): boolean => {
  if (place === 'path') return false
  if (place === 'query') return query.some((own) => own.toLowerCase() === name.toLowerCase())
  const header = place === 'cookie' ? place : headerName(name)
  return headers.some((own) => headerName(own) === header) || (place === 'header' && NOT_FOR_CALLERS.test(header))
}

const serializationOf = ({ style: given, explode }: JsonObject, place: Place): Serialization => {
  const style = String(given ?? STYLES[place][0])
  if (!STYLES[place].includes(style))
    throw new DocumentError(`the style ${quoteText(style)} is not supported in a ${place}`)
  return { style, explodes: typeof explode === 'boolean' ? explode : style === 'form' }
}

const described = (schema: JsonObject, { description }: JsonObject): JsonObject =>
  typeof description === 'string' ? { ...schema, description } : schema

const VARIANTS_MAX = 200

/** The members of an object become names in a query, so only a parameter that is declared as one may take an object. */
const shapesOf = (schema: JsonObject, document: JsonObject): Pick<Parameter, 'takesList' | 'members'> => {
  const variants = [schema]
  for (const { allOf, anyOf, oneOf } of variants)
    if (variants.length < VARIANTS_MAX)
      variants.push(...[allOf, anyOf, oneOf].flatMap(listIn).map((one) => resolved(one, document)))
  const hasType = (one: JsonObject, type: string): boolean => [one.type].flat().includes(type)
  const objects = variants.filter((one) => hasType(one, 'object') || isJsonObject(one.properties))
  const names = objects.flatMap((one) => Object.keys(objectAt(one, 'properties')))
  const isOpen = names.length === 0 || objects.some((one) => one.additionalProperties)
  return {
    takesList: variants.some((one) => hasType(one, 'array') || one.items !== undefined),
    members: objects.length === 0 ? undefined : isOpen ? 'any' : names,
  }
}

const BODY_FORMATS: readonly (readonly [Body['format'], (mediaType: string) => boolean])[] = [
  ['json', (mediaType) => isJsonType(mediaType) || mediaType === '*/*'],
  ['form', (mediaType) => /^application\/x-www-form-urlencoded\s*(?:;|$)/i.test(mediaType)],
  ['text', (mediaType) => isTextType(mediaType) && !mediaType.includes('*')],
]

const bodyOf = (requestBody: JsonObject): (Body & { readonly key: string }) | undefined => {
  const keys = Object.keys(objectAt(requestBody, 'content'))
  if (keys.length === 0) return undefined
  // ASP.NET names `application/json-patch+json` first, also for bodies that are no patches.
  const usable = [...keys.filter((key) => key === 'application/json'), ...keys].filter((key) => /^[ -~]+$/.test(key))
  for (const [format, fits] of BODY_FORMATS) {
    const key = usable.find(fits)
    if (key === undefined) continue
    const encodings = Object.entries(format === 'form' ? objectAt(requestBody, 'content', key, 'encoding') : {})
    const fields = new Map(encodings.map(([name, how]) => [name, serializationOf(objectAt(how), 'query')]))
    const mediaType = key.includes('*') ? 'application/json' : key
    return { key, mediaType, format, fields, isRequired: requestBody.required === true }
  }
  throw new DocumentError(`its body is ${quoteText(keys.join(', '))}; expected JSON, a URL-encoded form or text`)
}

/** An API that can answer in several formats is asked for JSON. */
const acceptOf = (operation: JsonObject, document: JsonObject): string => {
  const contentOf = (response: Json | undefined): JsonObject => {
    try {
      return objectAt(resolved(response, document), 'content')
    } catch {
      // A call needs no description of its answer.
      return {}
    }
  }
  const successes = Object.entries(objectAt(operation, 'responses')).filter(([status]) => status.startsWith('2'))
  const hasJson = successes.some(([, response]) => 'application/json' in contentOf(response))
  return hasJson ? 'application/json' : '*/*'
}
