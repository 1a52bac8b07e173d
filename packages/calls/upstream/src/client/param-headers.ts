/** Without a handshake, a tool can ask that some of its arguments are repeated in headers, by `x-mcp-header` in its schema. */
import { isJsonObject, type Json, mcpHeaderOf, objectAt, textAt } from '@rollcall/protocol'

const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/

/** @param values the JSON text of the arguments. */
export const paramHeaders = (schema: Json | undefined, values: string): readonly (readonly [string, string])[] =>
  Object.entries(objectAt(schema, 'properties')).flatMap(([name, property]) => {
    const header = objectAt(property)['x-mcp-header']
    const isMirrored = typeof header === 'string' && HEADER_NAME.test(header)
    const text = isMirrored || isJsonObject(objectAt(property).properties) ? textAt(values, name) : undefined
    if (text === undefined || text === 'null' || text.startsWith('[')) return []
    if (text.startsWith('{')) return paramHeaders(property, text)
    return isMirrored ? [[`mcp-param-${header}`, mcpHeaderOf(text.startsWith('"') ? JSON.parse(text) : text)]] : []
  })
