/** A tool as a selection lists it. Clients refuse a whole list for one invalid tool, so no server's definition passes unchecked. */
import { isJsonObject, type Json, type JsonObject, objectAt, type Tool, textsIn } from '@rollcall/protocol'

const HINTS = ['readOnlyHint', 'destructiveHint', 'idempotentHint', 'openWorldHint']

const textOrNone = (value: Json | undefined): string | undefined => (typeof value === 'string' ? value : undefined)

/** The official clients take only objects as the schemas of members, although JSON Schema also has `true` and `false`. */
const asObjectSchema = ({ properties, required, ...schema }: JsonObject): JsonObject => {
  const members = Object.entries(objectAt(properties))
  return {
    ...schema,
    type: 'object',
    properties: Object.fromEntries(
      members.map(([name, one]) => [name, isJsonObject(one) ? one : one === false ? { not: {} } : {}]),
    ),
    ...(required !== undefined && { required: textsIn(required) }),
  }
}

/**
 * It leaves out `outputSchema`, which clients compile as they read the list, so that one server's mistake would take all tools away.
 * `execution` and `_meta` describe what only the own address of the service offers.
 */
export const listedTool = (name: string, tool: Tool): JsonObject => {
  const annotations = objectAt(tool, 'annotations')
  const hints = HINTS.flatMap((hint) => (typeof annotations[hint] === 'boolean' ? [[hint, annotations[hint]]] : []))
  return {
    name,
    title: textOrNone(tool.title ?? annotations.title),
    description: textOrNone(tool.description) ?? tool.name,
    inputSchema: asObjectSchema(objectAt(tool, 'inputSchema')),
    ...(hints.length > 0 && { annotations: Object.fromEntries(hints) }),
  }
}
