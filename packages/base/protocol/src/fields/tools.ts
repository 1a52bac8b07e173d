/** The tools of an MCP server, or the skills of an A2A agent (K1). */
import { canonicalJson, isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { type Failure, fail } from '../errors/result.ts'
import { sha256 } from '../signing/sha256.ts'
import { compareText } from '../text/compare.ts'
import { base16, utf8 } from '../text/text.ts'
import type { FieldType } from './field-types.ts'

/** Other members, such as `inputSchema`, `outputSchema`, `annotations`, `tags` and `examples`, are kept as they are. */
export interface Tool extends JsonObject {
  readonly name: string
  readonly description?: string
}

/** Tools as a node keeps them. As text they take a tenth of the memory. */
export interface ToolList {
  readonly text: string
  readonly count: number
  /** Equal for lists that differ only in the order of tools or members. */
  readonly hash: string
}

export const isTool = (value: Json): value is Tool =>
  isJsonObject(value) &&
  typeof value.name === 'string' &&
  value.name !== '' &&
  typeof (value.description ?? '') === 'string'

/** Returns the tools in the order of their owner. */
export const toolsIn = (list: ToolList | undefined): readonly Tool[] =>
  list === undefined ? [] : (JSON.parse(list.text) as readonly Json[]).filter(isTool)

/** Returns the tools in an order that is the same for all lists with one hash. */
export const toolsByName = (list: ToolList): readonly Tool[] =>
  toolsIn(list).toSorted((a, b) => compareText(a.name, b.name) || compareText(a.description ?? '', b.description ?? ''))

const hashOf = (text: string): string => base16(sha256(utf8(text)))

export const hashOfTools = (tools: readonly Tool[]): string =>
  hashOf(tools.map(canonicalJson).sort(compareText).join('\n'))

/**
 * Returns a hash of all that an entity tells a model: its tools and its instructions. Undefined if it has neither.
 */
export const toolsHashOf = ({
  tools,
  instructions,
}: {
  readonly tools?: ToolList | undefined
  readonly instructions?: string | undefined
}): string | undefined => (instructions === undefined ? tools?.hash : hashOf(`${tools?.hash ?? ''}\n${instructions}`))

const invalid = (field: string, what: string): Failure => fail('validation_failed', `${field} ${what}`, { field })

const toolProblem = (tool: Json, at: number, field: string): Failure | undefined => {
  const what = `has an entry, number ${at + 1},`
  if (!isTool(tool)) return invalid(field, `${what} that is not an object with a name and, optionally, a description`)
  const chars = [...tool.name].length
  return chars > LIMITS.toolNameCharsMax
    ? invalid(field, `${what} whose name has ${chars} characters, at most ${LIMITS.toolNameCharsMax} are allowed`)
    : undefined
}

export const toolList: FieldType<ToolList | undefined> = {
  form: 'json',
  schema: {
    type: 'array',
    maxItems: LIMITS.toolsMax,
    items: {
      type: 'object',
      required: ['name'],
      properties: { name: { type: 'string', maxLength: LIMITS.toolNameCharsMax }, description: { type: 'string' } },
    },
  },
  problem: (value, field) => {
    if (!Array.isArray(value)) return invalid(field, 'is not a list')
    if (value.length > LIMITS.toolsMax)
      return invalid(field, `has ${value.length} entries, at most ${LIMITS.toolsMax} are allowed`)
    return value.map((tool: Json, at) => toolProblem(tool, at, field)).find((problem) => problem !== undefined)
  },
  read: (value, text) => {
    const tools = Array.isArray(value) ? value.filter(isTool) : []
    return tools.length === 0
      ? undefined
      : { text: text ?? JSON.stringify(value), count: tools.length, hash: hashOfTools(tools) }
  },
}

/** Keywords of JSON Schema whose lists are sets. Some servers write them in another order at each start. */
const SETS: ReadonlySet<string> = new Set(['required', 'enum', 'type', 'anyOf', 'oneOf', 'allOf'])
/** Keywords whose values are data, in which every order counts. */
const DATA: ReadonlySet<string> = new Set(['const', 'default', 'examples', 'enum'])
/** Keywords whose members have names that the author chose. */
const NAMED: ReadonlySet<string> = new Set(['properties', 'patternProperties', '$defs', 'definitions'])

const mapMembers = (value: JsonObject, map: (key: string, member: Json) => Json): JsonObject =>
  Object.fromEntries(Object.entries(value).map(([key, member]) => [key, map(key, member ?? null)]))

const inOrder = (schema: Json): Json => {
  if (!isJsonObject(schema)) return Array.isArray(schema) ? schema.map(inOrder) : schema
  return mapMembers(schema, (key, value) => {
    if (NAMED.has(key) && isJsonObject(value)) return mapMembers(value, (_, member) => inOrder(member))
    const inner = DATA.has(key) ? value : inOrder(value)
    if (!SETS.has(key) || !Array.isArray(inner)) return inner
    return inner.toSorted((a: Json, b: Json) => compareText(canonicalJson(a), canonicalJson(b)))
  })
}

/** Returns a tool in a form that is equal for definitions with one meaning (K1). Hashes and signatures use the written one. */
export const normalTool = (tool: Tool): Tool =>
  mapMembers(tool, (key, value) => (key === 'inputSchema' || key === 'outputSchema' ? inOrder(value) : value)) as Tool

const meanings = new WeakMap<ToolList, string>()

/** Like `toolsHashOf`, but equal for tools with one meaning. */
export const toolsMeaningOf = ({ tools, instructions }: Parameters<typeof toolsHashOf>[0]): string | undefined => {
  if (tools === undefined) return toolsHashOf({ instructions })
  const hash = meanings.get(tools) ?? hashOfTools(toolsIn(tools).map(normalTool))
  meanings.set(tools, hash)
  return toolsHashOf({ tools: { ...tools, hash }, instructions })
}
