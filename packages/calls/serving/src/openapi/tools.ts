/** Makes a tool of each chosen operation of a document, or says why it cannot. */
import {
  cutText,
  isJsonObject,
  type Json,
  type JsonObject,
  LIMITS,
  matchesPattern,
  objectAt,
  quoteText,
  type Tool,
} from '@rollcall/protocol'
import { isStorable, textIn } from '@rollcall/upstream'
import type { Api } from '../types.ts'
import { plainName, withHash } from './names.ts'
import { BODY, type Operation, type Reserved, readOperation, type Written } from './operation.ts'
import { DocumentError, resolved } from './references.ts'
import { requestOf, routeOf } from './request.ts'
import { resultOf } from './result.ts'
import { Schemas } from './schemas.ts'

const METHODS = ['get', 'head', 'post', 'put', 'patch', 'delete', 'options', 'trace']
const DESCRIPTION_CHARS_MAX = 4_000
const NO_ROOM = `a record holds ${LIMITS.toolsMax} tools in 1 MiB; name fewer operations in callable`

export interface LeftOut {
  /** Of the tool, or else a path whose operations are unknown. */
  readonly name: string
  readonly reason: string
}

export interface ApiReading {
  readonly api: Api
  readonly leftOut: readonly LeftOut[]
  /** The patterns that match no operation. */
  readonly unmatched: readonly string[]
}

/** @param patterns choose the operations by the names of their tools. @throws DocumentError if it is no document that we read. */
export const readApi = (given: Json, patterns: readonly string[], reserved: Reserved): ApiReading => {
  const document = requireVersion(given)
  const leftOut: LeftOut[] = []
  const attempt = (name: string, work: () => void): void => {
    try {
      work()
    } catch (error) {
      if (!(error instanceof DocumentError)) throw error
      leftOut.push({ name, reason: error.message })
    }
  }
  const all: Written[] = []
  for (const [path, value] of Object.entries(objectAt(document, 'paths')))
    if (!path.startsWith('x-'))
      attempt(quoteText(path), () => all.push(...operationsAt(path, resolved(value, document))))
  const named = withNames(all)
  const schemas = new Schemas(document)
  const operations = new Map<string, Operation>()
  const tools: Tool[] = []
  let bytes = 1
  for (const [name, written] of named) {
    if (!patterns.some((pattern) => matchesPattern(pattern, name))) continue
    attempt(name, () => {
      if (tools.length === LIMITS.toolsMax) throw new DocumentError(NO_ROOM)
      if (written.method === 'TRACE') throw new DocumentError("TRACE would show callers the entry's headers")
      const { operation, schemas: members } = readOperation(written, document, reserved)
      const tool = toolOf(name, written, schemas.ofObject(members, requiredBy(operation)))
      if (!isStorable(tool)) throw new DocumentError('its schemas are nested too deeply, or have invalid Unicode')
      const withTool = bytes + Buffer.byteLength(JSON.stringify(tool)) + 1
      if (withTool > LIMITS.contentBytesMax) throw new DocumentError(NO_ROOM)
      bytes = withTool
      tools.push(tool)
      operations.set(name, operation)
    })
  }
  const unmatched = patterns.filter((pattern) => !named.some(([name]) => matchesPattern(pattern, name)))
  return { api: apiOf(document, all, tools, operations, reserved), leftOut, unmatched }
}

/** A function of its own, so that its closures do not keep the document in memory. */
const apiOf = (
  document: JsonObject,
  all: readonly Written[],
  tools: readonly Tool[],
  operations: ReadonlyMap<string, Operation>,
  reserved: Reserved,
): Api => {
  const { title, description, version } = objectAt(document, 'info')
  const routes = all.map(routeOf)
  return {
    name: textIn(title),
    description: textIn(description),
    version: typeof version === 'number' ? String(version) : textIn(version),
    tools,
    requestOf: (name, values) => {
      const operation = operations.get(name)
      return operation && requestOf(operation, values, routes, reserved)
    },
    resultOf,
  }
}

const requireVersion = (document: Json): JsonObject => {
  const { openapi, swagger } = objectAt(document)
  if (isJsonObject(document) && /^3(?:\.[01](?:\.|$)|$)/.test(String(openapi))) return document
  const expected = 'expected OpenAPI 3.0 or 3.1'
  if (swagger !== undefined) throw new DocumentError(`is Swagger 2.0; ${expected}, so convert it first`)
  if (openapi === undefined) throw new DocumentError(`has no field openapi; ${expected}, as JSON or YAML`)
  throw new DocumentError(`has the version ${quoteText(String(openapi))}; ${expected}`)
}

const operationsAt = (path: string, item: JsonObject): readonly Written[] =>
  METHODS.flatMap((method) => {
    const operation = item[method]
    return isJsonObject(operation) ? { method: method.toUpperCase(), path, item, operation } : []
  })

/** If two operations want one name, neither gets it. Otherwise a new one could take over a name that the owner has chosen. */
const withNames = (all: readonly Written[]): readonly (readonly [string, Written])[] => {
  const wanted = ({ method, path, operation }: Written): string =>
    plainName(textIn(operation.operationId) ?? `${method.toLowerCase()} ${path}`)
  return [...Map.groupBy(all, wanted)].flatMap(([name, rivals]) =>
    rivals.map((one) => [rivals.length === 1 ? name : withHash(name, `${one.method} ${one.path}`), one] as const),
  )
}

const requiredBy = ({ parameters, body }: Operation): readonly string[] => [
  ...parameters.filter(({ isRequired }) => isRequired).map(({ argument }) => argument),
  ...(body?.isRequired ? [BODY] : []),
]

/** The description names method and path, so that an approval does not cover another operation with the same name. */
const toolOf = (name: string, { method, path, operation }: Written, inputSchema: JsonObject): Tool => {
  const texts = new Set([operation.summary, operation.description].flatMap((text) => textIn(text)?.trim() ?? []))
  const about = cutText([...texts].join('\n\n'), DESCRIPTION_CHARS_MAX)
  return {
    name,
    description: `${about}\n\n${method} ${path}${operation.deprecated === true ? ' (deprecated)' : ''}`.trimStart(),
    inputSchema,
    ...((method === 'GET' || method === 'HEAD') && { annotations: { readOnlyHint: true } }),
  }
}
